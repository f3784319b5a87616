package budget

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/record"
)

// Usage is what executing a plan takes from the budgets.
type Usage struct {
	entry    entry
	from     model.Size // the size before the plan
	recorded bool       // the plan gets a ScalingRecord
	urgent   bool       // an emergency scale-up or a rollback
}

// UsageOf returns the usage of a plan.
func UsageOf(o *model.Observed, p *model.Plan) Usage {
	decided := p.Decided(o.Now)
	return Usage{
		entry: entry{
			at:            o.Now,
			scaleDown:     p.Decision == model.Down,
			disruptive:    isVoluntary(record.Disruptive(o, p), p.Source),
			addsReplica:   decided.AddsPod(),
			raisesRequest: decided.RaisesRequest(),
			dryRun:        p.DryRun,
		},
		from:     o.Size,
		recorded: p.Record(),
		urgent:   model.IsRescue(p.Source) || p.Decision == model.Revert,
	}
}

// NeedsReservation reports whether the plan counts against any budget.
func (u Usage) NeedsReservation() bool { return u.recorded && u.entry.usesBudget() }

// isVoluntary reports whether a change counts as a disruption. An emergency scale-up never waits for the budget, so it
// does not use it either: OOM kills in one group would otherwise block all others.
func isVoluntary(disruptive bool, source string) bool { return disruptive && !model.IsRescue(source) }

// Reserve calls decide with the full state and reserves the usage that it returns, as one atomic step. The reservation
// counts until the decision's ScalingRecord arrives. decide runs under the fleet-wide lock, so it must not block or call
// the Tracker.
func (t *Tracker) Reserve(r Request, decide func(State) Usage) {
	t.mu.Lock()
	defer t.mu.Unlock()
	usage := decide(t.fullState(r))
	if !usage.NeedsReservation() {
		return
	}
	e := usage.entry
	e.key = r.key
	reservedDryRun := func(other entry) bool { return other.key == e.key && other.dryRun }
	if e.dryRun && (t.dryRunReported(e.key, usage.from, e.at) || slices.ContainsFunc(t.reserved, reservedDryRun)) {
		return
	}
	t.reserved = append(t.reserved, e)
	t.reservationCount++
	t.dirty = true
	delete(t.admittedAt, e.key)
	if !e.dryRun { // a dry run stays admitted, so that it keeps being reported
		delete(t.queueStates, e.key)
	}
}

// Release returns the reservation of a decision that could not be executed. The component loses its place in the queue,
// so that a permanent failure does not block the others. A failed scale-down still counts for a few minutes, so that an
// API server outage does not use up the whole queue.
func (t *Tracker) Release(r Request, usage Usage) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reserved = slices.DeleteFunc(t.reserved, func(e entry) bool { return e.key == r.key && e.at.Equal(r.now) })
	if usage.entry.scaleDown && !usage.entry.dryRun { // the record may already have replaced the reservation
		t.failed = append(t.failed, entry{key: r.key, at: r.now, scaleDown: true})
	}
	t.missedAt[r.key] = r.now
	t.dirty = true
}
