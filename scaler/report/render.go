package report

import (
	"encoding/json"
	"io"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// Renderer writes a report. Only HTML uses the charts.
type Renderer func(io.Writer, *v1alpha1.FleetReport, []Chart) error

// Renderers maps the name of each output format to its renderer.
var Renderers = map[string]Renderer{
	"table": Table, "wide": wideTable, "json": JSON, "markdown": Markdown, "html": HTML,
	"yaml": func(out io.Writer, r *v1alpha1.FleetReport, _ []Chart) error { return render.YAML(out, r) },
}

// DifferenceRenderers maps the name of each output format of a simulation to its renderer.
var DifferenceRenderers = map[string]func(io.Writer, *Difference) error{
	"table":    func(out io.Writer, d *Difference) error { return render.WriteText(out, d.document(), false) },
	"wide":     func(out io.Writer, d *Difference) error { return render.WriteText(out, d.document(), true) },
	"markdown": func(out io.Writer, d *Difference) error { return render.Markdown(out, d.document()) },
	"json":     func(out io.Writer, d *Difference) error { return render.JSON(out, d) },
	"yaml":     func(out io.Writer, d *Difference) error { return render.YAML(out, d) },
}

// Table writes text that fits a terminal.
func Table(out io.Writer, r *v1alpha1.FleetReport, _ []Chart) error {
	return render.WriteText(out, fleetDocument(r), false)
}

func wideTable(out io.Writer, r *v1alpha1.FleetReport, _ []Chart) error {
	return render.WriteText(out, fleetDocument(r), true)
}

// JSON writes the FleetReport object. Unlike render.JSON it escapes HTML characters, as the API server does.
func JSON(out io.Writer, r *v1alpha1.FleetReport, _ []Chart) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(r)
}

// Markdown writes the report for an issue or a wiki.
func Markdown(out io.Writer, r *v1alpha1.FleetReport, _ []Chart) error {
	return render.Markdown(out, fleetDocument(r))
}
