// Package render lays out reports and tables as terminal text, Markdown and HTML.
//
// Callers pass plain, unescaped strings. Each format escapes them, so text taken from objects or files can never
// become markup or a terminal control sequence.
package render

import (
	"encoding/json"
	"io"
)

// Document is a report, independent of its output format.
type Document struct {
	Title  string
	Alerts []Field // Shown before everything else; Name is the severity.
	Fields []Field
	Tables []Table
	Notes  []string // Listed last, under NotesTitle.
}

// NotesTitle is the heading of a document's notes, which list what the report could not determine.
const NotesTitle = "Caveats"

// Field is a labelled value.
type Field struct{ Name, Value string }

// Table has one cell per column in each row.
type Table struct {
	Title       string
	Description string // Shown in Markdown and HTML.
	Columns     []Column
	Rows        [][]string
	Omitted     int    // Rows that exist but are not in Rows.
	Empty       string // Shown instead of the table if there are no rows.
}

// Column describes a column. Only Numeric affects Markdown, HTML and wide text, which show every column.
type Column struct {
	Name    string // In sentence case; text output converts it to upper case.
	Numeric bool   // Right-aligned.
	Layout  Layout
}

// Layout determines what happens to a column in text output that has to fit a terminal.
type Layout int

// Layouts of a column.
const (
	Fixed    Layout = iota // Always shown in full, on one line.
	Wrapped                // Continues on further lines if the table is too wide.
	Below                  // Free text, shown on its own lines below the row.
	WideOnly               // Shown only in wide output.
)

// Add appends a row.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, cells) }

// Limit keeps the first n rows and counts the others as omitted.
func (t *Table) Limit(n int) {
	if extra := len(t.Rows) - n; extra > 0 {
		t.Rows, t.Omitted = t.Rows[:n], t.Omitted+extra
	}
}

// JSON writes an indented JSON value.
func JSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	return encoder.Encode(value)
}
