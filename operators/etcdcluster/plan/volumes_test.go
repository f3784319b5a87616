package plan_test

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

func TestStatusHasTheSmallestVolume(t *testing.T) {
	const small, large = 1 << 30, 8 << 30
	for name, c := range map[string]struct {
		second  plan.Claim
		role    string
		desired int32
		want    int64
	}{
		"expansion refused":           {plan.Claim{RequestedBytes: small, CapacityBytes: small}, "Follower", 3, small},
		"expansion unfinished":        {plan.Claim{RequestedBytes: large, CapacityBytes: small, Resizing: true}, "Follower", 3, small},
		"driver that does not resize": {plan.Claim{RequestedBytes: large, CapacityBytes: small}, "Follower", 3, large},
		"unbound":                     {plan.Claim{RequestedBytes: small}, "Follower", 3, large},
		"deleted":                     {plan.Claim{RequestedBytes: small, CapacityBytes: small, Terminating: true}, "Follower", 3, large},
		"learner":                     {plan.Claim{RequestedBytes: small, CapacityBytes: small}, "Learner", 3, large},
		"left by a scale-down":        {plan.Claim{RequestedBytes: small, CapacityBytes: small}, "Follower", 1, large},
	} {
		ec := &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{}}}
		ec.Status.Members = []v1alpha1.EtcdMember{{Name: names.PodName(0), ID: "1"}, {Name: names.PodName(1), ID: "2", Role: c.role}}
		p := plan.Decide(plan.Observed{Cluster: ec, Names: names, Desired: c.desired, VolumeBytes: large, Workload: plan.Workload{
			Exists: true, Slots: []plan.Slot{
				{PeerURL: names.PeerURL(0), Claim: &plan.Claim{RequestedBytes: large, CapacityBytes: large}},
				{PeerURL: names.PeerURL(1), Claim: &c.second},
			},
		}})
		if got := p.Status.VolumeSize.Value(); got != c.want {
			t.Errorf("%s: got %d bytes, want %d", name, got, c.want)
		}
	}
}
