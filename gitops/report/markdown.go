package report

import (
	"fmt"
	"io"
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
)

// Marker is the first line of the Markdown. A CI job uses it to find its earlier comment.
const Marker = "<!-- metapilot gitops report -->"

// Limits bound the size of the output. They do not apply to JSON and YAML.
type Limits struct {
	Top   int // rows of a table
	Bytes int // maximum size; GitHub limits a comment to 65,536 characters
}

// MinBytes is the smallest usable Limits.Bytes.
const MinBytes = 8192

// maxDiffLines limits the diff of one object.
const maxDiffLines = 80

// Markdown writes a pull request comment of at most l.Bytes. It omits whole rows, and never cuts one.
func Markdown(out io.Writer, r *Report, l Limits) error {
	head := r.markdownHead()
	blocks := appendList(nil, "Errors", r.Red, l.Top)
	blocks = appendList(blocks, "Warnings", r.Warnings, l.Top)
	for _, table := range r.tables() {
		blocks = append(blocks, tableBlock(&table, l.Top))
	}
	blocks = appendList(blocks, render.NotesTitle, r.Unknown, l.Top)
	if len(r.Manifests) > 0 {
		blocks = append(blocks, manifestBlock(r.Manifests))
	}
	_, err := io.WriteString(out, head+fit(blocks, l.Bytes-len(head)))
	return err
}

// markdownHead is the part that is never omitted: the number of errors, the risks and the summary.
func (r *Report) markdownHead() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n## Impact of this change on tenants\n\n", Marker)
	if len(r.Red) > 0 {
		fmt.Fprintf(&b, "> [!CAUTION]\n> **%s. This report may be incomplete.**\n\n", render.Count(len(r.Red), "error"))
	}
	if risks := r.risks(); len(risks) > 0 {
		for i, risk := range risks {
			risks[i] = "> **" + render.EscapeMarkdown(truncate(risk)) + "**"
		}
		b.WriteString("> [!WARNING]\n" + strings.Join(risks, "\\\n") + "\n\n")
	}
	summary := r.summary()
	for i := range summary {
		summary[i].Value = truncate(summary[i].Value)
	}
	return b.String() + render.MarkdownFields(summary)
}

func appendList(blocks []block, title string, items []string, top int) []block {
	if len(items) == 0 {
		return blocks
	}
	b := block{title: title, open: "\n### " + title + "\n\n", maxRows: top}
	for _, item := range items {
		b.rows = append(b.rows, render.MarkdownItem(truncate(item)))
	}
	return append(blocks, b)
}

func tableBlock(t *render.Table, top int) block {
	b := block{title: t.Title, maxRows: top, open: render.MarkdownTableHead("###", t)}
	for _, cells := range t.Rows {
		b.rows = append(b.rows, render.MarkdownRow(cells))
	}
	return b
}

// manifestBlock puts the diffs in a collapsed section.
func manifestBlock(manifests []Manifest) block {
	b := block{
		title: "Manifests", maxRows: len(manifests), close: "\n</details>\n",
		open: fmt.Sprintf("\n<details><summary>Manifests: %s changed</summary>\n", render.Count(len(manifests), "object")),
	}
	for _, m := range manifests {
		diff, omitted := firstLines(m.Diff, maxDiffLines)
		text := "\n" + render.EscapeMarkdown(m.Cell+": "+m.Object) + "\n\n" + render.MarkdownCode("diff", diff)
		if omitted > 0 {
			text += "\nand " + render.Count(omitted, "more line") + "\n"
		}
		b.rows = append(b.rows, text)
	}
	return b
}

// firstLines returns up to limit lines, and the number of omitted ones.
func firstLines(text string, limit int) (first string, omitted int) {
	lines := strings.SplitAfter(strings.TrimSuffix(text, "\n")+"\n", "\n")
	lines = lines[:len(lines)-1]
	if len(lines) > limit {
		omitted, lines = len(lines)-limit, lines[:limit]
	}
	return strings.Join(lines, ""), omitted
}
