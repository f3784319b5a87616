package plan_test

import (
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/gatetest"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
)

func TestMigrationFollowsTheGate(t *testing.T) {
	for op, step := range map[disruption.Operation]struct {
		phase string
		verb  plan.Verb
	}{
		disruption.Migration: {v1alpha1.MigrationPreflight, plan.Claim},
		disruption.Cutover:   {v1alpha1.MigrationCopying, plan.SetFence},
	} {
		gatetest.Check(t, op, func(begin gatetest.Begin) bool {
			w := newWorld(t)
			w.asSplit()
			w.reach(step.phase)
			begin(w.o.Tenant, w.o.Source.Object)
			for range 30 {
				w.step(false)
				w.pass(time.Second)
			}
			return slices.Contains(w.actions, step.verb)
		})
	}
}
