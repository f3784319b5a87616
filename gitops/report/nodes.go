package report

import (
	"fmt"

	"github.com/metapilot/metapilot/internal/format/render"
)

// NodeGroup is what a change does to the number of nodes in a NodeGroup.
type NodeGroup struct {
	// Snapshot is the file that describes the group.
	Snapshot string `json:"snapshot"`
	Name     string `json:"name"`
	// Nodes is the current count. Before and After are the nodes that well-packed pods need in each revision.
	Nodes  int64 `json:"nodes"`
	Before int64 `json:"neededBefore"`
	After  int64 `json:"neededAfter"`
	// MonthlyCostChange is the price of the difference.
	MonthlyCostChange int64 `json:"monthlyCostChange"`
	// LimitedBy is the limit that decides After.
	LimitedBy string `json:"limitedBy"`
	Remedy    string `json:"remedy,omitempty"`
}

// nodeGroupFields returns no field unless a snapshot describes a NodeGroup.
func (r *Report) nodeGroupFields() []render.Field {
	groups := r.NodeGroups
	if len(groups) == 0 {
		return nil
	}
	var nodes, cost int64
	for i := range groups {
		nodes, cost = nodes+groups[i].After-groups[i].Before, cost+groups[i].MonthlyCostChange
	}
	value := fmt.Sprintf("%+d nodes in %s", nodes, render.Count(len(groups), "group"))
	if cost != 0 {
		value += ", " + signedMoney(cost) + " a month"
	}
	return []render.Field{{Name: "Node groups", Value: value}}
}

func signedMoney(amount int64) string {
	switch {
	case amount == 0:
		return "-"
	case amount > 0:
		return "+" + render.Thousands(amount)
	}
	return "-" + render.Thousands(-amount)
}

func (r *Report) nodeGroupTables() []render.Table {
	t := render.Table{Title: "Nodes that the pods need", Columns: []render.Column{
		{Name: "Snapshot"}, {Name: "Group"}, {Name: "Nodes", Numeric: true}, {Name: "Before", Numeric: true}, {Name: "After", Numeric: true},
		{Name: "Cost a month", Numeric: true}, {Name: "Limit"}, {Name: "Remedy", Layout: render.Below},
	}}
	for _, g := range r.NodeGroups {
		t.Add(g.Snapshot, g.Name, render.Thousands(g.Nodes), render.Thousands(g.Before), render.Thousands(g.After),
			signedMoney(g.MonthlyCostChange), g.LimitedBy, g.Remedy)
	}
	if len(t.Rows) == 0 {
		return nil
	}
	return []render.Table{t}
}
