package report

import (
	"fmt"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/plan"
)

// amountsLegend explains cells that hold two amounts.
const amountsLegend = " (requests / limits)"

// fleetDocument lays out a FleetReport for all human-readable formats.
func fleetDocument(r *v1alpha1.FleetReport) *render.Document {
	s := &r.Status
	d := &render.Document{Title: fleetTitle(&r.Spec), Fields: totals(&s.Total), Notes: s.Unknown}
	for i := range s.Summaries {
		d.Tables = append(d.Tables, appliedTable(&s.Summaries[i]), pendingTable(&s.Summaries[i]))
	}
	d.Tables = append(d.Tables, riskTable(s), savingTable(s), blockedTable(s), latencyTable(s))
	if len(s.Causes) > 0 {
		d.Tables = append(d.Tables, causeTable(s))
	}
	if len(s.NodeGroups) > 0 {
		d.Fields, d.Tables = append(d.Fields, nodeTotals(s.NodeGroups)), append(d.Tables, nodeGroupTable(s.NodeGroups))
		d.Fields, d.Tables = append(d.Fields, nodeCosts(s.NodeGroups)...), append(d.Tables, nodeUsageTables(s.NodeGroups)...)
		d.Fields = append(d.Fields, packingFields(s.NodeGroups)...)
	}
	if n := s.Total.DryRunRescues; n > 0 {
		rescues := render.Count(n, "emergency scale-up") + " would have been applied with mode.up Auto"
		d.Fields = append(d.Fields, render.Field{Name: "Rescues", Value: rescues})
	}
	if u := s.UnusedSavings; u != nil {
		d.Fields = append(d.Fields, render.Field{Name: "Savings", Value: u.Message + "; " + u.Remedy})
	}
	if h := s.Hibernation; h != nil {
		d.Fields, d.Tables = append(d.Fields, hibernationField(h, s.NodeGroups)), append(d.Tables, hibernationTable(h))
	}
	return d
}

func fleetTitle(s *v1alpha1.FleetReportSpec) string {
	scope := "all namespaces"
	if s.Namespace != "" {
		scope = "namespace " + s.Namespace
	}
	return fmt.Sprintf("Fleet report for %s, %s to %s UTC", scope, formatTime(s.From.Time), formatTime(s.To.Time))
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04") }

func totals(t *v1alpha1.ReportLine) []render.Field {
	return []render.Field{
		{Name: "Fleet", Value: fmt.Sprintf("%s with %s, requesting %s",
			render.Count(t.Tenants, "tenant"), render.Count(t.Components, "component"), formatSize(t.Requested))},
		{Name: "Note", Value: "CPU boosts are left out, as are hibernated components without ScalingRecords"},
		{Name: "Applied", Value: changeSummary(&t.Done)},
		{Name: "Pending", Value: changeSummary(&t.Would)},
		{Name: "Blocked", Value: changeSummary(&t.Held)},
		{Name: "Outcomes", Value: fmt.Sprintf("%s, %d escalated, %d degraded, %d failed, %s",
			render.Count(t.Regrets, "rollback"), t.Escalated, t.Degraded, t.Failed, render.Count(t.OOMKills, "OOM kill"))},
	}
}

func changeSummary(c *v1alpha1.ReportChange) string {
	if c.Changes == 0 {
		return "none"
	}
	return fmt.Sprintf("%s: adds %s; saves %s", formatCounts(c), formatSize(c.Added), formatSize(c.Saved))
}

func numeric(name string) render.Column { return render.Column{Name: name, Numeric: true} }

func wideNumeric(name string) render.Column {
	return render.Column{Name: name, Numeric: true, Layout: render.WideOnly}
}

func wrapped(name string) render.Column { return render.Column{Name: name, Layout: render.Wrapped} }

func below(name string) render.Column { return render.Column{Name: name, Layout: render.Below} }

func countOrDash[N render.Integer](n N) string {
	if n == 0 {
		return "-"
	}
	return render.Thousands(n)
}

func requestsAndLimits(requests, limits string) string {
	if requests == "-" && limits == "-" {
		return "-"
	}
	return requests + " / " + limits
}

func coresOf(s v1alpha1.Size) string {
	size := plan.SizeOf(s)
	return requestsAndLimits(cores(size.Requests.CPU), cores(size.Limits.CPU))
}

func gibOf(s v1alpha1.Size) string {
	size := plan.SizeOf(s)
	return requestsAndLimits(gib(size.Requests.Memory), gib(size.Limits.Memory))
}

// groupColumn is the first column of a summary.
func groupColumn(by string) render.Column {
	switch by {
	case "owner", "namespace":
		return wrapped("Namespace")
	case "component":
		return wrapped("Component")
	}
	return wrapped(strings.TrimPrefix(by, byLabel))
}

// withOmitted sets how many groups exceed the list limit. Groups are sorted by the size of their changes, so if the
// table is empty, the omitted groups have no changes either and are not mentioned.
func withOmitted(t render.Table, s *v1alpha1.ReportSummary) render.Table {
	if len(t.Rows) > 0 {
		t.Omitted = int(s.More)
	}
	return t
}

func appliedTable(s *v1alpha1.ReportSummary) render.Table {
	t := render.Table{
		Title: "Applied changes by " + s.By + amountsLegend,
		Empty: "No changes were applied.",
		Columns: []render.Column{
			groupColumn(s.By), wideNumeric("Tenants"), wideNumeric("Components"), wrapped("Changes"),
			wideNumeric("Added cores"), numeric("Added GiB"), wideNumeric("Saved cores"), numeric("Saved GiB"),
			numeric("Rollbacks"), wideNumeric("Failed"), numeric("OOM kills"),
		},
	}
	for i := range s.Lines {
		if l := &s.Lines[i]; l.Done.Changes+l.Regrets+l.Failed+l.OOMKills > 0 { // Regrets counts rollbacks.
			t.Add(l.Name, render.Thousands(l.Tenants), render.Thousands(l.Components), formatCounts(&l.Done),
				coresOf(l.Done.Added), gibOf(l.Done.Added), coresOf(l.Done.Saved), gibOf(l.Done.Saved),
				countOrDash(l.Regrets), countOrDash(l.Failed), countOrDash(l.OOMKills))
		}
	}
	return withOmitted(t, s)
}

func pendingTable(s *v1alpha1.ReportSummary) render.Table {
	t := render.Table{
		Title: "Pending and dry-run changes by " + s.By + amountsLegend,
		Empty: "No changes are pending.",
		Columns: []render.Column{
			groupColumn(s.By), wideNumeric("Tenants"), wideNumeric("Components"), wrapped("Pending"),
			wideNumeric("Adds cores"), wideNumeric("Adds GiB"), numeric("Saves cores"), numeric("Saves GiB"),
			wrapped("Blocked"), wideNumeric("Blocked saves cores"), wideNumeric("Blocked saves GiB"),
		},
	}
	for i := range s.Lines {
		if l := &s.Lines[i]; l.Would.Changes+l.Held.Changes > 0 { // Would is pending, and Held is blocked.
			t.Add(l.Name, render.Thousands(l.Tenants), render.Thousands(l.Components), formatCounts(&l.Would),
				coresOf(l.Would.Added), gibOf(l.Would.Added), coresOf(l.Would.Saved), gibOf(l.Would.Saved),
				formatCounts(&l.Held), coresOf(l.Held.Saved), gibOf(l.Held.Saved))
		}
	}
	return withOmitted(t, s)
}

func riskTable(s *v1alpha1.FleetReportStatus) render.Table {
	t := render.Table{
		Title: "Tenants at highest risk", Empty: "No tenant is known to be at risk.", Omitted: int(s.Riskiest.More),
		Columns: []render.Column{{Name: "Tenant"}, numeric("Risk"), wrapped("Reasons")},
	}
	for i := range s.Riskiest.Tenants {
		tenant := &s.Riskiest.Tenants[i]
		t.Add(tenant.Namespace+"/"+tenant.Name, fmt.Sprint(tenant.Risk), strings.Join(tenant.Risks, "; "))
	}
	return t
}

func savingTable(s *v1alpha1.FleetReportStatus) render.Table {
	t := render.Table{
		Title: "Largest potential savings, including blocked changes" + amountsLegend,
		Empty: "No tenant is known to be oversized.", Omitted: int(s.Saving.More),
		Columns: []render.Column{
			{Name: "Tenant"}, numeric("Saves cores"), numeric("Saves GiB"), numeric("Risk"), below("Changes"),
		},
	}
	for i := range s.Saving.Tenants {
		tenant := &s.Saving.Tenants[i]
		t.Add(tenant.Namespace+"/"+tenant.Name, coresOf(tenant.Saved), gibOf(tenant.Saved), fmt.Sprint(tenant.Risk),
			strings.Join(tenant.Steps, "; "))
	}
	return t
}

func blockedTable(s *v1alpha1.FleetReportStatus) render.Table {
	t := render.Table{
		Title: "Blocked changes by guard", Empty: "No changes are blocked.",
		Columns: []render.Column{
			{Name: "Guard"}, numeric("Blocked now"), numeric("Scale-ups"), numeric("Records"), wrapped("Example"),
		},
	}
	for _, row := range s.Holds { // Growth counts blocked scale-ups, and WrittenDown the records of blocked changes.
		t.Add(row.Guard, countOrDash(row.Now), countOrDash(row.Growth), countOrDash(row.WrittenDown), row.Example)
	}
	return t
}

func latencyTable(s *v1alpha1.FleetReportStatus) render.Table {
	t := render.Table{
		Title: "Scale-up latency, from the signal to the decision and to its effect", Empty: "There were no scale-ups.",
		Columns: []render.Column{
			{Name: "Source"}, numeric("Decisions"), numeric("P50"), numeric("P99"),
			numeric("Effects"), numeric("P50"), numeric("P99"),
		},
	}
	for _, r := range s.Reactions {
		decision, effect := r.ToDecision, r.ToEffect
		t.Add(r.Source, countOrDash(decision.Count), seconds(decision, decision.P50), seconds(decision, decision.P99),
			countOrDash(effect.Count), seconds(effect, effect.P50), seconds(effect, effect.P99))
	}
	return t
}

func causeTable(s *v1alpha1.FleetReportStatus) render.Table {
	t := render.Table{Title: "Root causes", Columns: []render.Column{{Name: "Cause"}, numeric("Components"), wrapped("Remedy")}}
	for _, c := range s.Causes {
		t.Add(c.Type, countOrDash(c.Components), c.Helps)
	}
	return t
}
