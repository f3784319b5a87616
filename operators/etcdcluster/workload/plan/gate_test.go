package plan

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/gatetest"
)

func TestRolloutFollowsTheGate(t *testing.T) {
	gatetest.Check(t, disruption.Rollout, func(begin gatetest.Begin) bool {
		o := running("v3.6.8")
		o.Cluster.Spec.Managed.Version = "v3.6.14"
		deploy(&o)
		begin(&v1alpha1.TenantCluster{}, o.Cluster)
		return Decide(o, config).Restart.Restart != ""
	}, disruption.Hibernation) // A standalone cluster takes part in a hibernation only once it is stopped.
}

func TestRescueFollowsTheGate(t *testing.T) {
	gatetest.Check(t, disruption.Rescue, func(begin gatetest.Begin) bool {
		o := running("v3.6.14")
		o.Pods[1].Ready, o.Pods[1].Running, o.Pods[1].NeedsResize = false, false, true
		begin(&v1alpha1.TenantCluster{}, o.Cluster)
		return Decide(o, config).Restart.Restart != ""
	})
}
