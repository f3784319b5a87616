package report

import (
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
)

// block is a section of the Markdown. It is shortened by dropping whole rows from its end.
type block struct {
	title   string // names the block if it is omitted
	open    string
	rows    []string
	close   string
	maxRows int
}

// omittedNotice returns the one-line notice that replaces a block which does not fit.
func (b *block) omittedNotice() string {
	return "\n**" + b.title + "**: " + render.Count(len(b.rows), "line") + " omitted to fit the size limit.\n"
}

func (b *block) more(omitted int) string {
	if omitted == 0 {
		return ""
	}
	return "\n" + render.More(omitted) + "\n"
}

// renderWithin renders as many rows as fit in a budget of bytes.
func (b *block) renderWithin(budget int) string {
	var out strings.Builder
	out.WriteString(b.open)
	budget -= len(b.open) + len(b.close) + len(b.more(len(b.rows)))
	shown := 0
	for shown < min(len(b.rows), b.maxRows) && len(b.rows[shown]) <= budget {
		budget -= len(b.rows[shown])
		out.WriteString(b.rows[shown])
		shown++
	}
	if shown == 0 {
		return b.omittedNotice()
	}
	return out.String() + b.close + b.more(len(b.rows)-shown)
}

// fit renders blocks within a budget of bytes. Earlier ones take precedence, and each gets at least its omittedNotice.
func fit(blocks []block, budget int) string {
	for i := range blocks {
		budget -= len(blocks[i].omittedNotice())
	}
	var out strings.Builder
	for i := range blocks {
		budget += len(blocks[i].omittedNotice())
		text := blocks[i].renderWithin(budget)
		budget -= len(text)
		out.WriteString(text)
	}
	return out.String()
}
