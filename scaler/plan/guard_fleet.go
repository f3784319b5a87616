package plan

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

const fleetBudgetGuard = "fleet-budget"

// guardFleetBudget rate-limits non-urgent changes across the fleet and within each group: changes that replace pods,
// routine request increases, and replicas that only replicas.min requires.
func guardFleetBudget(d *draft) model.Verdict {
	replicaWaitReason, requestWaitReason := d.obs.Owed, d.obs.RequestsWait // empty if the budget allows the change
	if !d.urgent && d.decision == model.Up && d.onlyForMinReplicas() && replicaWaitReason != "" {
		return block(replicaWaitReason)
	}
	if d.isRoutineRequestIncrease() && requestWaitReason != "" {
		return block(requestWaitReason)
	}
	if d.urgent || !d.replacesPods() {
		return passed
	}
	return checkDisruptionBudget(d)
}

// checkDisruptionBudget blocks the draft if the fleet or its group has had too many pod replacements ("moves").
func checkDisruptionBudget(d *draft) model.Verdict {
	budget := fleet.Budget{Count: d.policy.FleetMoves, Within: d.policy.FleetWithin}
	if until, exhausted := budget.Spent(d.obs.Moves, d.obs.Now); exhausted {
		return budgetExhausted("the fleet", "spec.fleet.moves", budget, until)
	}
	budget = fleet.Budget{Count: d.policy.GroupMoves, Within: d.policy.GroupWithin}
	if until, exhausted := budget.Spent(d.obs.GroupMoves, d.obs.Now); exhausted && budget.Within > 0 {
		return budgetExhausted("group "+d.obs.Group, "moves in spec.fleet.perGroup or spec.fleet.groups", budget, until)
	}
	return passed
}

func (d *draft) onlyForMinReplicas() bool { return d.belowMinReplicas() && d.source == "" }

func budgetExhausted(scope, field string, b fleet.Budget, until time.Time) model.Verdict {
	return model.Verdict{Held: true, Until: until, Says: fmt.Sprintf(
		"%s has used its disruption budget of %d per %s (%s of the ScalingPolicy)",
		scope, b.Count, model.ShortDuration(b.Within), field)}
}

const scaleDownQueueGuard = "fleet-downs"

// guardScaleDownQueue blocks a scale-down until the fleet-wide scale-down queue admits it; see package fleet.
func guardScaleDownQueue(d *draft) model.Verdict {
	queue := &d.obs.Turn // Open means admitted; otherwise Says is the reason for waiting.
	switch {
	case d.decision != model.Down || queue.Open && (!queue.DryRun || d.mode() == model.DryRun): // admitted for this mode
		return passed
	case queue.Says == "":
		return block("waiting for a position in the scale-down queue")
	}
	return model.Verdict{Held: true, Says: queue.Says, Until: queue.Until}
}

// noteQueued merges a scale-down that has passed all other guards into Plan.Lower, the target size that is queued.
func (b *builder) noteQueued(d *draft, verdict *model.Verdict) {
	if verdict.Guard != scaleDownQueueGuard || d.decision != model.Down {
		return
	}
	if b.plan.Lower == (model.Size{}) {
		b.plan.Lower = b.obs.Size
	}
	b.plan.Lower, b.plan.ReturnsCPU = d.applyTo(b.plan.Lower), d.lowersRaisedCPU
}

// guardFleetHealth blocks all scale-downs while many tenants fail their probes, because usage is then misleading.
func guardFleetHealth(d *draft) model.Verdict {
	if why := d.obs.Fleet.ScaleDownBlockedReason(); why != "" && d.isScaleDown() {
		return model.Verdict{Held: true, Says: why, Until: d.obs.Fleet.Resumes()}
	}
	return passed
}
