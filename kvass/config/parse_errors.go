package config

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// parseLenient calls read, blanking unknown fields and retrying until it succeeds. Each such field becomes a warning.
func (f *File) parseLenient(path string, raw []byte, read func([]byte) error) error {
	var warnings, unsupported []string
	unknownDiscovery := false
	for {
		d, err := parse(raw)
		if err != nil {
			return syntaxError(path, raw, errors.Join(read(raw), err))
		}
		err = read(raw)
		if err == nil {
			f.Warnings, f.Blind = append(f.Warnings, warnings...), f.Blind || unknownDiscovery
			f.Unsupported = append(f.Unsupported, unsupported...)
			return nil
		}
		var fields []position
		for _, match := range unknownFieldPattern.FindAllStringSubmatch(err.Error(), -1) {
			fields = append(fields, position{line: lineNumber(match[1]), name: match[2]})
		}
		if err := rejectUnknownDiscoveryFields(path, d, fields); err != nil {
			return err
		}
		unsupported = append(unsupported, unsupportedJobs(d, fields)...)
		e := &editor{document: d}
		for _, field := range fields {
			if warning, missesTargets := e.blankUnknownField(path, field.line, field.name); warning != "" {
				warnings, unknownDiscovery = append(warnings, warning), unknownDiscovery || missesTargets
			}
		}
		if len(e.changes) == 0 {
			return validationError(path, d, err, read)
		}
		raw = e.applyToFirstDocument()
	}
}

// blankUnknownField returns the field's warning, and whether ignoring it leaves the targets incomplete.
func (e *editor) blankUnknownField(path string, line int, name string) (warning string, unknownDiscovery bool) {
	if e.root == nil {
		return "", false
	}
	section, found := e.blankField(e.root, line, name)
	if !found {
		return "", false
	}
	effect := "passed through to Prometheus unchanged"
	unknownDiscovery = strings.HasSuffix(name, "_sd_configs") && section != "alerting"
	if unknownDiscovery {
		effect = unsupportedDiscoveryHint
	}
	return fmt.Sprintf("%s:%d: %s is not known to this version of kvass: %s", path, line, name, effect), unknownDiscovery
}

const unsupportedDiscoveryHint = "its targets are not scraped; export them for file_sd_configs or http_sd_configs, or use " +
	"a service discovery that kvass supports"

var (
	unknownFieldPattern = regexp.MustCompile(`line (\d+): field (.+) not found in type`)
	linePattern         = regexp.MustCompile(`^(?:yaml: )?line (\d+): (.*)$`)
	anchorPattern       = regexp.MustCompile(`^unknown anchor '(.+)' referenced`)
	userinfoPattern     = regexp.MustCompile(`://[^\s"]*@`)
	invalidURLPattern   = regexp.MustCompile(`parse "(?:[^"\\]|\\.)*": (?:net/url: )?`)
	quotedTextPattern   = regexp.MustCompile(` "(?:[^"\\]|\\.)*"`)
	quotedValuePattern  = regexp.MustCompile("(cannot unmarshal !!\\w+) `[^`]*`")
	secretKeyPattern    = regexp.MustCompile(`password|secret|token|credentials|_key$`)
	typeErrorPattern    = regexp.MustCompile("^cannot unmarshal !!(\\w+)(?: `.*`)? into (.*)$")
)

func lineNumber(digits string) int {
	n, _ := strconv.Atoi(digits) // The patterns capture only digits.
	return n
}

// blankField blanks the field with the given line and name, and returns its top-level section.
func (e *editor) blankField(n *yaml.Node, line int, name string) (section string, found bool) {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if n.Content[i].Line == line && n.Content[i].Value == name {
			e.blankEntry(n, i/2)
			return name, true
		}
	}
	for i, child := range n.Content {
		section, found = e.blankField(child, line, name)
		if found {
			if n.Kind == yaml.MappingNode {
				section = n.Content[i-i%2].Value // the key of this value
			}
			return section, true
		}
	}
	return "", false
}

// keepSections blanks all other top-level sections.
func keepSections(raw []byte, sections ...string) ([]byte, error) {
	d, err := parse(raw)
	if err != nil || d.root == nil || d.root.Kind != yaml.MappingNode {
		return raw, err
	}
	e := &editor{document: d}
	for i := 0; i < len(d.root.Content); i += 2 {
		if !slices.Contains(sections, d.root.Content[i].Value) {
			e.blankEntry(d.root, i/2)
		}
	}
	return e.applyToFirstDocument(), nil
}

// syntaxError adds the file, the line and a hint to a YAML syntax error.
func syntaxError(path string, raw []byte, err error) error {
	text, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), "yaml: "), "\n")
	line := 0
	if found := linePattern.FindStringSubmatch(text); found != nil {
		line, text = lineNumber(found[1]), found[2]
	}
	if strings.HasPrefix(text, "did not find expected") {
		line++ // the library counts lines from 0 in errors of this kind
	}
	if found := anchorPattern.FindStringSubmatch(text); found != nil { // Hide the name: it may be a password that starts with "*".
		before, _, _ := bytes.Cut(raw, []byte("*"+found[1]))
		line, text = bytes.Count(before, []byte("\n"))+1, "unknown anchor"
	}
	for part, hint := range syntaxHints {
		if strings.Contains(text, part) {
			text += ": " + hint
		}
	}
	return fmt.Errorf("%s:%d: %s", path, max(line, 1), text)
}

// syntaxHints maps parts of the YAML library's errors to remedies.
var syntaxHints = map[string]string{
	"cannot start any token":             "indent with spaces, not tabs, and quote strings that begin with @, ` or %",
	"did not find expected key":          "check the indentation of this line and the preceding ones",
	"mapping values are not allowed":     "check the indentation, or quote the string if it contains a colon",
	"did not find expected '-'":          "begin each item of the list with - in the same column",
	"found unexpected end of stream":     "add the closing quote",
	"unknown anchor":                     "define it with & before it is used, or quote the string if it begins with *",
	"did not find expected ',' or ']'":   "close the list with ]",
	"did not find expected ',' or '}'":   "close the mapping with }",
	"did not find expected hexdecimal":   "write \\\\ for a backslash, or use single quotes",
	"found unknown escape character":     "write \\\\ for a backslash, or use single quotes",
	"control characters are not allowed": "remove the non-printable characters",
}

// validationError adds the file and line to an error about a value, and redacts possible secrets.
func validationError(path string, d *document, err error, read func([]byte) error) error {
	var all []error
	for text := range strings.SplitSeq(strings.TrimPrefix(err.Error(), "yaml: unmarshal errors:\n"), "\n") {
		found := linePattern.FindStringSubmatch(strings.TrimSpace(text))
		if found == nil {
			break
		}
		all = append(all, fmt.Errorf("%s:%s: %s", path, found[1], describeTypeError(d, lineNumber(found[1]), found[2])))
	}
	if len(all) > 0 {
		return errors.Join(all...)
	}
	text := Redact(err.Error())
	if strings.HasSuffix(text, "is not a valid hostname") {
		text += ": write a target as host:port, and set scheme and metrics_path (vmagent's URL targets are not supported)"
	}
	if d.root == nil {
		return fmt.Errorf("%s: %s", path, text)
	}
	return fmt.Errorf("%s:%d: %s", path, d.locateError(d.root, err.Error(), read).Line, text)
}

// Redact removes possible secrets from a Prometheus error: quoted values, URL credentials and unparsable URLs.
func Redact(text string) string {
	if at := invalidURLPattern.FindStringIndex(text); at != nil {
		text = text[:at[0]] + "invalid URL (percent-encode special characters in passwords, such as %2F for /): " +
			quotedTextPattern.ReplaceAllString(text[at[1]:], "")
	}
	return quotedValuePattern.ReplaceAllString(userinfoPattern.ReplaceAllString(text, "://"), "$1")
}

// describeTypeError rewrites "cannot unmarshal" as the type that the key expects.
func describeTypeError(d *document, line int, text string) string {
	found := typeErrorPattern.FindStringSubmatch(text)
	if found == nil {
		return text
	}
	want := "a mapping"
	switch kind := strings.TrimPrefix(found[2], "*"); {
	case strings.HasPrefix(kind, "[]"):
		want = "a list"
	case strings.HasPrefix(kind, "int"), strings.HasPrefix(kind, "uint"), strings.HasPrefix(kind, "float"):
		want = "a number"
	case kind == "bool":
		want = "true or false"
	case kind == "string", kind == "config.Secret", found[1] == "map":
		want = "a string, quoted if it contains special characters"
	}
	return fmt.Sprintf("%s must be %s", keyAt(d.root, line), want)
}

// keyAt returns the last key at or before a line. It does not descend into a secret: "{{ password }}" is a mapping.
func keyAt(n *yaml.Node, line int) string {
	key := "the value"
	if n.Kind == yaml.MappingNode {
		for i := 0; i < len(n.Content) && n.Content[i].Line <= line; i += 2 {
			key = n.Content[i].Value
		}
	}
	if secretKeyPattern.MatchString(key) {
		return key
	}
	for _, child := range n.Content {
		if inner := keyAt(child, line); child.Line <= line && inner != "the value" {
			key = inner
		}
	}
	return key
}

// locateError finds the innermost entry that causes an error without a position, by bisecting with blanked entries.
func (d *document) locateError(n *yaml.Node, errText string, read func([]byte) error) *yaml.Node {
	if n.Kind != yaml.MappingNode && n.Kind != yaml.SequenceNode || len(n.Content) == 0 {
		return n
	}
	count := len(n.Content) / nodesPerEntry(n)
	needed := sort.Search(count, func(kept int) bool { // the fewest leading entries that reproduce the error
		e := &editor{document: d}
		for i := kept; i < count; i++ {
			e.blankEntry(n, i)
		}
		err := read(e.applyToFirstDocument())
		return err != nil && err.Error() == errText
	})
	if needed == 0 {
		return n
	}
	key, value := n.Content[(needed-1)*nodesPerEntry(n)], n.Content[needed*nodesPerEntry(n)-1] // the same in a list
	if value.Kind == yaml.ScalarNode || value.Kind == yaml.AliasNode {
		return key
	}
	return d.locateError(value, errText, read)
}
