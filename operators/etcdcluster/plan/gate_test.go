package plan_test

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/gatetest"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

func TestMemberChangesFollowTheGate(t *testing.T) {
	decide := func(w *world, begin gatetest.Begin) plan.Plan {
		o := w.observe()
		o.Tenant = &v1alpha1.TenantCluster{}
		begin(o.Tenant, o.Cluster)
		return plan.Decide(o)
	}
	for op, request := range map[disruption.Operation]func(*world){
		disruption.Membership:      func(w *world) { w.desired = 5 },
		disruption.Defragmentation: func(w *world) { settings["size"](w, 500) },
		disruption.SpaceRecovery:   func(w *world) { settings["size"](w, 2048); w.raise(plan.NoSpaceAlarm, 0) },
	} {
		gatetest.Check(t, op, func(begin gatetest.Begin) bool {
			w := newWorld(3)
			w.run(5 * time.Second)
			request(w)
			return len(decide(w, begin).Actions) > 0
		})
	}
	for op, grow := range map[disruption.Operation]bool{disruption.Eviction: false, disruption.EvictionSingle: true} {
		gatetest.Check(t, op, func(begin gatetest.Begin) bool {
			return decide(requestMove(3, drainapi.Move{Grow: grow}), begin).Status.Disruption == v1alpha1.ReplacingMemberReason
		}, disruption.Drain, disruption.DrainSingle) // A cluster has one request at a time.
	}
}
