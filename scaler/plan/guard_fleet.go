package plan

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

const fleetBudget = "fleet-budget"

// guardFleetBudget rate-limits changes across the fleet and within each group: those that replace pods, raised
// requests, and replicas that only replicas.min requires. Urgent changes are exempt.
func guardFleetBudget(d *draft) model.Verdict {
	if !d.urgent && d.decision == model.Up && d.onlyForMinReplicas() && d.o.Owed != "" {
		return block(d.o.Owed)
	}
	if d.raisesRequest() && d.o.RequestsWait != "" {
		return block(d.o.RequestsWait)
	}
	if d.urgent || !d.replacesPods() {
		return passed
	}
	return checkDisruptionBudget(d)
}

func checkDisruptionBudget(d *draft) model.Verdict {
	budget := fleet.Budget{Count: d.p.FleetMoves, Within: d.p.FleetWithin}
	if until, spent := budget.Spent(d.o.Moves, d.o.Now); spent {
		return budgetExhausted("the fleet", "spec.fleet.moves", budget, until)
	}
	budget = fleet.Budget{Count: d.p.GroupMoves, Within: d.p.GroupWithin}
	if until, spent := budget.Spent(d.o.GroupMoves, d.o.Now); spent && budget.Within > 0 {
		return budgetExhausted("group "+d.o.Group, "moves in spec.fleet.perGroup or spec.fleet.groups", budget, until)
	}
	return passed
}

func (d *draft) onlyForMinReplicas() bool { return d.belowMinReplicas() && d.source == "" }

func budgetExhausted(scope, field string, b fleet.Budget, until time.Time) model.Verdict {
	return model.Verdict{Held: true, Until: until, Says: fmt.Sprintf(
		"%s has used its disruption budget of %d per %s (%s of the ScalingPolicy)",
		scope, b.Count, model.ShortDuration(b.Within), field)}
}

const fleetDowns = "fleet-downs"

// guardFleetDowns blocks a scale-down until the fleet's queue admits it; see package fleet.
func guardFleetDowns(d *draft) model.Verdict {
	turn := &d.o.Turn
	switch {
	case d.decision != model.Down || turn.Open && (!turn.DryRun || d.mode() == model.DryRun):
		return passed
	case turn.Says == "":
		return block("waiting for a position in the scale-down queue")
	}
	return model.Verdict{Held: true, Says: turn.Says, Until: turn.Until}
}

// noteQueued adds a scale-down that has passed all other guards to Plan.Lower, from which it enters the queue.
func (b *builder) noteQueued(d *draft, last *model.Verdict) {
	if last.Guard != fleetDowns || d.decision != model.Down {
		return
	}
	if b.plan.Lower == (model.Size{}) {
		b.plan.Lower = b.o.Size
	}
	b.plan.Lower, b.plan.ReturnsCPU = d.applyTo(b.plan.Lower), d.returnsCPU
}

// guardFleetHealth blocks all scale-downs while many tenants fail their probes, because usage is then misleading.
func guardFleetHealth(d *draft) model.Verdict {
	if why := d.o.Fleet.Stopped(); why != "" && d.isScaleDown() {
		return model.Verdict{Held: true, Says: why, Until: d.o.Fleet.Resumes()}
	}
	return passed
}
