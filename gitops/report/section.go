package report

import (
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
)

var timingNames = [...]string{atMerge: "At the merge", inReplay: "Replayed week"}

// headings has the words for each kind of effect: in the summary, and above its table.
var headings = [kinds]struct{ count, title, description string }{
	Deleted:     {"deleted", "Deleted tenants", "Their control planes are deleted."},
	Disrupted:   {"disrupted", "Disrupted", "Clients are interrupted, or data is put at risk."},
	Restarted:   {"restarted", "Restarted", "Pods are replaced one at a time, and clients reconnect."},
	Starved:     {"under-provisioned", "Under-provisioned", "The change causes more OOM kills, rollbacks or CPU shortage."},
	NotAssessed: {"not assessed", "Not assessed", "The change touches these, but their effect is unknown."},
	Held:        {"blocked", "Blocked", "The cluster-scaler wants a different size, but a guard blocks the change."},
	Abandoned:   {"no longer autoscaled", "No longer autoscaled", "Their sizes stay fixed, even after an OOM kill."},
	Grown:       {"scaled up", "Scaled up", ""},
	Shrunk:      {"scaled down", "Scaled down", ""},
	Created:     {"created", "New tenants", "Shown at their initial size."},
	Changed:     {"changed without disruption", "Other changes", ""},
	Unaffected:  {"unaffected", "Unaffected", "Their settings change, but their sizes and restarts do not."},
}

// replayNote starts the description of each table whose effects come from replaying recorded usage.
const replayNote = "Totals over the recorded usage, compared with the old revision. "

func objectName(e *Effect) string { return strings.TrimPrefix(e.Namespace+"/", "/") + e.Name }

// columns are shared by all tables. A table omits those that are empty in all of its rows.
var columns = [...]struct {
	render.Column
	cell func(*Effect) string
}{
	{render.Column{Name: "Tenant"}, objectName},
	{render.Column{Name: "Component"}, func(e *Effect) string { return e.Component }},
	{render.Column{Name: "Pods", Numeric: true}, func(e *Effect) string {
		return unlessZero(int64(e.Pods), render.Thousands(e.Pods))
	}},
	{render.Column{Name: "Before", Layout: render.Below}, func(e *Effect) string { return e.Old }},
	{render.Column{Name: "After", Layout: render.Below}, func(e *Effect) string { return e.New }},
	{render.Column{Name: "Cores", Numeric: true}, func(e *Effect) string {
		return unlessZero(e.Adds.MilliCPU, signed(e.Adds.MilliCPU, 1000))
	}},
	{render.Column{Name: "GiB", Numeric: true}, func(e *Effect) string {
		return unlessZero(e.Adds.Bytes, signed(e.Adds.Bytes, 1<<30))
	}},
	{render.Column{Name: "Reason", Layout: render.Below}, func(e *Effect) string { return e.Says }},
}

func unlessZero(n int64, text string) string {
	if n == 0 {
		return ""
	}
	return text
}

// tables returns one table for each kind of effect that occurs.
func (r *Report) tables() (tables []render.Table) {
	regions, ambiguous := map[string]string{}, false
	for _, e := range r.Effects {
		region, seen := regions[e.Namespace]
		regions[e.Namespace], ambiguous = e.Region, ambiguous || seen && region != e.Region
	}
	for when := range timingNames {
		for _, kind := range byRisk {
			effects := r.effectsOf(timing(when), kind)
			for i := 0; ambiguous && kind != NotAssessed && i < len(effects); i++ { // Several regions use the same namespace.
				effects[i].Name += " (" + effects[i].Region + ")"
			}
			if len(effects) > 0 {
				tables = append(tables, effectTable(timing(when), kind, effects))
			}
		}
	}
	return append(tables, r.nodeGroupTables()...)
}

func effectTable(when timing, kind Kind, effects []Effect) render.Table {
	t := render.Table{
		Title:       timingNames[when] + " / " + headings[kind].title + ": " + render.Thousands(len(effects)),
		Description: headings[kind].description,
		Rows:        make([][]string, len(effects)),
	}
	if when == inReplay {
		t.Description = strings.TrimSpace(replayNote + t.Description)
	}
	for _, c := range columns {
		if !slices.ContainsFunc(effects, func(e Effect) bool { return c.cell(&e) != "" }) {
			continue
		}
		t.Columns = append(t.Columns, c.Column)
		for i := range effects {
			t.Rows[i] = append(t.Rows[i], truncate(c.cell(&effects[i])))
		}
	}
	if kind == Disrupted || kind == Changed || kind == NotAssessed {
		t.Columns[0].Name = "Object"
	}
	return t
}
