package policy_test

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

func TestDedicatedEtcdUsesTheEntryOfEtcd(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{}
	cs.Spec.Components = []v1alpha1.NamedComponentPolicy{
		{Name: "etcd", Mode: &v1alpha1.ComponentMode{Up: "Off"}},
		{Name: "etcd-pods", Mode: &v1alpha1.ComponentMode{Up: "DryRun"}},
	}
	layers := policy.For(plan.Defaults(), cs, nil)
	if events, pods := layers.Of("etcd-events").Up, layers.Of("etcd-pods").Up; events != model.Off || pods != model.DryRun {
		t.Errorf("mode.up is %s for etcd-events, and %s for etcd-pods", events, pods)
	}
	cs.Spec.Workloads = []v1alpha1.WorkloadRef{{Name: "etcd-events"}}
	if policy.For(plan.Defaults(), cs, nil).Of("etcd-events").Up == model.Off {
		t.Error("a plain workload uses the entry of another one")
	}
}
