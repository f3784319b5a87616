package config

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/common/config"
	"go.yaml.in/yaml/v3"
)

// editor collects text replacements in a document, and applies them together.
type editor struct {
	*document
	baseDir string // for relative paths; if empty, they are left unchanged
	changes []change
}

// change replaces the bytes [from, to) with text.
type change struct {
	from, to int
	text     string
}

func (e *editor) replace(from, to int, text string) {
	e.changes = append(e.changes, change{from, to, text})
}

// blankEntry overwrites entry i of a mapping or list with spaces, so that other nodes keep their line and column.
func (e *editor) blankEntry(n *yaml.Node, i int) {
	from, to := e.entryRange(n, i)
	for to < len(e.raw) && (e.raw[to] == ' ' || e.raw[to] == '\t') {
		to++ // A tab on an otherwise empty line is a syntax error.
	}
	e.replace(from, to, strings.Map(func(r rune) rune {
		if r == '\n' || r == '\r' {
			return r
		}
		return ' '
	}, string(e.raw[from:to])))
}

// entryRange returns the offsets of entry i of a mapping or list, including its dash or trailing comma.
func (e *editor) entryRange(n *yaml.Node, i int) (from, to int) {
	flow := n.Style&yaml.FlowStyle != 0
	value := i * nodesPerEntry(n)
	switch {
	case n.Kind == yaml.MappingNode:
		from = e.entryStart(n.Content[value])
		value++
	case flow:
		from = e.start(n.Content[value])
	default:
		from = e.dashOffset(n, i)
	}
	if !flow {
		return from, e.end(n.Content[value], e.column(n))
	}
	to = e.end(n.Content[value], -1)
	if at := e.skipSpace(to); e.raw[at] == ',' {
		to = at + 1
	}
	return from, to
}

func nodesPerEntry(n *yaml.Node) int {
	if n.Kind == yaml.MappingNode {
		return 2
	}
	return 1
}

// dashOffset returns the offset of the dash before item i of a block list.
func (e *editor) dashOffset(list *yaml.Node, i int) int {
	if i == 0 {
		return e.contentStart(list)
	}
	return e.skipSpace(e.end(list.Content[i-1], e.column(list)))
}

// removeEntry deletes entry i of a mapping. In block style it also deletes the entry's lines and trailing comment.
func (e *editor) removeEntry(m *yaml.Node, i int) {
	from, to := e.entryRange(m, i)
	begin := from
	for begin > 0 && (e.raw[begin-1] == ' ' || e.raw[begin-1] == '\t') {
		begin--
	}
	startsLine := begin == 0 || e.raw[begin-1] == '\n' || e.raw[begin-1] == '\r'
	if m.Style&yaml.FlowStyle == 0 && startsLine {
		from, to = begin, e.lineEnd(to)
		to += lineBreakLength(e.raw[to:])
	}
	e.replace(from, to, "")
}

func (e *editor) setValue(key, n *yaml.Node, text string) {
	from, to := e.contentStart(n), e.end(n, 0)
	if from == to { // An empty value has no space after the colon.
		text = " " + text
	}
	e.replace(from, to, indentReplacement(key, n, text))
}

// indentReplacement indents flow-style text that replaces a block list. Only a block list may start in its key's
// column.
func indentReplacement(key, n *yaml.Node, text string) string {
	if n.Kind == yaml.SequenceNode && n.Line > key.Line && n.Column <= key.Column {
		return " " + text
	}
	return text
}

// replaceEntry replaces entry i of a mapping and its trailing comment.
func (e *editor) replaceEntry(m *yaml.Node, i int, entries []string) {
	from, to := e.entryRange(m, i)
	entry := strings.Join(entries, e.entrySeparator(m))
	if m.Style&yaml.FlowStyle == 0 {
		to = e.lineEnd(to)
	} else if e.raw[to-1] == ',' {
		entry += ","
	}
	e.replace(from, to, entry)
}

func (e *editor) prependEntries(m *yaml.Node, entries []string) {
	at, separator := e.entryStart(m.Content[0]), e.entrySeparator(m)
	e.replace(at, at, strings.Join(entries, separator)+separator)
}

func (e *editor) entrySeparator(m *yaml.Node) string {
	if m.Style&yaml.FlowStyle != 0 {
		return ", "
	}
	end := e.lineEnd(0)
	newLine := string(e.raw[end : end+lineBreakLength(e.raw[end:])])
	return newLine + strings.Repeat(" ", e.column(m))
}

// applyToFirstDocument is apply, but drops later YAML documents, which could otherwise replace a blanked first one.
func (e *editor) applyToFirstDocument() []byte {
	e.replace(e.lineEnd(e.end(e.root, -1)), len(e.raw), "")
	return e.apply()
}

// apply returns the edited text. Changes inside an already replaced range are skipped.
func (e *editor) apply() []byte {
	e.inlineAliases(e.root)
	slices.SortStableFunc(e.changes, func(a, b change) int { return a.from - b.from })
	var out bytes.Buffer
	at := 0
	for _, c := range e.changes {
		if c.from < at {
			continue
		}
		out.Write(e.raw[at:c.from])
		out.WriteString(c.text)
		at = c.to
	}
	out.Write(e.raw[at:])
	return out.Bytes()
}

// inlineAliases expands the remaining aliases whose anchor is being replaced.
func (e *editor) inlineAliases(n *yaml.Node) {
	if n.Kind == yaml.AliasNode && e.changed(n.Alias) && !e.changed(n) {
		at := e.start(n)
		e.replace(at, e.end(n, 0), e.renderFlowStyle(n, ""))
	}
	for _, child := range n.Content {
		e.inlineAliases(child)
	}
}

// changed reports whether a change covers the node's anchor or content.
func (e *editor) changed(n *yaml.Node) bool {
	start, content := e.start(n), e.contentStart(n)
	return slices.ContainsFunc(e.changes, func(c change) bool { return c.from <= start && start < c.to || c.from <= content && content < c.to })
}

// renderFlowStyle renders a node as one line of YAML, with aliases expanded. key is the node's key in its mapping.
func (e *editor) renderFlowStyle(n *yaml.Node, key string) string {
	switch n.Kind {
	case yaml.AliasNode:
		return e.renderFlowStyle(n.Alias, key)
	case yaml.MappingNode:
		return e.flowMapping(n, func(string) bool { return true })
	case yaml.SequenceNode:
		var items []string
		for _, item := range n.Content {
			items = append(items, e.renderFlowStyle(item, key))
		}
		return "[" + strings.Join(items, ", ") + "]"
	default:
		return e.flowScalar(n, key)
	}
}

// flowMapping renders the entries that wanted accepts.
func (e *editor) flowMapping(n *yaml.Node, wanted func(key string) bool) string {
	var entries []string
	for i := 0; i < len(n.Content); i += 2 {
		key := n.Content[i].Value
		if !wanted(key) {
			continue
		}
		value := ""
		switch {
		case n.Content[i].ShortTag() == "!!merge":
			value = e.flowMerged(n.Content[i+1], wanted)
		case opaqueMappings[key]:
			value = (&editor{document: e.document}).renderFlowStyle(n.Content[i+1], key) // Leaves paths unchanged.
		default:
			value = e.renderFlowStyle(n.Content[i+1], key)
		}
		entries = append(entries, e.flowScalar(n.Content[i], "")+": "+value)
	}
	return "{" + strings.Join(entries, ", ") + "}"
}

// flowMerged renders the value of a "<<" merge key: a mapping, or a list of them.
func (e *editor) flowMerged(n *yaml.Node, wanted func(key string) bool) string {
	switch n.Kind {
	case yaml.AliasNode:
		return e.flowMerged(n.Alias, wanted)
	case yaml.SequenceNode:
		var sources []string
		for _, source := range n.Content {
			sources = append(sources, e.flowMerged(source, wanted))
		}
		return "[" + strings.Join(sources, ", ") + "]"
	default:
		return e.flowMapping(n, wanted)
	}
}

func (e *editor) flowScalar(n *yaml.Node, key string) string {
	switch n.ShortTag() {
	case "!!null":
		return "null"
	case "!!bool", "!!int", "!!float", "!!timestamp", "!!merge":
		return n.Value
	}
	if n.Style == 0 && yaml11Booleans[strings.ToLower(n.Value)] {
		return n.Value
	}
	if isPath(key) && e.baseDir != "" {
		return strconv.Quote(config.JoinDir(e.baseDir, n.Value))
	}
	return strconv.Quote(n.Value)
}

// yaml11Booleans are strings in YAML 1.2 but booleans to Prometheus, so they must not be quoted.
var yaml11Booleans = map[string]bool{"y": true, "n": true, "yes": true, "no": true, "on": true, "off": true}

// opaqueMappings contain no paths to resolve: their keys are user-defined, and google_iam uses the working directory.
var opaqueMappings = map[string]bool{
	"external_labels": true, "labels": true, "params": true, "headers": true, "endpoint_params": true,
	"proxy_connect_header": true, "google_iam": true,
}

// isPath reports whether Prometheus resolves the key's value relative to the configuration file.
func isPath(key string) bool {
	return strings.HasSuffix(key, "_file") || key == "files" || key == "rule_files" || key == "scrape_config_files"
}

// makePathsAbsolute rewrites the relative paths in the value of a key.
func (e *editor) makePathsAbsolute(n *yaml.Node, key string) {
	switch {
	case n.Kind == yaml.MappingNode:
		for i := 0; i < len(n.Content); i += 2 {
			if k := n.Content[i].Value; !opaqueMappings[k] {
				e.makePathsAbsolute(n.Content[i+1], k)
			}
		}
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			e.makePathsAbsolute(item, key)
		}
	case isPath(key):
		e.makePathAbsolute(n)
	}
}

func (e *editor) makePathAbsolute(n *yaml.Node) {
	path := resolve(n)
	absolute := config.JoinDir(e.baseDir, path.Value)
	if path.Kind != yaml.ScalarNode || path.ShortTag() == "!!null" || absolute == path.Value {
		return
	}
	if strings.Trim(strings.ToLower(absolute), "abcdefghijklmnopqrstuvwxyz0123456789/._-*") != "" || path.Style != 0 {
		absolute = strconv.Quote(absolute)
	}
	from := e.contentStart(n)
	e.replace(from, e.end(n, 0), absolute)
}
