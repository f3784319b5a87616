package render

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// DefaultWidth is the width that tables are fitted to when the output is not a terminal.
const DefaultWidth = 100

// minWrapWidth is the narrowest that text is wrapped to. Below it, overflowing is easier to read.
const minWrapWidth = 20

// Text writes plain text. It remembers the first write error, which Err returns.
type Text struct {
	out io.Writer
	err error

	// Wide shows every column, with each row on one line, and turns wrapping off.
	Wide bool
	// Terminal is the width of the terminal, or zero if the output is not one. Tables are always fitted. Sentences are
	// wrapped only for a terminal, so that grep finds them in piped output.
	Terminal int
}

// Terminal marks a writer as a terminal of a known width.
type Terminal struct {
	io.Writer
	Width int
}

// NewText returns a Text. If out is a Terminal, the output is fitted to it.
func NewText(out io.Writer, wide bool) *Text {
	t := &Text{out: out, Wide: wide}
	if terminal, ok := out.(Terminal); ok {
		t.Terminal = terminal.Width
	}
	return t
}

// Err returns the first error in writing.
func (t *Text) Err() error { return t.err }

// Blank writes an empty line.
func (t *Text) Blank() { t.write("") }

// Linef writes a sentence. Leading spaces indent all of its lines.
func (t *Text) Linef(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	sentence := strings.TrimLeft(text, " ")
	t.Item(text[:len(text)-len(sentence)], sentence)
}

// Fields writes aligned "Name: value" lines and skips fields without a value.
func (t *Text) Fields(indent string, fields ...Field) {
	width := 0
	for _, f := range fields {
		if f.Value != "" {
			width = max(width, length(f.Name))
		}
	}
	for _, f := range fields {
		if f.Value != "" {
			t.Item(indent+padRight(f.Name+":", width+3), f.Value)
		}
	}
}

// WriteText writes a whole report.
func WriteText(out io.Writer, d *Document, wide bool) error {
	t := NewText(out, wide)
	t.document(d)
	return t.Err()
}

func (t *Text) document(d *Document) {
	if d.Title != "" {
		t.Linef("%s", d.Title)
		t.Blank()
	}
	for _, alert := range d.Alerts {
		t.Item(strings.ToUpper(alert.Name)+": ", alert.Value)
	}
	if len(d.Alerts) > 0 {
		t.Blank()
	}
	t.Fields("", d.Fields...)
	for i := range d.Tables {
		t.Blank()
		t.Linef("%s", d.Tables[i].Title)
		t.Table("  ", &d.Tables[i])
	}
	if len(d.Notes) > 0 {
		t.Blank()
		t.Linef(NotesTitle)
	}
	for _, note := range d.Notes {
		t.Item("  - ", note)
	}
}

// Item writes a sentence after a prefix, such as a label or a bullet.
func (t *Text) Item(prefix, text string) { t.hanging(Sanitize(prefix), Sanitize(text), t.Terminal) }

// hanging writes the text after the prefix, and aligns its continuation lines. A width of zero means no wrapping.
func (t *Text) hanging(prefix, text string, width int) {
	if t.Wide || width == 0 {
		t.write(prefix + text)
		return
	}
	for _, line := range wrap(text, max(width-length(prefix), minWrapWidth)) {
		t.write(prefix + line)
		prefix = strings.Repeat(" ", length(prefix))
	}
}

func (t *Text) write(line string) {
	if t.err == nil {
		_, t.err = fmt.Fprintln(t.out, strings.TrimRight(line, " "))
	}
}

// wrap breaks text at spaces. A word longer than the width stays whole, so that names can be copied.
func wrap(text string, width int) []string {
	lines := []string{""}
	for word := range strings.FieldsSeq(text) {
		switch last := &lines[len(lines)-1]; {
		case *last == "":
			*last = word
		case length(*last)+1+length(word) <= width:
			*last += " " + word
		default:
			lines = append(lines, word)
		}
	}
	return lines
}

func length(text string) int { return utf8.RuneCountInString(text) }

func padRight(text string, width int) string {
	return text + strings.Repeat(" ", max(0, width-length(text)))
}
