package config

import (
	"bytes"
	"errors"
	"regexp"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// document is YAML text with its syntax tree. The parser records only where nodes start. The methods here compute byte
// offsets, including where nodes end, so that the text can be edited in place.
type document struct {
	raw   []byte
	lines []int      // offset of each line
	root  *yaml.Node // nil if the text is empty
}

func parse(raw []byte) (*document, error) {
	if len(raw) > 1 && (raw[0] == 0xFE && raw[1] == 0xFF || raw[0] == 0xFF && raw[1] == 0xFE) {
		return nil, errors.New("the file is encoded as UTF-16: save it as UTF-8")
	}
	d := &document{raw: raw, lines: []int{len(raw) - len(bytes.TrimPrefix(raw, []byte("\uFEFF")))}}
	for i := 0; i < len(raw); {
		n := lineBreakLength(raw[i:])
		if n > 0 {
			d.lines = append(d.lines, i+n)
		}
		i += max(n, 1)
	}
	var err error
	d.root, err = parseFirstDocument(raw)
	return d, err
}

var documentMarker = regexp.MustCompile(`(?m)^(\.\.\.|---|%)`)

// parseFirstDocument ignores syntax errors in later documents, as Prometheus does.
func parseFirstDocument(raw []byte) (*yaml.Node, error) {
	var top yaml.Node
	err := yaml.Unmarshal(raw, &top)
	if err == nil && len(top.Content) == 0 {
		return nil, nil
	}
	if err == nil {
		return top.Content[0], nil
	}
	for _, at := range documentMarker.FindAllIndex(raw, -1) {
		if yaml.Unmarshal(raw[:at[0]], &top) == nil && len(top.Content) > 0 {
			return top.Content[0], nil
		}
	}
	return nil, err
}

// lineBreakLength returns the length of the YAML 1.1 line break at the start of b, or 0.
func lineBreakLength(b []byte) int {
	for _, end := range []string{"\r\n", "\n", "\r", "\u0085", "\u2028", "\u2029"} {
		if bytes.HasPrefix(b, []byte(end)) {
			return len(end)
		}
	}
	return 0
}

// start returns the offset of a node, including its anchor. An omitted last value may be reported past the last line.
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

// entryStart returns the offset of a mapping key, including a leading "?".
func (d *document) entryStart(key *yaml.Node) int {
	at := d.start(key)
	before := bytes.TrimRight(d.raw[:at], " \t")
	if len(before) < at && bytes.HasSuffix(before, []byte("?")) {
		return len(before) - 1
	}
	return at
}

// contentStart returns the offset after a node's anchor and tag.
func (d *document) contentStart(n *yaml.Node) int {
	at := d.start(n)
	if n.Kind == yaml.AliasNode {
		return at
	}
	next := at
	for next < len(d.raw) && (d.raw[next] == '&' && n.Anchor != "" || d.raw[next] == '!') {
		if d.raw[next] == '&' {
			at = next + len("&") + len(n.Anchor) // A colon directly after the anchor belongs to the value.
		} else {
			for at = next; at < len(d.raw) && !isSpace(d.raw[at]); {
				at++
			}
		}
		next = d.skipSpace(at)
	}
	if n.Kind == yaml.ScalarNode && n.Value == "" && n.Style&^yaml.TaggedStyle == 0 {
		return at
	}
	return next
}

func isSpace(b byte) bool { return b == ' ' || b == '\t' || b == '\n' || b == '\r' }

// skipSpace returns the next offset that is not whitespace or a comment.
func (d *document) skipSpace(at int) int {
	for at < len(d.raw) {
		switch n := lineBreakLength(d.raw[at:]); {
		case n > 0:
			at += n
		case isSpace(d.raw[at]):
			at++
		case d.raw[at] == '#':
			at = d.lineEnd(at)
		default:
			return at
		}
	}
	return at
}

// lineEnd returns the offset of the next line break, or the end of the text.
func (d *document) lineEnd(at int) int {
	for at < len(d.raw) && lineBreakLength(d.raw[at:]) == 0 {
		at++
	}
	return at
}

// end returns the offset after a node. indent is the zero-based column of the enclosing block, or -1 at the top level.
func (d *document) end(n *yaml.Node, indent int) int {
	switch {
	case n.Kind == yaml.AliasNode:
		return d.start(n) + len("*") + len(n.Value)
	case n.Kind == yaml.ScalarNode:
		return d.scalarEnd(n, indent)
	case n.Style&yaml.FlowStyle != 0:
		begin := d.contentStart(n)
		at := begin + 1
		if len(n.Content) > 0 {
			at = d.end(n.Content[len(n.Content)-1], indent)
		}
		// The mapping in "[a: b]" has no braces of its own.
		if d.raw[begin] != '[' && d.raw[begin] != '{' || len(n.Content) > 0 && d.start(n.Content[0]) <= begin {
			return at
		}
		for at = d.skipSpace(at); d.raw[at] != ']' && d.raw[at] != '}'; at = d.skipSpace(at) {
			at++ // a comma, or the colon of a key without a value
		}
		return at + 1
	default:
		return d.end(n.Content[len(n.Content)-1], d.column(n))
	}
}

// column returns the zero-based column of a block's first entry, which may be on the line after its anchor.
func (d *document) column(n *yaml.Node) int {
	at := d.contentStart(n)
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
	at := d.contentStart(n)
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

// plainEnd finds the end of a plain scalar, whose text differs from its value only in whitespace.
func (d *document) plainEnd(at int, value string) int {
	if value == "" {
		return min(at, len(d.raw))
	}
	for _, r := range value {
		if r == ' ' || r == '\t' || r == '\n' {
			continue
		}
		for isSpace(d.raw[at]) {
			at++
		}
		at += utf8.RuneLen(r)
	}
	return at
}

// blockEnd finds the end of a "|" or ">" scalar: the last line that has the scalar's indentation.
func (d *document) blockEnd(at, indent int) int {
	end := d.lineEnd(at)
	minIndent, indentKnown := max(indent+1, 1), false
	for _, c := range d.raw[at+1 : min(at+3, end)] {
		if c >= '1' && c <= '9' {
			minIndent, indentKnown = max(indent, 0)+int(c-'0'), true
		}
	}
	for next := end + lineBreakLength(d.raw[end:]); next < len(d.raw); {
		text := next
		for text < len(d.raw) && d.raw[text] == ' ' {
			text++
		}
		last := d.lineEnd(text)
		if last > text {
			if text-next < minIndent {
				break
			}
			if !indentKnown {
				minIndent, indentKnown = text-next, true
			}
			end = last
		}
		next = last + max(lineBreakLength(d.raw[last:]), 1)
	}
	return end
}
