package plan

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// fleetBudget is the guard of what may happen to many at once.
const fleetBudget = "fleet-budget"

// guardFleetBudget: so many disruptive moves of the whole fleet in so much time (HyperShift allows five in ten minutes), and so many of a group, so that
// one group's moves are not all that there are. In place is free, and a kill has disturbed its component already. API servers that nobody needs but the
// policy's least number have a budget of their own: one policy may ask for ten thousand of them at once.
func guardFleetBudget(d *draft) model.Verdict {
	if !d.urgent && d.decision == model.Up && d.alone() && d.o.Owed != "" {
		return hold(d.o.Owed)
	}
	if d.raisesRequest() && d.o.RequestsWait != "" {
		return hold(d.o.RequestsWait)
	}
	if d.urgent || !d.replacesPods() {
		return passed
	}
	return withinMoves(d)
}

// withinMoves holds a draft that replaces pods while the budget of the fleet or of its group is spent.
func withinMoves(d *draft) model.Verdict {
	of := fleet.Budget{Count: d.p.FleetMoves, Within: d.p.FleetWithin}
	if until, spent := of.Spent(d.o.Moves, d.o.Now); spent {
		return outOfMoves("the fleet", "spec.fleet.moves", of, until)
	}
	of = fleet.Budget{Count: d.p.GroupMoves, Within: d.p.GroupWithin}
	if until, spent := of.Spent(d.o.GroupMoves, d.o.Now); spent && of.Within > 0 {
		return outOfMoves("group "+d.o.Group, "moves in spec.fleet.perGroup or spec.fleet.groups", of, until)
	}
	return passed
}

// alone: nothing but the policy's least number asks for another API server.
func (d *draft) alone() bool { return d.owed() && d.source == "" }

func outOfMoves(who, field string, b fleet.Budget, until time.Time) model.Verdict {
	return model.Verdict{Held: true, Until: until, Says: fmt.Sprintf(
		"%s has used its disruption budget of %d per %s (%s of the ScalingPolicy)",
		who, b.Count, model.ShortDuration(b.Within), field)}
}
