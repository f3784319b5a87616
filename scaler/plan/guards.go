package plan

import (
	"strings"

	"github.com/metapilot/metapilot/scaler/model"
)

// guard blocks a draft (a tentative change), reduces it, or lets it pass. A verdict with Held set blocks it.
type guard struct {
	name  string
	check func(*draft) model.Verdict
}

// guards run in this order: user settings, missing data, whether the change is worthwhile, whether it is allowed,
// whether it is feasible, and last the scale-down queue, so that everything in the queue can be applied at once.
//
// To add a guard:
//
//  1. Write a pure function of the draft in a guard_*.go file. Let urgent drafts (emergency scale-ups and rollbacks)
//     pass unless acting would be wrong, and wrap the function in unlessManual if overrides are exempt from it.
//  2. In the message, give the reason and the field or action that lifts the block, and set Verdict.Until if the end
//     is known. Callers add what is blocked and by which guard. The message is stored in the status, so it must not
//     contain values that change at every reconcile.
//  3. Add it to this list and to TestGuardsRunInThisOrder. The name must not change after a release.
//  4. If it reads Observed.Nodes, Moves or GroupMoves, extend NeedsFleetState in fleetstate.go. The controller fills
//     in those fields only when that function asks for them.
//  5. Add a scenario to testdata/scenarios with one decision that it blocks and one that it lets pass.
//  6. Document it in docs/reference/guards.md.
var guards = []guard{
	{"mode", unlessManual(guardMode)},
	{"pause", unlessManual(guardPause)},
	{"freeze", unlessManual(guardFreeze)},
	{"owner", guardOwner},
	{"hpa", unlessManual(guardHPA)},
	{"probe", guardProbe},
	{"missing-data", guardMissingData},
	{"fleet-health", guardFleetHealth},
	{"cause", guardCause},
	{toleranceGuard, guardTolerance},
	{"cooldown", guardCooldown},
	{"step", unlessManual(guardStep)},
	{BoundsGuard, unlessManual(guardBounds)},
	{"health", guardHealth},
	{inProgressGuard, guardChangeInProgress},
	{"watch", guardRollbackWindow},
	{"maintenance", guardMaintenance},
	{fleetBudgetGuard, guardFleetBudget},
	{"node-capacity", guardNodeCapacity},
	{admissionGuard, guardAdmission},
	{scaleDownQueueGuard, guardScaleDownQueue},
}

// runGuards runs the guards until one blocks the draft, and appends their verdicts.
func (d *draft) runGuards(verdicts []model.Verdict) []model.Verdict {
	if verdicts == nil {
		verdicts = make([]model.Verdict, 0, len(guards))
	}
	for _, g := range guards {
		if d.boost && !boostGuards[g.name] {
			continue
		}
		v := d.runGuard(g)
		v.Guard, v.Resource = g.name, d.resource
		verdicts = append(verdicts, v)
		if v.Held {
			break
		}
	}
	return verdicts
}

// passed is the verdict of a guard that has no objection.
var passed = model.Verdict{}

func block(message string) model.Verdict { return model.Verdict{Held: true, Says: message} }

// targetClause separates evidence from target size in an estimator's message, as in ": scaling to 300% of 96Mi".
const targetClause = ": scaling to "

// runGuard runs one guard. If the guard reduces a scale-up, its message (Says) replaces the old target in d.reason.
func (d *draft) runGuard(g guard) model.Verdict {
	value, size := d.value, d.applyTo(d.base)
	v := g.check(d)
	if v.Held || v.Says == "" || d.decision != model.Up || d.applyTo(d.base) == size {
		return v
	}
	if evidence, target, found := strings.Cut(d.reason, targetClause); found && d.value != value {
		_, rest, _ := strings.Cut(target, "; ")
		d.reason = joinMessages(evidence, rest)
	}
	d.reason = joinMessages(d.reason, v.Says)
	return v
}
