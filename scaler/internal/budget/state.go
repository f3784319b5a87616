package budget

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// Request identifies the component and the time of a decision.
type Request struct {
	key              fleet.Key
	now              time.Time
	belowMinReplicas bool
}

// RequestFor returns the request for a decision about one component of a ClusterScaler.
func RequestFor(scaler types.NamespacedName, o *model.Observed, p *model.Policy) Request {
	return Request{
		key:              fleet.Key{Namespace: scaler.Namespace, Name: scaler.Name, Component: o.Component},
		now:              o.Now,
		belowMinReplicas: o.Size.Replicas < p.Replicas.Min,
	}
}

// State is the part of the budgets and of the scale-down queue that affects one decision.
type State struct {
	queueState               model.QueueState // the component's state in the scale-down queue
	group                    string
	replicaBlocked           string // why an added API server must wait, or ""
	requestsBlocked          string // why a larger request must wait, or ""; set only by FullState
	fleetBudget, groupBudget fleet.Budget
	// Times of disruptions, oldest first. Only FullState sets them.
	fleetDisruptions, groupDisruptions []time.Time
}

// ApplyTo copies the state into the inputs of a decision. The model calls a disruption, which replaces pods, a move.
func (s State) ApplyTo(o *model.Observed, p *model.Policy) {
	o.Turn, o.Group, o.Owed, o.RequestsWait = s.queueState, s.group, s.replicaBlocked, s.requestsBlocked
	o.Moves, o.GroupMoves = s.fleetDisruptions, s.groupDisruptions
	p.FleetMoves, p.FleetWithin = s.fleetBudget.Count, s.fleetBudget.Within
	p.GroupMoves, p.GroupWithin = s.groupBudget.Count, s.groupBudget.Within
}

// State returns the budgets and the component's place in the queue, without the fleet's disruptions.
func (t *Tracker) State(r Request) State {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state(r)
}

// FullState is State with the fleet's disruptions, which takes a pass over all of them.
func (t *Tracker) FullState(r Request) State {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fullState(r)
}

func (t *Tracker) state(r Request) State {
	s := State{queueState: t.queueStates[r.key], group: t.groupOf(r.key), fleetBudget: t.policy.Fleet.Moves}
	if budgets, grouped := t.policy.Of(s.group); grouped {
		s.groupBudget = budgets.Moves
	}
	if r.belowMinReplicas {
		s.replicaBlocked = t.replicaBlocked(s.group, r.now)
	}
	return s
}

func (t *Tracker) fullState(r Request) State {
	s := t.state(r)
	s.requestsBlocked = t.requestsBlocked(s.group, r.now)
	t.forEachEntry(t.disruptions, func(e entry) {
		if !e.disruptive {
			return
		}
		s.fleetDisruptions = append(s.fleetDisruptions, e.at)
		if t.groupOf(e.key) == s.group {
			s.groupDisruptions = append(s.groupDisruptions, e.at)
		}
	})
	slices.SortFunc(s.fleetDisruptions, time.Time.Compare)
	slices.SortFunc(s.groupDisruptions, time.Time.Compare)
	return s
}

// forEachEntry visits the confirmed entries and all reservations.
func (t *Tracker) forEachEntry(confirmed map[types.NamespacedName]entry, visit func(entry)) {
	for _, e := range confirmed {
		visit(e)
	}
	for _, e := range t.reserved {
		visit(e)
	}
}

// replicaBlocked returns why an API server that only replicas.min requires has to wait, or "". The message contains
// nothing that changes over time: thousands of tenants may wait for days, and each would rewrite its status.
func (t *Tracker) replicaBlocked(group string, now time.Time) string {
	if !t.scheduled {
		return "the fleet's budget for added API servers is still being loaded"
	}
	scope, b := t.exhausted(t.addedReplicas, group, now,
		func(e entry) bool { return e.addsReplica }, func(b fleet.Budgets) fleet.Budget { return b.Servers })
	if scope == "" {
		return ""
	}
	return fmt.Sprintf("replicas.min requires another API server, but %s has used its budget of %d added API servers "+
		"per %s (servers in spec.fleet)",
		scope, b.Count, model.ShortDuration(b.Within))
}

// exhausted returns the budget that is used up, checking the fleet's before the group's, and its scope for a message.
// counts selects the entries and budget the type of budget. scope is empty if neither is used up.
func (t *Tracker) exhausted(
	confirmed map[types.NamespacedName]entry, group string, now time.Time,
	counts func(entry) bool, budget func(fleet.Budgets) fleet.Budget,
) (scope string, _ fleet.Budget) {
	usedUp := func(b fleet.Budget, wholeFleet bool) bool {
		used := 0
		t.forEachEntry(confirmed, func(e entry) {
			if counts(e) && now.Sub(e.at) < b.Within && (wholeFleet || t.groupOf(e.key) == group) {
				used++
			}
		})
		return used >= b.Count
	}
	if b := budget(t.policy.Fleet); usedUp(b, true) {
		return "the fleet", b
	}
	if budgets, grouped := t.policy.Of(group); grouped && usedUp(budget(budgets), false) {
		return "group " + group, budget(budgets)
	}
	return "", fleet.Budget{}
}
