package render

import (
	"cmp"
	"strings"
)

const columnGap = "  "

// textColumn is a column that is shown side by side with others.
type textColumn struct {
	Column
	index           int // The position of its cell in each row.
	width, minWidth int
}

// Table writes the header and rows of a table, without its title.
func (t *Text) Table(indent string, table *Table) {
	if len(table.Rows) == 0 {
		t.Linef("%s%s", indent, table.Empty)
	} else {
		t.rows(indent, table)
	}
	if table.Omitted > 0 {
		t.write(indent + More(table.Omitted))
	}
}

func (t *Text) rows(indent string, table *Table) {
	width := cmp.Or(t.Terminal, DefaultWidth)
	header := make([]string, len(table.Columns))
	for i, c := range table.Columns {
		header[i] = strings.ToUpper(c.Name)
	}
	columns := t.measure(table.Columns, append([][]string{header}, table.Rows...))
	shrink(columns, width-length(indent))
	t.row(indent, columns, header)
	for _, cells := range table.Rows {
		t.row(indent, columns, cells)
		for i, c := range table.Columns {
			if !t.Wide && c.Layout == Below && cells[i] != "" {
				t.hanging(indent+"  "+c.Name+": ", Sanitize(cells[i]), width)
			}
		}
	}
}

// measure selects the columns to show side by side, with the widths that their cells need.
func (t *Text) measure(all []Column, rows [][]string) (columns []textColumn) {
	for i, c := range all {
		if !t.Wide && (c.Layout == Below || c.Layout == WideOnly) {
			continue
		}
		column := textColumn{Column: c, index: i, minWidth: minWrapWidth}
		for _, cells := range rows {
			cell := Sanitize(cells[i])
			column.width = max(column.width, length(cell))
			for word := range strings.FieldsSeq(cell) {
				column.minWidth = max(column.minWidth, length(word))
			}
		}
		if t.Wide || c.Layout != Wrapped {
			column.minWidth = column.width
		}
		columns = append(columns, column)
	}
	return columns
}

// shrink narrows the widest wrapped columns until the table fits, or until none can be narrower.
func shrink(columns []textColumn, width int) {
	excess := len(columnGap)*(len(columns)-1) - width
	for _, c := range columns {
		excess += c.width
	}
	for ; excess > 0; excess-- {
		var widest *textColumn
		for i := range columns {
			if c := &columns[i]; c.width > c.minWidth && (widest == nil || c.width > widest.width) {
				widest = c
			}
		}
		if widest == nil {
			return
		}
		widest.width--
	}
}

// row writes one row, which takes several lines if cells are wrapped.
func (t *Text) row(indent string, columns []textColumn, cells []string) {
	var lines [][]string
	for i, c := range columns {
		parts := []string{OrDash(Sanitize(cells[c.index]))}
		if length(parts[0]) > c.width {
			parts = wrap(parts[0], c.width)
		}
		for n, part := range parts {
			if n == len(lines) {
				lines = append(lines, make([]string, len(columns)))
			}
			lines[n][i] = part
		}
	}
	for _, line := range lines {
		for i, c := range columns {
			line[i] = c.align(line[i])
		}
		t.write(indent + strings.Join(line, columnGap))
	}
}

func (c *textColumn) align(cell string) string {
	if c.Numeric {
		return padRight("", c.width-length(cell)) + cell
	}
	return padRight(cell, c.width)
}
