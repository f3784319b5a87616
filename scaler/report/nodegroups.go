package report

import (
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// NodeGroupLine summarizes a NodeGroup for a FleetReport.
func NodeGroupLine(g *v1alpha1.NodeGroup) v1alpha1.ReportNodeGroup {
	s, template := &g.Status, &g.Spec.Template
	line := v1alpha1.ReportNodeGroup{Name: g.Name, Nodes: s.Nodes, Needed: s.Needed, Removable: s.Removable, State: "Unknown"}
	price := int64(g.Spec.MonthlyNodePrice)
	line.NodeUsage, line.MonthlyCost, line.MonthlySaving = s.NodeUsage, price*int64(s.Nodes), price*int64(s.Removable)
	line.NodeSize = v1alpha1.Quantities{CPU: new(template.CPU), Memory: new(template.Memory)}
	line.Packed = g.Spec.Packing != nil && g.Spec.Packing.Mode == v1alpha1.ModeAuto || s.Packing != nil && s.Packing.Mode == v1alpha1.ModeAuto
	if p := s.Packing; p != nil && p.EstimatedNodes > 0 {
		line.PackingFrees = max(0, s.Nodes-p.EstimatedNodes)
		line.PackingMonthlySaving = price * int64(line.PackingFrees)
	}
	if ready := apimeta.FindStatusCondition(s.Conditions, v1alpha1.ReadyCondition); ready != nil {
		line.State = ready.Reason + ": " + ready.Message
	}
	if n := int64(s.Removable); n > 0 {
		line.Freed = quantities(model.Amounts{CPU: n * template.CPU.MilliValue(), Memory: n * template.Memory.Value()})
	}
	return line
}

func nodeTotals(groups []v1alpha1.ReportNodeGroup) render.Field {
	var nodes, needed, removable int32
	for i := range groups {
		nodes, needed, removable = nodes+groups[i].Nodes, needed+groups[i].Needed, removable+groups[i].Removable
	}
	return render.Field{Name: "Nodes", Value: fmt.Sprintf("%s in %s, %s more needed, %s removable",
		render.Thousands(nodes), render.Count(len(groups), "group"), render.Thousands(needed), render.Thousands(removable))}
}

func nodeGroupTable(groups []v1alpha1.ReportNodeGroup) render.Table {
	t := render.Table{Title: "Nodes needed and removable", Columns: []render.Column{
		{Name: "Group"}, numeric("Nodes"), numeric("Needed"), numeric("Removable"), numeric("Frees cores"), numeric("Frees GiB"),
		below("State"),
	}}
	for i := range groups {
		g := &groups[i]
		amounts := plan.SizeOf(v1alpha1.Size{Requests: g.Freed}).Requests
		t.Add(g.Name, render.Thousands(g.Nodes), countOrDash(g.Needed), countOrDash(g.Removable),
			cores(amounts.CPU), gib(amounts.Memory), g.State)
	}
	return t
}

// nodeCosts returns the field with the monthly cost of the nodes, or nil if no NodeGroup has a price.
func nodeCosts(groups []v1alpha1.ReportNodeGroup) []render.Field {
	var cost, saving int64
	unpriced := 0
	for i := range groups {
		g := &groups[i]
		cost, saving = cost+g.MonthlyCost, saving+g.MonthlySaving
		if g.MonthlyCost == 0 && g.Nodes > 0 {
			unpriced++
		}
	}
	if cost == 0 {
		return nil
	}
	value := fmt.Sprintf("%s a month, of which %s for removable nodes", render.Thousands(cost), render.Thousands(saving))
	if unpriced > 0 {
		value += ", without " + render.Count(unpriced, "group") + " with no price"
	}
	return []render.Field{{Name: "Node cost", Value: value}}
}

// packingFields returns the field with the nodes that denser packing would free, or nil if it would free none.
func packingFields(groups []v1alpha1.ReportNodeGroup) []render.Field {
	var nodes, saving int64
	for i := range groups {
		nodes, saving = nodes+int64(groups[i].PackingFrees), saving+groups[i].PackingMonthlySaving
	}
	if nodes == 0 {
		return nil
	}
	value := "would free about " + render.Count(nodes, "node")
	if saving > 0 {
		value += " and " + render.Thousands(saving) + " a month"
	}
	return []render.Field{{Name: "Packing", Value: value}}
}

// nodeUsageTables returns the table of the resources that limit each NodeGroup, or nil if none has measured usage.
func nodeUsageTables(groups []v1alpha1.ReportNodeGroup) []render.Table {
	t := render.Table{Title: "What limits the nodes", Columns: []render.Column{
		{Name: "Group"}, {Name: "Limit"}, numeric("CPU"), numeric("Memory"), numeric("Pods"), numeric("Volumes"),
		numeric("Cost a month"), numeric("Removable cost"), below("Remedy"),
	}}
	percent := func(n int32) string { return fmt.Sprintf("%d%%", n) }
	for i := range groups {
		if g, u := &groups[i], groups[i].NodeUsage; u != nil {
			t.Add(g.Name, string(u.LimitedBy), percent(u.CPUPercent), percent(u.MemoryPercent), percent(u.PodsPercent),
				percent(u.VolumesPercent), countOrDash(g.MonthlyCost), countOrDash(g.MonthlySaving), u.Remedy)
		}
	}
	if len(t.Rows) == 0 {
		return nil
	}
	return []render.Table{t}
}
