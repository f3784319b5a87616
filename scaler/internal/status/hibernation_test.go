package status

import (
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

func TestHibernationKeepsHistoryAndEndsPendingChanges(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{}
	cs.Status.Probe = &v1alpha1.ProbeStatus{State: v1alpha1.ProbeFailing}
	cs.Status.Components = []v1alpha1.ScaledComponent{{
		Name: "etcd-events", Replicas: 3, Held: &v1alpha1.HeldChange{Guard: "bounds"}, Causes: []v1alpha1.Cause{{}},
		Waits: "the component has no pods", UsageUnknown: "no samples",
	}}
	tenant := &v1alpha1.TenantCluster{Name: "demo"}
	s := Build(&Input{Scaler: cs, Now: time.Now(), Target: &target.Target{
		Tenant: tenant, Hibernated: true, Layers: policy.For(plan.Defaults(), cs, nil),
	}})
	ready := apimeta.FindStatusCondition(s.Conditions, v1alpha1.ReadyCondition)
	if ready.Status != metav1.ConditionTrue || ready.Reason != v1alpha1.HibernatedReason || s.Probe != nil {
		t.Errorf("Ready is %+v, the probe %+v", ready, s.Probe)
	}
	if c := s.Components[0]; c.Replicas != 3 || c.Held != nil || c.Causes != nil || c.Waits != "" || c.UsageUnknown != "" {
		t.Errorf("the component is %+v", c)
	}
}
