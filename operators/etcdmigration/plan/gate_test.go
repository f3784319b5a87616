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
	for name, step := range map[string]struct {
		op       disruption.Operation
		phase    string
		verb     plan.Verb
		cold     bool
		rollback bool
		skipped  []disruption.Operation
	}{
		"start":     {op: disruption.Migration, phase: v1alpha1.MigrationPreflight, verb: plan.Claim},
		"cutover":   {op: disruption.Cutover, phase: v1alpha1.MigrationCopying, verb: plan.SetFence},
		"cold copy": {op: disruption.Cutover, phase: v1alpha1.MigrationPreparing, verb: plan.SetFence, cold: true},
		"rollback": {
			op: disruption.RollbackCutover, phase: v1alpha1.MigrationSoaking, verb: plan.SetFence, rollback: true,
			skipped: []disruption.Operation{disruption.Stopped}, // Clients never move to a cluster that does not serve.
		},
		"cleanup": {op: disruption.Cleanup, phase: v1alpha1.MigrationCleaningUp, verb: plan.CreatePod},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.Check(t, step.op, func(begin gatetest.Begin) bool {
				w := newWorld(t)
				w.asSplit()
				if step.cold {
					kinds["cold"](w)
				}
				w.reach(step.phase)
				w.actions, w.o.Migration.Spec.Rollback = nil, step.rollback
				begin(w.o.Tenant, w.o.Source.Object)
				for range 30 {
					w.step(false)
					w.pass(time.Second)
				}
				return slices.Contains(w.actions, step.verb)
			}, step.skipped...)
		})
	}
}

func TestRolloutOfTheTargetBlocksTheCutover(t *testing.T) {
	w := newWorld(t)
	w.reach(v1alpha1.MigrationCopying)
	w.o.Target.Object.Status.RollingOut = true
	for range 30 {
		w.step(false)
		w.pass(time.Second)
	}
	w.expect("", "waiting for the rollout of EtcdCluster "+w.o.Target.Object.Name)
	if slices.Contains(w.actions, plan.SetFence) {
		t.Error("the clients were paused")
	}
}

func TestStuckRolloutOfTheTargetDoesNotBlockARollback(t *testing.T) {
	w := newWorld(t)
	w.reach(v1alpha1.MigrationSoaking)
	w.o.Target.Object.Status.RollingOut, w.o.Migration.Spec.Rollback = true, true
	w.finish()
	w.expect("RolledBack", "old has the data again")
}

func TestStuckRolloutStallsAMigrationUntilItEnds(t *testing.T) {
	for _, phase := range []string{v1alpha1.MigrationCopying, v1alpha1.MigrationSoaking, v1alpha1.MigrationCleaningUp} {
		t.Run(phase, func(t *testing.T) {
			w := newWorld(t)
			w.asSplit()
			w.reach(phase)
			w.o.Source.Object.Status.RollingOut, w.o.Migration.Spec.Rollback = true, phase == v1alpha1.MigrationSoaking
			for range 100 {
				w.step(false)
				w.pass(10 * time.Second)
			}
			w.expect("", "Stalled/OperationInProgress")
			w.o.Source.Object.Status.RollingOut = false
			w.finish()
			w.expect("", " has the ")
		})
	}
}
