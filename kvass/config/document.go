package config

import (
	"bytes"
	"errors"
	"regexp"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// document is a YAML text with its tree. The library says where nodes begin; end finds where they end, so that text can be edited in place.
type document struct {
	raw   []byte
	lines []int      // where each line begins
	root  *yaml.Node // nil if the text is empty
}

func parse(raw []byte) (*document, error) {
	if len(raw) > 1 && (raw[0] == 0xFE && raw[1] == 0xFF || raw[0] == 0xFF && raw[1] == 0xFE) {
		return nil, errors.New("the file is encoded as UTF-16: save it as UTF-8")
	}
	d := &document{raw: raw, lines: []int{len(raw) - len(bytes.TrimPrefix(raw, []byte("\uFEFF")))}}
	for i := 0; i < len(raw); {
		n := lineBreak(raw[i:])
		if n > 0 {
			d.lines = append(d.lines, i+n)
		}
		i += max(n, 1)
	}
	var err error
	d.root, err = first(raw)
	return d, err
}

// marker of a document's end or another one's begin.
var marker = regexp.MustCompile(`(?m)^(\.\.\.|---|%)`)

// first document's tree. The library also reads the begin of the next one, and fails if that is broken; Prometheus never gets there.
func first(raw []byte) (*yaml.Node, error) {
	var top yaml.Node
	err := yaml.Unmarshal(raw, &top)
	if err == nil && len(top.Content) == 0 {
		return nil, nil
	}
	if err == nil {
		return top.Content[0], nil
	}
	for _, at := range marker.FindAllIndex(raw, -1) {
		if yaml.Unmarshal(raw[:at[0]], &top) == nil && len(top.Content) > 0 {
			return top.Content[0], nil
		}
	}
	return nil, err
}

// lineBreak is how many bytes the line break takes that the text begins with; 0 if it begins with none. YAML 1.1 has five.
func lineBreak(b []byte) int {
	for _, end := range []string{"\r\n", "\n", "\r", "\u0085", "\u2028", "\u2029"} {
		if bytes.HasPrefix(b, []byte(end)) {
			return len(end)
		}
	}
	return 0
}

// start of a node, of its anchor if it has one. A value that is left out at the end of the text may be said to stand in the line after it.
func (d *document) start(n *yaml.Node) int {
	if n.Line > len(d.lines) {
		return len(d.raw)
	}
	at := d.lines[n.Line-1]
	for range n.Column - 1 {
		_, size := utf8.DecodeRune(d.raw[at:])
		at += size
	}
	return at
}

// entryStart of a mapping's entry: its key, or the ? before it.
func (d *document) entryStart(key *yaml.Node) int {
	at := d.start(key)
	before := bytes.TrimRight(d.raw[:at], " \t")
	if len(before) < at && bytes.HasSuffix(before, []byte("?")) {
		return len(before) - 1
	}
	return at
}

// content is where a node's own text begins, after its anchor and tag. If it has none, that is where they end.
func (d *document) content(n *yaml.Node) int {
	at := d.start(n)
	if n.Kind == yaml.AliasNode {
		return at
	}
	next := at
	for next < len(d.raw) && (d.raw[next] == '&' && n.Anchor != "" || d.raw[next] == '!') {
		if d.raw[next] == '&' {
			at = next + len("&") + len(n.Anchor) // a colon may come right after it, and belongs to the value
		} else {
			for at = next; at < len(d.raw) && !blank(d.raw[at]); {
				at++
			}
		}
		next = d.skip(at)
	}
	if n.Kind == yaml.ScalarNode && n.Value == "" && n.Style&^yaml.TaggedStyle == 0 {
		return at
	}
	return next
}

func blank(b byte) bool { return b == ' ' || b == '\t' || b == '\n' || b == '\r' }

// skip what means nothing: blanks, line breaks and comments.
func (d *document) skip(at int) int {
	for at < len(d.raw) {
		switch n := lineBreak(d.raw[at:]); {
		case n > 0:
			at += n
		case blank(d.raw[at]):
			at++
		case d.raw[at] == '#':
			at = d.lineEnd(at)
		default:
			return at
		}
	}
	return at
}

// lineEnd is where the line's break begins, or the end of the text.
func (d *document) lineEnd(at int) int {
	for at < len(d.raw) && lineBreak(d.raw[at:]) == 0 {
		at++
	}
	return at
}

// end of a node: after the last byte that means something. Indent is the column, from 0, of the block that it lies in; -1 at the top.
func (d *document) end(n *yaml.Node, indent int) int {
	switch {
	case n.Kind == yaml.AliasNode:
		return d.start(n) + len("*") + len(n.Value)
	case n.Kind == yaml.ScalarNode:
		return d.scalarEnd(n, indent)
	case n.Style&yaml.FlowStyle != 0:
		begin := d.content(n)
		at := begin + 1
		if len(n.Content) > 0 {
			at = d.end(n.Content[len(n.Content)-1], indent)
		}
		if d.raw[begin] != '[' && d.raw[begin] != '{' || len(n.Content) > 0 && d.start(n.Content[0]) <= begin { // [a: b] is a list of a mapping without braces
			return at
		}
		for at = d.skip(at); d.raw[at] != ']' && d.raw[at] != '}'; at = d.skip(at) {
			at++ // a comma, or the colon of a key without a value
		}
		return at + 1
	default:
		return d.end(n.Content[len(n.Content)-1], d.column(n))
	}
}

// column of a block's first entry, from 0. An anchor may stand in the line before it.
func (d *document) column(n *yaml.Node) int {
	at := d.content(n)
	if n.Kind == yaml.MappingNode {
		at = d.entryStart(n.Content[0])
	}
	begin := at
	for begin > d.lines[0] && d.raw[begin-1] != '\n' && d.raw[begin-1] != '\r' {
		begin--
	}
	return at - begin
}

func (d *document) scalarEnd(n *yaml.Node, indent int) int {
	at := d.content(n)
	switch {
	case n.Style&yaml.DoubleQuotedStyle != 0:
		for at++; d.raw[at] != '"'; at++ {
			if d.raw[at] == '\\' {
				at++
			}
		}
		return at + 1
	case n.Style&yaml.SingleQuotedStyle != 0:
		for at++; d.raw[at] != '\'' || at+1 < len(d.raw) && d.raw[at+1] == '\''; at++ {
			if d.raw[at] == '\'' {
				at++
			}
		}
		return at + 1
	case n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		return d.blockEnd(at, indent)
	default:
		return d.plainEnd(at, n.Value)
	}
}

// plainEnd compares the text with the value: they differ in blanks alone.
func (d *document) plainEnd(at int, value string) int {
	if value == "" {
		return min(at, len(d.raw))
	}
	for _, r := range value {
		if r == ' ' || r == '\t' || r == '\n' {
			continue
		}
		for blank(d.raw[at]) {
			at++
		}
		at += utf8.RuneLen(r)
	}
	return at
}

// blockEnd is the end of a text after | or >: of the last line that is indented as deeply as the first one that is not empty.
func (d *document) blockEnd(at, indent int) int {
	end := d.lineEnd(at)
	deep, told := max(indent+1, 1), false
	for _, c := range d.raw[at+1 : min(at+3, end)] {
		if c >= '1' && c <= '9' {
			deep, told = max(indent, 0)+int(c-'0'), true
		}
	}
	for next := end + lineBreak(d.raw[end:]); next < len(d.raw); {
		text := next
		for text < len(d.raw) && d.raw[text] == ' ' {
			text++
		}
		last := d.lineEnd(text)
		if last > text {
			if text-next < deep {
				break
			}
			if !told {
				deep, told = text-next, true
			}
			end = last
		}
		next = last + max(lineBreak(d.raw[last:]), 1)
	}
	return end
}
