package report

import (
	"slices"

	"github.com/metapilot/metapilot/internal/render"
)

// headings has the title and description of the table for each kind of effect.
var headings = [kinds]struct{ title, description string }{
	Deleted:   {"Deleted tenants", "Their control planes and data are deleted."},
	Restarted: {"Restarted", "Pods are replaced one at a time, and clients reconnect."},
	Starved:   {"Under-provisioned", "On recorded usage, the change causes more OOM kills, rollbacks or CPU shortage."},
	Held:      {"Blocked", "The cluster-scaler wants a different size, but a guard blocks the change."},
	Abandoned: {"No longer autoscaled", "Their sizes stay fixed, even after an OOM kill."},
	Grown:     {"Scaled up", ""},
	Shrunk:    {"Scaled down", ""},
	Created:   {"New tenants", "Shown at their initial size."},
}

// columns are shared by all tables. A table omits those that are empty in all of its rows.
var columns = [...]struct {
	render.Column
	cell func(*Effect) string
}{
	{render.Column{Name: "Tenant"}, func(e *Effect) string { return e.Namespace + "/" + e.Name }},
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
	for kind := range kinds {
		if effects := r.of(kind); len(effects) > 0 {
			for i := 0; ambiguous && i < len(effects); i++ { // Several regions use the same namespace.
				effects[i].Name += " (" + effects[i].Region + ")"
			}
			tables = append(tables, effectTable(kind, effects))
		}
	}
	return tables
}

func effectTable(kind Kind, effects []Effect) render.Table {
	t := render.Table{
		Title:       headings[kind].title + ": " + render.Thousands(len(effects)),
		Description: headings[kind].description,
		Rows:        make([][]string, len(effects)),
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
	return t
}
