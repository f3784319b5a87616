package sim

import (
	"fmt"
	"time"

	fleetqueue "github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// queue is the scaler's fleet-wide scale-down queue.
type queue struct {
	policy     fleetqueue.Policy
	history    fleetqueue.History          // recorded scale-downs (Downs) and their rollbacks (Regrets)
	admissions map[string]model.QueueState // each component's permission to scale down; recomputed in every step
	applied    []fleetqueue.Event          // scale-downs that were really applied, whereas history is based on the records

	raisedRequests []time.Time // times of recorded memory request increases
}

// newQueue returns a queue with budgets low enough for a small fleet to exhaust.
func newQueue() queue {
	p := fleetqueue.Defaults()
	p.GroupBy = "half" // Any label enables groups; the components have theirs set directly.
	p.Fleet.Downs, p.PerGroup.Downs = fleetqueue.Budget{Count: 4, Within: time.Hour}, fleetqueue.Budget{Count: 3, Within: 2 * time.Hour}
	p.Fleet.Regrets, p.PerGroup.Regrets = fleetqueue.Budget{Count: 3, Within: 6 * time.Hour}, fleetqueue.Budget{Count: 2, Within: 6 * time.Hour}
	p.Fleet.Requests = fleetqueue.Budget{Count: 4, Within: 10 * time.Minute}
	return queue{policy: p, admissions: map[string]model.QueueState{}}
}

// planQueue decides which queued scale-downs may proceed.
func (f *fleet) planQueue() {
	var waiting []fleetqueue.Candidate
	for _, t := range f.tenants {
		for _, c := range t.components {
			if c.queued != nil {
				waiting = append(waiting, *c.queued)
			}
		}
	}
	q := &f.queue
	clear(q.admissions)
	if len(waiting) == 0 {
		return
	}
	schedule := fleetqueue.Plan(f.now, &q.policy, &q.history, waiting)
	for i := range schedule.Places {
		q.admissions[schedule.Places[i].Component] = schedule.Places[i].Turn // whether it may scale down now
	}
}

// updateQueueEntry queues the component while the plan wants a scale-down.
func (c *component) updateQueueEntry(o *model.Observed, p *model.Plan) {
	if p.Lower == (model.Size{}) || p.Lower == c.size || p.DryRun { // Lower is the target of the scale-down.
		c.queued = nil
		return
	}
	since := o.Now
	if c.queued != nil {
		since = c.queued.Since
	}
	saved := model.Amounts{CPU: o.Size.Requests.CPU - p.Lower.Requests.CPU, Memory: o.Size.Requests.Memory - p.Lower.Requests.Memory}
	c.queued = &fleetqueue.Candidate{
		Component: c.name, Group: c.group, Since: since, Saving: saved,
		Risk: fleetqueue.RiskOf(&fleetqueue.Step{Observed: o, To: p.Lower}).Points,
	}
}

// record counts a recorded decision against the budgets.
func (q *queue) record(c *component, p *model.Plan, now time.Time) {
	event := fleetqueue.Event{At: now, Group: c.group}
	if p.Decision == model.Down && !p.DryRun {
		q.history.Downs, c.lastDownIndex = append(q.history.Downs, event), len(q.history.Downs)
	}
	if raisesRequest(p) {
		q.raisedRequests = append(q.raisedRequests, now)
	}
	if c.status.Regretted.Equal(now) { // The decision rolled back a scale-down.
		q.history.Regrets = append(q.history.Regrets, event)
	}
}

// markApplied moves a scale-down's time in the budgets to when it was applied, which a crash may have delayed.
func (q *queue) markApplied(c *component, now time.Time) {
	q.history.Downs[c.lastDownIndex].At = now
	delete(q.admissions, c.name)
}

// checkBudgets checks a scale-down against the budgets for scale-downs and rollbacks.
func (f *fleet) checkBudgets(c *component) string {
	q := &f.queue
	q.applied = append(q.applied, fleetqueue.Event{At: f.now, Group: c.group})
	group, _ := q.policy.Of(c.group)
	switch {
	case f.countInWindow(q.applied, q.policy.Fleet.Downs, "") > q.policy.Fleet.Downs.Count:
		return fmt.Sprintf("which is more than %s in the fleet", q.policy.Fleet.Downs)
	case f.countInWindow(q.applied, group.Downs, c.group) > group.Downs.Count:
		return fmt.Sprintf("which is more than %s in %s", group.Downs, c.group)
	case f.countInWindow(q.history.Regrets, group.Regrets, c.group) > group.Regrets.Count:
		return fmt.Sprintf("although more than %s were rolled back in %s", group.Regrets, c.group)
	}
	return ""
}

// countInWindow returns the events within a budget's window, in one group or, for "", in all.
func (f *fleet) countInWindow(events []fleetqueue.Event, b fleetqueue.Budget, group string) (n int) {
	for _, e := range events {
		if f.now.Sub(e.At) < b.Within && (group == "" || e.Group == group) {
			n++
		}
	}
	return n
}
