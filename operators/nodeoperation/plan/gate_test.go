package plan_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/gatetest"
)

func TestDrainFollowsTheGate(t *testing.T) {
	for op, nodes := range map[disruption.Operation][]string{disruption.Drain: {"a1", "b1", "c1"}, disruption.DrainSingle: {"a1"}} {
		gatetest.Check(t, op, func(begin gatetest.Begin) bool {
			w := newWorld(t)
			ec, pods := w.AddEtcd("t", corev1.LabelHostname, nodes...)
			if len(pods) == 1 {
				w.AddBudget("etcd", pods[0], 1, 1)
			}
			tc := &v1alpha1.TenantCluster{ObjectMeta: w.Meta("fleet", "t", nil)}
			w.Tenants = append(w.Tenants, tc)
			begin(tc, ec)
			drain := w.drain("a1")
			w.run(10)
			return len(drain.Status.Moves) > 0
		}, disruption.Drain, disruption.DrainSingle) // This controller withdraws a request that none of its drains has made.
	}
}
