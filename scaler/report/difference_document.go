package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
)

// document lays out a simulation for all human-readable formats.
func (d *Difference) document() *render.Document {
	doc := &render.Document{
		Title: fmt.Sprintf("Simulation on recorded usage, %s to %s UTC", formatTime(d.From), formatTime(d.To)),
		Fields: []render.Field{
			{Name: "Replayed", Value: render.Count(d.Components, "component") + " of " + render.Count(d.Scalers, "ClusterScaler")},
			{Name: "New policy", Value: fmt.Sprintf("applies to %s and changes the outcome for %s",
				render.Count(d.Ruled, "component"), render.Thousands(d.Differing))},
			{Name: "Requests", Value: fmt.Sprintf("%s cores and %s GiB on average",
				signed(d.mean(d.New.CoreHours-d.Old.CoreHours)), signed(d.mean(d.New.GiBHours-d.Old.GiBHours)))},
		},
		Tables: []render.Table{d.totalsTable(), d.blockedTable(), d.componentTable()},
		Notes:  slices.Concat(d.Unplayed, d.Unknown), // settings that are not simulated, and missing data
	}
	for _, problem := range d.Wrong {
		doc.Alerts = append(doc.Alerts, render.Field{Name: "Policy problem", Value: problem})
	}
	return doc
}

// mean converts resource-hours to the average amount over the simulated period.
func (d *Difference) mean(hours float64) float64 {
	if length := d.To.Sub(d.From).Hours(); length > 0 {
		return hours / length
	}
	return 0
}

func signed(x float64) string  { return fmt.Sprintf("%+.2f", x+0) } // Adding zero avoids "-0.00".
func decimal(x float64) string { return fmt.Sprintf("%.1f", x+0) }
func integer(x float64) string { return render.Thousands(int64(x)) }

func (d *Difference) totalsTable() render.Table {
	t := render.Table{
		Title:   "Totals",
		Columns: []render.Column{{Name: "Metric"}, numeric("Old"), numeric("New"), numeric("Difference")},
	}
	for _, metric := range [...]struct {
		name   string
		value  func(*Totals) float64
		format func(float64) string
	}{
		{"core-hours requested", func(s *Totals) float64 { return s.CoreHours }, decimal},
		{"GiB-hours requested", func(s *Totals) float64 { return s.GiBHours }, decimal},
		{"OOM kills", func(s *Totals) float64 { return float64(s.Kills) }, integer},
		{"minutes down after OOM kills", func(s *Totals) float64 { return float64(s.ShortMemorySeconds) / 60 }, decimal},
		{"hours above the CPU request", func(s *Totals) float64 { return float64(s.ShortCPUSeconds) / 3600 }, decimal},
		{"scale-ups", func(s *Totals) float64 { return float64(s.Up) }, integer},
		{"scale-downs", func(s *Totals) float64 { return float64(s.Down) }, integer},
		{"rollbacks", func(s *Totals) float64 { return float64(s.Regrets) }, integer},
		{"restarts", func(s *Totals) float64 { return float64(s.Restarts) }, integer},
		{"dry-run decisions", func(s *Totals) float64 { return float64(s.DryRuns) }, integer},
	} {
		before, after := metric.value(&d.Old), metric.value(&d.New)
		difference := metric.format(after - before)
		if after > before {
			difference = "+" + difference
		}
		t.Add(metric.name, metric.format(before), metric.format(after), difference)
	}
	return t
}

func (d *Difference) blockedTable() render.Table {
	t := render.Table{
		Title: "Blocked changes by guard", Empty: "No changes were blocked.",
		Columns: []render.Column{
			{Name: "Guard"}, numeric("Old count"), numeric("Old duration"), numeric("New count"), numeric("New duration"),
		},
	}
	guards := map[string]Hold{}
	maps.Copy(guards, d.Old.Holds)
	maps.Copy(guards, d.New.Holds)
	for _, guard := range slices.Sorted(maps.Keys(guards)) {
		before, after := d.Old.Holds[guard], d.New.Holds[guard]
		t.Add(guard, countOrDash(before.Times), formatSeconds(before.Seconds), countOrDash(after.Times), formatSeconds(after.Seconds))
	}
	return t
}

func formatSeconds(seconds int64) string {
	switch {
	case seconds == 0:
		return "-"
	case seconds < 3600:
		return fmt.Sprintf("%.1fm", float64(seconds)/60)
	}
	return fmt.Sprintf("%.1fh", float64(seconds)/3600)
}

func (d *Difference) componentTable() render.Table {
	t := render.Table{
		Title: "Largest differences, highest risk first", Omitted: d.More,
		Empty: "Both policies have the same outcome for every component.",
		Columns: []render.Column{
			{Name: "Component"}, numeric("Core-hours"), numeric("GiB-hours"), wrapped("Regressions"), below("Old"), below("New"),
		},
	}
	if len(d.Unplayed) > 0 {
		t.Empty = "Both policies have the same simulated outcome; see the caveats for what was not simulated."
	}
	for i := range d.Riskiest {
		c := &d.Riskiest[i]
		t.Add(c.Namespace+"/"+c.Scaler+" "+c.Component,
			signed(c.New.CoreHours-c.Old.CoreHours), signed(c.New.GiBHours-c.Old.GiBHours),
			render.OrDash(strings.Join(c.Risks, ", ")), c.Old.Says, c.New.Says)
	}
	return t
}
