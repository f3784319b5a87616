package report

import (
	_ "embed" // the page
	"fmt"
	"io"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/plan"
)

//go:embed page.html
var pageText string

var page = render.MustParsePage(pageText)

// sheet is what the page shows.
type sheet struct {
	*render.Document
	Figures []figure
	Lists   []tenantList
	Drawn   bool
}

// figure is one large number.
type figure struct{ Value, Unit, Says string }

// tenantList is the riskiest or the most saving tenants, with their charts.
type tenantList struct {
	Title, More string
	Tenants     []tenantSheet
}

type tenantSheet struct {
	Name   string
	Badge  string
	Risk   string // how bad: high, some or none
	Lines  []string
	Charts []Chart
	Seen   string // where its charts stand already
}

// HTML is one page that needs no network: no script, no font, no picture from elsewhere.
func HTML(out io.Writer, r *v1alpha1.FleetReport, charts []Chart) error {
	s := sheet{Document: fleetDocument(r), Figures: figuresOf(&r.Status), Drawn: len(charts) > 0}
	byScaler := map[name][]Chart{}
	for i, c := range charts {
		c.ID = fmt.Sprintf("chart-%d", i)
		key := name{c.Namespace, c.Scaler}
		byScaler[key] = append(byScaler[key], c)
	}
	drawn := map[name]bool{}
	s.Lists = []tenantList{
		listOf("Tenants at highest risk", &r.Status.Riskiest, byScaler, drawn),
		listOf("Largest potential savings", &r.Status.Saving, byScaler, drawn),
	}
	return page.Execute(out, s)
}

func figuresOf(s *v1alpha1.FleetReportStatus) []figure {
	t := &s.Total
	saved, added := plan.SizeOf(t.Would.Saved), plan.SizeOf(t.Would.Added)
	growth := int32(0)
	for i := range s.Holds {
		growth += s.Holds[i].Growth
	}
	return []figure{
		{render.Thousands(t.Tenants), "tenants", render.Thousands(t.Components) + " components"},
		{cores(saved.Requests.CPU), "cores", "to be saved" + besides(cores(added.Requests.CPU))},
		{gib(saved.Requests.Memory), "GiB", "to be saved" + besides(gib(added.Requests.Memory))},
		{countOrDash(growth), "blocked", "scale-ups"},
		{render.Thousands(t.Done.Changes), "applied", changeWords(&t.Done)},
		{render.Thousands(t.Regrets), "rollbacks", render.Count(t.OOMKills, "OOM kill")},
	}
}

func besides(added string) string {
	if added == "-" {
		return ""
	}
	return ", " + added + " to be added"
}

// listOf a report. A tenant that was drawn before is not drawn again.
func listOf(title string, of *v1alpha1.ReportTenants, charts map[name][]Chart, drawn map[name]bool) tenantList {
	l := tenantList{Title: title, More: render.More(of.More)}
	for i := range of.Tenants {
		one := &of.Tenants[i]
		key := name{one.Namespace, one.Scaler}
		t := tenantSheet{Name: one.Namespace + "/" + one.Name, Badge: fmt.Sprint("risk ", one.Risk), Risk: grade(one.Risk), Lines: slices.Concat(one.Risks, one.Steps)}
		if worth(plan.SizeOf(one.Saved)) > 0 {
			t.Lines = append(t.Lines, "saves "+amountWords(one.Saved))
		}
		switch known := charts[key]; {
		case len(known) > 0 && drawn[key]:
			t.Seen = known[0].ID
		default:
			t.Charts, drawn[key] = known, true
		}
		l.Tenants = append(l.Tenants, t)
	}
	return l
}

func grade(risk int32) string {
	switch {
	case risk >= 40:
		return "high"
	case risk > 0:
		return "some"
	}
	return "none"
}
