package report

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestReportShowsNodesNeededAndRemovable(t *testing.T) {
	var spare, full v1alpha1.NodeGroup
	spare.Name, spare.Status = "spare", v1alpha1.NodeGroupStatus{Nodes: 10, Removable: 2}
	spare.Spec.Template = v1alpha1.NodeGroupTemplate{CPU: resource.MustParse("15500m"), Memory: resource.MustParse("60Gi")}
	full.Name, full.Status = "full", v1alpha1.NodeGroupStatus{Nodes: 3, Needed: 1}
	var r v1alpha1.FleetReport
	r.Status.NodeGroups = []v1alpha1.ReportNodeGroup{NodeGroupLine(&spare), NodeGroupLine(&full)}

	d := fleetDocument(&r)
	if got, want := d.Fields[len(d.Fields)-1].Value, "13 in 2 groups, 1 more needed, 2 removable"; got != want {
		t.Errorf("the total is %q, want %q", got, want)
	}
	want := [][]string{{"spare", "10", "-", "2", "31.00", "120.00", "Unknown"}, {"full", "3", "1", "-", "-", "-", "Unknown"}}
	if got := d.Tables[len(d.Tables)-1].Rows; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the rows are %q, want %q", got, want)
	}
}

func TestReportShowsCostsAndLimits(t *testing.T) {
	var priced, unpriced v1alpha1.NodeGroup
	priced.Name, priced.Spec.MonthlyNodePrice = "priced", 450
	priced.Status = v1alpha1.NodeGroupStatus{Nodes: 10, Removable: 2, NodeUsage: &v1alpha1.NodeUsage{
		CPUPercent: 35, MemoryPercent: 25, PodsPercent: 98, LimitedBy: v1alpha1.NodeLimitPods, Remedy: "raise maxPods",
	}}
	unpriced.Status.Nodes = 3
	var r v1alpha1.FleetReport
	r.Status.NodeGroups = []v1alpha1.ReportNodeGroup{NodeGroupLine(&priced), NodeGroupLine(&unpriced)}

	d := fleetDocument(&r)
	if got, want := d.Fields[len(d.Fields)-1].Value, "4,500 a month, of which 900 for removable nodes, without 1 group with no price"; got != want {
		t.Errorf("the cost is %q, want %q", got, want)
	}
	want := [][]string{{"priced", "Pods", "35%", "25%", "98%", "0%", "4,500", "900", "raise maxPods"}}
	if got := d.Tables[len(d.Tables)-1].Rows; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the rows are %q, want %q", got, want)
	}
}
