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

// understand reads a text, and again without the fields that the library does not know until it knows all. The warnings name them.
func (f *File) understand(path string, raw []byte, read func([]byte) error) error {
	var warnings, unsupported []string
	blind := false
	for {
		d, err := parse(raw)
		if err != nil {
			return syntax(path, raw, errors.Join(read(raw), err))
		}
		err = read(raw)
		if err == nil {
			f.Warnings, f.Blind = append(f.Warnings, warnings...), f.Blind || blind
			f.Unsupported = append(f.Unsupported, unsupported...)
			return nil
		}
		fields := unknown.FindAllStringSubmatch(err.Error(), -1)
		if err := checkApplied(path, d, fields); err != nil {
			return err
		}
		unsupported = append(unsupported, unsupportedJobs(d, fields)...)
		e := &edit{document: d}
		for _, field := range fields {
			if warning, lacks := e.without(path, number(field[1]), field[2]); warning != "" {
				warnings, blind = append(warnings, warning), blind || lacks
			}
		}
		if len(e.changes) == 0 {
			return fault(path, d, err, read)
		}
		raw = e.applyFirst()
	}
}

// without a field that is not known: a warning, and whether targets are lacking for it.
func (e *edit) without(path string, line int, name string) (warning string, blind bool) {
	if e.root == nil {
		return "", false
	}
	section, found := e.blankField(e.root, line, name)
	if !found {
		return "", false
	}
	what := "passed through to Prometheus unchanged"
	if blind = strings.HasSuffix(name, "_sd_configs") && section != "alerting"; blind {
		what = unfound
	}
	return fmt.Sprintf("%s:%d: %s is not known to this version of kvass: %s", path, line, name, what), blind
}

// unfound is what an unknown service discovery means in a job: shards get none at all.
const unfound = "its targets are not scraped; export them for file_sd_configs or http_sd_configs, or use " +
	"a service discovery that kvass supports"

var (
	unknown  = regexp.MustCompile(`line (\d+): field (.+) not found in type`)
	place    = regexp.MustCompile(`^(?:yaml: )?line (\d+): (.*)$`)
	anchor   = regexp.MustCompile(`^unknown anchor '(.+)' referenced`)
	userinfo = regexp.MustCompile(`://[^\s"]*@`)
	noURL    = regexp.MustCompile(`parse "(?:[^"\\]|\\.)*": (?:net/url: )?`)
	quotes   = regexp.MustCompile(` "(?:[^"\\]|\\.)*"`)
	quoted   = regexp.MustCompile("(cannot unmarshal !!\\w+) `[^`]*`")
	secret   = regexp.MustCompile(`password|secret|token|credentials|_key$`)
	mismatch = regexp.MustCompile("^cannot unmarshal !!(\\w+)(?: `.*`)? into (.*)$")
)

func number(digits string) int {
	n, _ := strconv.Atoi(digits) // the expressions match digits alone
	return n
}

// blankField finds a field by its line and name, and says in which section of the file it is.
func (e *edit) blankField(n *yaml.Node, line int, name string) (section string, found bool) {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if n.Content[i].Line == line && n.Content[i].Value == name {
			e.blank(n, i/2)
			return name, true
		}
	}
	for i, child := range n.Content {
		if section, found = e.blankField(child, line, name); found {
			if n.Kind == yaml.MappingNode {
				section = n.Content[i&^1].Value // the key of this value
			}
			return section, true
		}
	}
	return "", false
}

// only the sections of the text that are named; the others are blank.
func only(raw []byte, sections ...string) ([]byte, error) {
	d, err := parse(raw)
	if err != nil || d.root == nil || d.root.Kind != yaml.MappingNode {
		return raw, err
	}
	e := &edit{document: d}
	for i := 0; i < len(d.root.Content); i += 2 {
		if !slices.Contains(sections, d.root.Content[i].Value) {
			e.blank(d.root, i/2)
		}
	}
	return e.applyFirst(), nil
}

// syntax is an error of the YAML itself, as Prometheus's library says it.
func syntax(path string, raw []byte, err error) error {
	text, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), "yaml: "), "\n")
	line := 0
	if found := place.FindStringSubmatch(text); found != nil {
		line, text = number(found[1]), found[2]
	}
	if strings.HasPrefix(text, "did not find expected") {
		line++ // the library counts lines from 0 in errors of this kind
	}
	if found := anchor.FindStringSubmatch(text); found != nil { // it may be a password that begins with *
		before, _, _ := bytes.Cut(raw, []byte("*"+found[1]))
		line, text = bytes.Count(before, []byte("\n"))+1, "unknown anchor"
	}
	for part, advice := range advices {
		if strings.Contains(text, part) {
			text += ": " + advice
		}
	}
	return fmt.Errorf("%s:%d: %s", path, max(line, 1), text)
}

// advices for the errors of the YAML library.
var advices = map[string]string{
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

// fault is an error of what the YAML says. Values are left out: they may be secrets.
func fault(path string, d *document, err error, read func([]byte) error) error {
	var all []error
	for _, text := range strings.Split(strings.TrimPrefix(err.Error(), "yaml: unmarshal errors:\n"), "\n") {
		found := place.FindStringSubmatch(strings.TrimSpace(text))
		if found == nil {
			break
		}
		all = append(all, fmt.Errorf("%s:%s: %s", path, found[1], wanted(d, number(found[1]), found[2])))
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
	return fmt.Errorf("%s:%d: %s", path, d.blame(d.root, err.Error(), read).Line, text)
}

// Redact takes out of an error of Prometheus what may be a secret: values that it quotes, and users and passwords in URLs. Of what is no URL, nobody knows which part they are.
func Redact(text string) string {
	if at := noURL.FindStringIndex(text); at != nil {
		text = text[:at[0]] + "invalid URL (percent-encode special characters in passwords, such as %2F for /): " +
			quotes.ReplaceAllString(text[at[1]:], "")
	}
	return quoted.ReplaceAllString(userinfo.ReplaceAllString(text, "://"), "$1")
}

// wanted says what to write instead of a value of the wrong kind.
func wanted(d *document, line int, text string) string {
	found := mismatch.FindStringSubmatch(text)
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

// keyAt is the last key that begins in the line or before it. What stands under that of a secret is a part of it: {{ password }} is a mapping.
func keyAt(n *yaml.Node, line int) string {
	key := "the value"
	if n.Kind == yaml.MappingNode {
		for i := 0; i < len(n.Content) && n.Content[i].Line <= line; i += 2 {
			key = n.Content[i].Value
		}
	}
	if secret.MatchString(key) {
		return key
	}
	for _, child := range n.Content {
		if inner := keyAt(child, line); child.Line <= line && inner != "the value" {
			key = inner
		}
	}
	return key
}

// blame finds the innermost entry without which, and all that follow, the same error does not come: the library does not say where it is.
func (d *document) blame(n *yaml.Node, problem string, read func([]byte) error) *yaml.Node {
	if n.Kind != yaml.MappingNode && n.Kind != yaml.SequenceNode || len(n.Content) == 0 {
		return n
	}
	count := len(n.Content) / width(n)
	enough := sort.Search(count, func(kept int) bool {
		e := &edit{document: d}
		for i := kept; i < count; i++ {
			e.blank(n, i)
		}
		err := read(e.applyFirst())
		return err != nil && err.Error() == problem
	})
	if enough == 0 {
		return n
	}
	last := (enough-1)*width(n) + width(n) - 1
	if n.Content[last].Kind == yaml.ScalarNode || n.Content[last].Kind == yaml.AliasNode {
		return n.Content[enough*width(n)-width(n)]
	}
	return d.blame(n.Content[last], problem, read)
}
