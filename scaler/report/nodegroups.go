package report

import (
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/plan"
)

// NodeGroupLine summarizes a NodeGroup for a FleetReport.
func NodeGroupLine(g *v1alpha1.NodeGroup) v1alpha1.ReportNodeGroup {
	s, template := &g.Status, &g.Spec.Template
	line := v1alpha1.ReportNodeGroup{Name: g.Name, Nodes: s.Nodes, Needed: s.Needed, Removable: s.Removable, State: "Unknown"}
	if ready := apimeta.FindStatusCondition(s.Conditions, v1alpha1.ReadyCondition); ready != nil {
		line.State = ready.Reason + ": " + ready.Message
	}
	if n := int64(s.Removable); n > 0 {
		line.Freed = v1alpha1.Quantities{
			CPU:    resource.NewMilliQuantity(n*template.CPU.MilliValue(), resource.DecimalSI),
			Memory: resource.NewQuantity(n*template.Memory.Value(), resource.BinarySI),
		}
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
