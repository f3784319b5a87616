package report

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

func TestReportListsTenantsThatCouldHibernate(t *testing.T) {
	now := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	b, err := New(Options{From: now, To: now, Top: 5})
	if err != nil {
		t.Fatal(err)
	}
	for name, edit := range map[string]func(*v1alpha1.TenantCluster, *v1alpha1.ClusterScaler){
		"empty":      func(*v1alpha1.TenantCluster, *v1alpha1.ClusterScaler) {},
		"used":       func(_ *v1alpha1.TenantCluster, cs *v1alpha1.ClusterScaler) { cs.Status.Scale.Nodes = 1 },
		"unmeasured": func(_ *v1alpha1.TenantCluster, cs *v1alpha1.ClusterScaler) { cs.Status.Scale = nil },
		"new":        func(tc *v1alpha1.TenantCluster, _ *v1alpha1.ClusterScaler) { tc.CreationTimestamp.Time = now },
		"asleep": func(tc *v1alpha1.TenantCluster, _ *v1alpha1.ClusterScaler) {
			tc.Status.Hibernation = &v1alpha1.HibernationStatus{Phase: v1alpha1.PhaseHibernated}
		},
	} {
		meta := metav1.ObjectMeta{Namespace: "fleet", Name: name}
		tc, cs := &v1alpha1.TenantCluster{ObjectMeta: meta}, &v1alpha1.ClusterScaler{ObjectMeta: meta}
		cs.Status.Scale, cs.Status.Components = &v1alpha1.ClusterScale{}, []v1alpha1.ScaledComponent{
			{Name: "etcd", Replicas: 3, Size: v1alpha1.Size{Requests: quantities(model.Amounts{CPU: 1000, Memory: 1 << 30})}},
		}
		edit(tc, cs)
		b.Tenant(tc)
		b.Scaler(cs, name)
	}
	var group v1alpha1.NodeGroup
	size := quantities(model.Amounts{CPU: 6000, Memory: 30 << 30})
	group.Name, group.Spec.MonthlyNodePrice, group.Spec.Template.CPU, group.Spec.Template.Memory = "general", 400, *size.CPU, *size.Memory
	group.Status = v1alpha1.NodeGroupStatus{Nodes: 10, Packing: &v1alpha1.NodeGroupPackingStatus{EstimatedNodes: 7}}
	r := b.Report()
	r.Status.NodeGroups = []v1alpha1.ReportNodeGroup{NodeGroupLine(&group)}

	d := fleetDocument(r)
	fields, rows := d.Fields[len(d.Fields)-2:], d.Tables[len(d.Tables)-1].Rows
	if fields[0].Value != "would free about 3 nodes and 1,200 a month" || len(rows) != 1 || rows[0][0] != "fleet/empty" ||
		fields[1].Value != "1 tenant without nodes could free 3 pods, 3.00 cores and 3.00 GiB, or 0.5 nodes of general and 200 a month" {
		t.Errorf("got %q and %q", fields, rows)
	}
}

func TestHibernatedTenantsHaveTheirOwnLine(t *testing.T) {
	now := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	b, err := New(Options{From: now, To: now, Top: 5, By: []string{"component"}})
	if err != nil {
		t.Fatal(err)
	}
	cs := &v1alpha1.ClusterScaler{}
	cs.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ReadyCondition, Reason: v1alpha1.HibernatedReason}}
	b.Scaler(cs, "asleep")
	if lines := b.lines[0]; len(lines) != 1 || lines["(hibernated)"] == nil {
		t.Errorf("got the lines %v", lines)
	}
}
