package render

import (
	"fmt"
	"io"
	"strings"
)

// markdownEscaper covers Markdown, inline HTML, and GitHub's mentions, issue references, math and automatic links.
var markdownEscaper = strings.NewReplacer(
	`\`, `\\`, "|", `\|`, "*", `\*`, "_", `\_`, "`", "\\`", "[", `\[`, "]", `\]`, "~", `\~`,
	"<", "&lt;", ">", "&gt;", "&", "&amp;",
	"#", "&#35;", "@", "&#64;", "$", "&#36;", "://", ":&#47;/", "www.", "www&#46;",
)

// EscapeMarkdown returns one line of Markdown that displays the text literally.
func EscapeMarkdown(text string) string { return markdownEscaper.Replace(Sanitize(text)) }

// Markdown writes a whole report.
func Markdown(out io.Writer, d *Document) error {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n\n", EscapeMarkdown(d.Title))
	for _, alert := range d.Alerts {
		fmt.Fprintf(&b, "> **%s**: %s\n\n", EscapeMarkdown(alert.Name), EscapeMarkdown(alert.Value))
	}
	b.WriteString(MarkdownFields(d.Fields))
	for i := range d.Tables {
		b.WriteString(markdownTable(&d.Tables[i]))
	}
	if len(d.Notes) > 0 {
		b.WriteString("\n## " + NotesTitle + "\n\n")
	}
	for _, note := range d.Notes {
		b.WriteString(MarkdownItem(note))
	}
	_, err := io.WriteString(out, b.String())
	return err
}

func markdownTable(t *Table) string {
	var b strings.Builder
	b.WriteString(MarkdownTableHead("##", t))
	for _, cells := range t.Rows {
		b.WriteString(MarkdownRow(cells))
	}
	if t.Omitted > 0 {
		b.WriteString("\n" + More(t.Omitted) + "\n")
	}
	return b.String()
}

// MarkdownFields returns fields as a list.
func MarkdownFields(fields []Field) string {
	var b strings.Builder
	for _, f := range fields {
		fmt.Fprintf(&b, "- **%s**: %s\n", EscapeMarkdown(f.Name), EscapeMarkdown(f.Value))
	}
	return b.String()
}

// MarkdownItem returns one list item.
func MarkdownItem(text string) string { return "- " + EscapeMarkdown(text) + "\n" }

// MarkdownTableHead returns everything that precedes a table's rows. The level is a heading marker such as "##".
func MarkdownTableHead(level string, t *Table) string {
	head := "\n" + level + " " + EscapeMarkdown(t.Title) + "\n\n"
	if t.Description != "" {
		head += EscapeMarkdown(t.Description) + "\n\n"
	}
	if len(t.Rows) == 0 {
		return head + EscapeMarkdown(t.Empty) + "\n"
	}
	names, rule := make([]string, len(t.Columns)), make([]string, len(t.Columns))
	for i, c := range t.Columns {
		names[i], rule[i] = c.Name, "---"
		if c.Numeric {
			rule[i] = "---:"
		}
	}
	return head + MarkdownRow(names) + MarkdownRow(rule)
}

// MarkdownRow returns one table row.
func MarkdownRow(cells []string) string {
	var b strings.Builder
	for _, cell := range cells {
		b.WriteString("| " + EscapeMarkdown(cell) + " ")
	}
	return b.String() + "|\n"
}

// MarkdownCode returns a fenced code block that the text cannot close. The text must end with a newline.
func MarkdownCode(language, text string) string {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fence + language + "\n" + text + fence + "\n"
}
