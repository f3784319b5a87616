package report

import (
	_ "embed" // the page
	"fmt"
	"io"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/plan"
)

//go:embed page.html
var pageText string

var page = render.MustParsePage(pageText)

// pageData is the input of the HTML template.
type pageData struct {
	*render.Document
	Figures []figure
	Lists   []tenantList
	Drawn   bool // the page has charts
}

// figure is a headline number.
type figure struct{ Value, Unit, Caption string }

// tenantList is one ranking of tenants on the page, by risk or by potential saving, with their charts.
type tenantList struct {
	Title, More string
	Tenants     []tenantCard
}

type tenantCard struct {
	Name   string
	Badge  string
	Risk   string // high, some or none
	Lines  []string
	Charts []Chart
	Seen   string // the ID of its first chart, if an earlier list has it
}

// HTML writes a self-contained page, without scripts or external resources.
func HTML(out io.Writer, r *v1alpha1.FleetReport, charts []Chart) error {
	data := pageData{Document: fleetDocument(r), Figures: figuresOf(&r.Status), Drawn: len(charts) > 0}
	byScaler := map[objectKey][]Chart{}
	for i, c := range charts {
		c.ID = fmt.Sprintf("chart-%d", i)
		key := objectKey{c.Namespace, c.Scaler}
		byScaler[key] = append(byScaler[key], c)
	}
	drawn := map[objectKey]bool{}
	data.Lists = []tenantList{
		listOf("Tenants at highest risk", &r.Status.Riskiest, byScaler, drawn),
		listOf("Largest potential savings", &r.Status.Saving, byScaler, drawn),
	}
	return page.Execute(out, data)
}

func figuresOf(s *v1alpha1.FleetReportStatus) []figure {
	t := &s.Total
	saved, added := plan.SizeOf(t.Would.Saved), plan.SizeOf(t.Would.Added) // Would sums the pending changes.
	blockedScaleUps := int32(0)
	for i := range s.Holds {
		blockedScaleUps += s.Holds[i].Growth
	}
	return []figure{
		{render.Thousands(t.Tenants), "tenants", render.Thousands(t.Components) + " components"},
		{cores(saved.Requests.CPU), "cores", "to be saved" + addedSuffix(cores(added.Requests.CPU))},
		{gib(saved.Requests.Memory), "GiB", "to be saved" + addedSuffix(gib(added.Requests.Memory))},
		{countOrDash(blockedScaleUps), "blocked", "scale-ups"},
		{render.Thousands(t.Done.Changes), "applied", formatCounts(&t.Done)},
		{render.Thousands(t.Regrets), "rollbacks", render.Count(t.OOMKills, "OOM kill")},
	}
}

func addedSuffix(added string) string {
	if added == "-" {
		return ""
	}
	return ", " + added + " to be added"
}

// listOf builds a list of tenants. It links to the charts of those that were already drawn.
func listOf(title string, list *v1alpha1.ReportTenants, charts map[objectKey][]Chart, drawn map[objectKey]bool) tenantList {
	l := tenantList{Title: title, More: render.More(list.More)}
	for i := range list.Tenants {
		entry := &list.Tenants[i]
		key := objectKey{entry.Namespace, entry.Scaler}
		t := tenantCard{
			Name: entry.Namespace + "/" + entry.Name, Lines: slices.Concat(entry.Risks, entry.Steps),
			Badge: fmt.Sprint("risk ", entry.Risk), Risk: riskLevel(entry.Risk),
		}
		if coreEquivalent(plan.SizeOf(entry.Saved)) > 0 {
			t.Lines = append(t.Lines, "saves "+formatSize(entry.Saved))
		}
		switch own := charts[key]; {
		case len(own) > 0 && drawn[key]:
			t.Seen = own[0].ID
		default:
			t.Charts, drawn[key] = own, true
		}
		l.Tenants = append(l.Tenants, t)
	}
	return l
}

func riskLevel(risk int32) string {
	switch {
	case risk >= 40:
		return "high"
	case risk > 0:
		return "some"
	}
	return "none"
}
