package report

import (
	"io"

	"github.com/metapilot/metapilot/internal/format/render"
)

// Renderers maps the name of each output format to its renderer.
var Renderers = map[string]func(io.Writer, *Report, Limits) error{
	"markdown": Markdown, "html": HTML, "json": JSON, "table": Table, "wide": wideTable, "yaml": writeYAML,
}

func writeYAML(out io.Writer, r *Report, _ Limits) error { return render.YAML(out, r) }

// JSON writes the complete report, regardless of limits.
func JSON(out io.Writer, r *Report, _ Limits) error { return render.JSON(out, r) }

// Table writes text that fits a terminal. It omits manifests, which metapilot gitops diff shows.
func Table(out io.Writer, r *Report, l Limits) error {
	return render.WriteText(out, r.document(l), false)
}

func wideTable(out io.Writer, r *Report, l Limits) error {
	return render.WriteText(out, r.document(l), true)
}

// document lays out the report for text and HTML.
func (r *Report) document(l Limits) *render.Document {
	d := &render.Document{Fields: r.summary(), Tables: r.tables(), Notes: r.Unknown}
	for _, group := range []struct {
		severity string
		messages []string
	}{{"Error", r.Red}, {"Risk", r.risks()}, {"Warning", r.Warnings}} {
		for _, message := range group.messages {
			d.Alerts = append(d.Alerts, render.Field{Name: group.severity, Value: message})
		}
	}
	for i := range d.Tables {
		d.Tables[i].Limit(l.Top)
	}
	return d
}
