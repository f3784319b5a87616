package report

import (
	"io"

	"github.com/metapilot/metapilot/internal/effect"
	"github.com/metapilot/metapilot/internal/private"
	"github.com/metapilot/metapilot/internal/render"
)

// Renderers maps the name of each output format to its renderer.
var Renderers = map[string]func(io.Writer, *Report, Limits) error{
	"markdown": Markdown, "html": HTML, "json": JSON, "table": Table, "wide": wideTable, "yaml": writeYAML,
}

func writeYAML(out io.Writer, r *Report, _ Limits) error { return render.YAML(out, r.withDetails()) }

// JSON writes the complete report, regardless of limits.
func JSON(out io.Writer, r *Report, _ Limits) error { return render.JSON(out, r.withDetails()) }

// withDetails returns the report for encoding, with the details of its effects.
func (r *Report) withDetails() any {
	type detailed struct {
		Effect
		effect.Details
	}
	effects := make([]detailed, len(r.Effects))
	for i := range r.Effects {
		effects[i] = detailed{r.Effects[i], *private.Of(&r.Effects[i])}
	}
	return struct {
		*Report
		Effects    []detailed         `json:"effects"`
		NodeGroups []effect.NodeGroup `json:"nodeGroups,omitempty"`
	}{r, effects, *private.Of(r)}
}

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
	}{{"Error", r.Red}, {"Risk", r.flags()}, {"Warning", r.Warnings}} {
		for _, message := range group.messages {
			d.Alerts = append(d.Alerts, render.Field{Name: group.severity, Value: message})
		}
	}
	for i := range d.Tables {
		d.Tables[i].Limit(l.Top)
	}
	return d
}
