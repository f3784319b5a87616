package config

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/common/config"
	"go.yaml.in/yaml/v3"
)

// edit collects changes of a document, and makes them at once. An alias whose anchor is in a text that goes gets what it stands for, written out.
type edit struct {
	*document
	folder  string // that relative paths are made absolute with; none are if it is empty
	changes []change
}

// change puts a text in the place of another.
type change struct {
	from, to int
	text     string
}

func (e *edit) replace(from, to int, text string) {
	e.changes = append(e.changes, change{from, to, text})
}

// blank entry i of a mapping or a list: every other node stays in its line and column.
func (e *edit) blank(n *yaml.Node, i int) {
	from, to := e.entry(n, i)
	for to < len(e.raw) && (e.raw[to] == ' ' || e.raw[to] == '\t') {
		to++ // a tab at the end of a line with nothing in it would be an error
	}
	e.replace(from, to, strings.Map(func(r rune) rune {
		if r == '\n' || r == '\r' {
			return r
		}
		return ' '
	}, string(e.raw[from:to])))
}

// entry i of a mapping, from its key to the end of its value, or of a list with its dash. In flow style the comma belongs to it.
func (e *edit) entry(n *yaml.Node, i int) (from, to int) {
	flow := n.Style&yaml.FlowStyle != 0
	value := i * width(n)
	switch {
	case n.Kind == yaml.MappingNode:
		from = e.entryStart(n.Content[value])
		value++
	case flow:
		from = e.start(n.Content[value])
	default:
		from = e.dash(n, i)
	}
	if !flow {
		return from, e.end(n.Content[value], e.column(n))
	}
	to = e.end(n.Content[value], -1)
	if at := e.skip(to); e.raw[at] == ',' {
		to = at + 1
	}
	return from, to
}

// width is how many nodes an entry has.
func width(n *yaml.Node) int {
	if n.Kind == yaml.MappingNode {
		return 2
	}
	return 1
}

// dash before item i of a list in block style.
func (e *edit) dash(list *yaml.Node, i int) int {
	if i == 0 {
		return e.content(list)
	}
	return e.skip(e.end(list.Content[i-1], e.column(list)))
}

// remove entry i of a mapping with the lines that it alone has, and the comment behind it.
func (e *edit) remove(m *yaml.Node, i int) {
	from, to := e.entry(m, i)
	begin := from
	for begin > 0 && (e.raw[begin-1] == ' ' || e.raw[begin-1] == '\t') {
		begin--
	}
	alone := begin == 0 || e.raw[begin-1] == '\n' || e.raw[begin-1] == '\r'
	if m.Style&yaml.FlowStyle == 0 && alone {
		from, to = begin, e.lineEnd(to)
		to += lineBreak(e.raw[to:])
	}
	e.replace(from, to, "")
}

// set the value of a key.
func (e *edit) set(key, n *yaml.Node, text string) {
	from, to := e.content(n), e.end(n, 0)
	if from == to { // nothing is written there, not even a blank behind the colon
		text = " " + text
	}
	e.replace(from, to, instead(key, n, text))
}

// instead of a value there is a text in flow style. A list may begin in the column of its key, as programs write it, and nothing else may.
func instead(key, n *yaml.Node, text string) string {
	if n.Kind == yaml.SequenceNode && n.Line > key.Line && n.Column <= key.Column {
		return " " + text
	}
	return text
}

// swap entry i of a mapping, and the comment behind it, for others.
func (e *edit) swap(m *yaml.Node, i int, entries []string) {
	from, to := e.entry(m, i)
	entry := strings.Join(entries, e.between(m))
	if m.Style&yaml.FlowStyle == 0 {
		to = e.lineEnd(to)
	} else if e.raw[to-1] == ',' {
		entry += ","
	}
	e.replace(from, to, entry)
}

// insert entries before all others.
func (e *edit) insert(m *yaml.Node, entries []string) {
	at, between := e.entryStart(m.Content[0]), e.between(m)
	e.replace(at, at, strings.Join(entries, between)+between)
}

// between two entries of a mapping.
func (e *edit) between(m *yaml.Node) string {
	if m.Style&yaml.FlowStyle != 0 {
		return ", "
	}
	end := e.lineEnd(0)
	newLine := string(e.raw[end : end+lineBreak(e.raw[end:])])
	return newLine + strings.Repeat(" ", e.column(m))
}

// applyFirst applies the changes, and leaves out all documents but the first: with that one blank, the next were the first.
func (e *edit) applyFirst() []byte {
	e.replace(e.lineEnd(e.end(e.root, -1)), len(e.raw), "")
	return e.apply()
}

// apply the changes. Those within a text that goes are void.
func (e *edit) apply() []byte {
	slices.SortStableFunc(e.changes, func(a, b change) int { return a.from - b.from })
	e.writeOut(e.root)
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

// writeOut aliases that stay while their anchor goes.
func (e *edit) writeOut(n *yaml.Node) {
	if n.Kind == yaml.AliasNode && e.changed(n.Alias) && !e.changed(n) {
		at := e.start(n)
		e.replace(at, e.end(n, 0), e.flow(n, ""))
	}
	for _, child := range n.Content {
		e.writeOut(child)
	}
}

// changed says whether the node lies in a text that goes. Changes are sorted, but for those of writeOut, which hold aliases alone.
func (e *edit) changed(n *yaml.Node) bool {
	start, content := e.start(n), e.content(n) // an anchor may go with nothing behind it, or stay before what goes
	return slices.ContainsFunc(e.changes, func(c change) bool { return c.from <= start && start < c.to || c.from <= content && content < c.to })
}

// flow is what a node means, in one line and without anchors. Key is that under which it stands.
func (e *edit) flow(n *yaml.Node, key string) string {
	switch n.Kind {
	case yaml.AliasNode:
		return e.flow(n.Alias, key)
	case yaml.MappingNode:
		return e.flowMapping(n, func(string) bool { return true })
	case yaml.SequenceNode:
		var items []string
		for _, item := range n.Content {
			items = append(items, e.flow(item, key))
		}
		return "[" + strings.Join(items, ", ") + "]"
	default:
		return e.flowScalar(n, key)
	}
}

// flowMapping writes the entries whose keys are wanted.
func (e *edit) flowMapping(n *yaml.Node, wanted func(key string) bool) string {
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
		case free[key]:
			value = (&edit{document: e.document}).flow(n.Content[i+1], key)
		default:
			value = e.flow(n.Content[i+1], key)
		}
		entries = append(entries, e.flowScalar(n.Content[i], "")+": "+value)
	}
	return "{" + strings.Join(entries, ", ") + "}"
}

// flowMerged writes what << merges: a mapping or several.
func (e *edit) flowMerged(n *yaml.Node, wanted func(key string) bool) string {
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

func (e *edit) flowScalar(n *yaml.Node, key string) string {
	switch n.ShortTag() {
	case "!!null":
		return "null"
	case "!!bool", "!!int", "!!float", "!!timestamp", "!!merge":
		return n.Value
	}
	if n.Style == 0 && switches[strings.ToLower(n.Value)] {
		return n.Value
	}
	if isPath(key) && e.folder != "" {
		return strconv.Quote(config.JoinDir(e.folder, n.Value))
	}
	return strconv.Quote(n.Value)
}

// switches are booleans in YAML 1.1, which Prometheus reads, and texts in YAML 1.2.
var switches = map[string]bool{"y": true, "n": true, "yes": true, "no": true, "on": true, "off": true}

// free are mappings whose keys the user makes up, and google_iam, whose file is sought from where Prometheus was started.
var free = map[string]bool{
	"external_labels": true, "labels": true, "params": true, "headers": true, "endpoint_params": true, "proxy_connect_header": true, "google_iam": true,
}

// isPath says whether Prometheus seeks the key's value from the folder of the configuration.
func isPath(key string) bool {
	return strings.HasSuffix(key, "_file") || key == "files" || key == "rule_files" || key == "scrape_config_files"
}

// absolute makes paths so. Key is that under which the node stands.
func (e *edit) absolute(n *yaml.Node, key string) {
	switch {
	case n.Kind == yaml.MappingNode:
		for i := 0; i < len(n.Content); i += 2 {
			if k := n.Content[i].Value; !free[k] {
				e.absolute(n.Content[i+1], k)
			}
		}
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			e.absolute(item, key)
		}
	case isPath(key):
		e.absolutePath(n)
	}
}

func (e *edit) absolutePath(n *yaml.Node) {
	path := n
	if n.Kind == yaml.AliasNode {
		path = n.Alias
	}
	whole := config.JoinDir(e.folder, path.Value)
	if path.Kind != yaml.ScalarNode || path.ShortTag() == "!!null" || whole == path.Value {
		return
	}
	if strings.Trim(strings.ToLower(whole), "abcdefghijklmnopqrstuvwxyz0123456789/._-*") != "" || path.Style != 0 {
		whole = strconv.Quote(whole)
	}
	from := e.content(n)
	e.replace(from, e.end(n, 0), whole)
}
