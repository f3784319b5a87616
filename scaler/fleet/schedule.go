package fleet

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
)

// QueuePosition is a candidate's position in the queue.
type QueuePosition struct {
	Candidate
	Turn    model.QueueState // whether it is admitted (Open), or else why it waits (Says) and until when
	At      time.Time        // earliest admission, not rounded like Turn.Until; zero if unknown
	Number  int              // position, starting at 1
	Of      int              // length of the queue
	Stopped bool             // scale-down is suspended for its group or for the fleet
}

// Schedule is the state of the scale-down queue.
type Schedule struct {
	Places []QueuePosition // in queue order
	Stops  []Suspension    // active suspensions: the fleet's first, then those of groups by name
	Next   time.Time       // when it has to be recomputed even if no input changes; zero for never
}

// Suspension stops scale-downs after too many rollbacks, for the whole fleet or for one group.
type Suspension struct {
	Fleet bool // it applies to the whole fleet, not to one group
	Group string
	Says  string    // the reason
	Since time.Time // time of the rollback that exceeded the budget
	Until time.Time
}

// Scope names the fleet or the group that is suspended, for messages.
func (s *Suspension) Scope() string { return scopeName(s.Group, s.Fleet) }

func scopeName(group string, wholeFleet bool) string {
	switch {
	case wholeFleet:
		return "the fleet"
	case group == "":
		return "the tenants without a group"
	}
	return "group " + group
}

// Plan computes the queue. Dry runs wait as if they were real, so that they predict what Auto would do, but they never
// delay a real scale-down.
func Plan(now time.Time, p *Policy, history *History, candidates []Candidate) Schedule {
	s := Schedule{Stops: suspensions(now, p, history.Regrets)} // Regrets are rollbacks.
	all := make([]*Candidate, len(candidates))
	for i := range candidates {
		all[i] = &candidates[i]
	}
	slices.SortFunc(all, queueOrder(now))
	applied := slices.DeleteFunc(slices.Clone(all), func(c *Candidate) bool { return c.DryRun })
	positions := newQueue(now, p, history.Downs, s.Stops).admit(applied)
	if len(applied) < len(all) {
		withDryRuns := newQueue(now, p, slices.Concat(history.Downs, history.Dry), s.Stops).admit(all)
		for i := range withDryRuns {
			if !withDryRuns[i].DryRun {
				withDryRuns[i], positions = positions[0], positions[1:] // Use its position in the queue without dry runs.
			}
		}
		positions = withDryRuns
	}
	s.Places, s.Next = positions, nextChange(now, positions, s.Stops)
	return s
}

// nextChange returns the next admission or end of a suspension, or zero.
func nextChange(now time.Time, positions []QueuePosition, suspended []Suspension) (at time.Time) {
	keepEarliest := func(t time.Time) {
		if t.After(now) && (at.IsZero() || t.Before(at)) {
			at = t
		}
	}
	for i := range positions {
		keepEarliest(positions[i].At)
	}
	for i := range suspended {
		keepEarliest(suspended[i].Until)
	}
	return at
}

// suspensions finds where rollbacks exceed their budget. A group contributes at most its own budget to the fleet's
// count, so that one bad group does not suspend all others.
func suspensions(now time.Time, p *Policy, rollbacks []Event) []Suspension {
	var found []Suspension
	var fleet []time.Time
	groups := timesByGroup(rollbacks)
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		times := groups[group]
		budget, grouped := p.Of(group)
		if grouped {
			found = append(found, budget.Regrets.suspendIfExceeded(times, now, Suspension{Group: group})...)
			times = times[len(times)-min(len(times), max(budget.Regrets.Count, 1)):]
		}
		fleet = append(fleet, times...)
	}
	slices.SortFunc(fleet, time.Time.Compare)
	return append(p.Fleet.Regrets.suspendIfExceeded(fleet, now, Suspension{Fleet: true}), found...)
}

// suspendIfExceeded returns s with its reason and period filled in if the rollbacks exceed the budget, and else nil.
func (b Budget) suspendIfExceeded(times []time.Time, now time.Time, s Suspension) []Suspension {
	recent := b.recent(times, now)
	over := len(recent) - b.Count
	if over <= 0 {
		return nil
	}
	s.Since, s.Until = recent[b.Count], recent[over-1].Add(b.Within)
	s.Says = fmt.Sprintf("scale-down is suspended for %s: %d %s in the last %s, over the budget of %d (%s)",
		s.Scope(), len(recent), render.Plural(len(recent), "rollback", "rollbacks"), model.ShortDuration(b.Within), b.Count,
		budgetField("regrets", s.Fleet))
	return []Suspension{s}
}

// budgetField names the ScalingPolicy field that sets a budget of the fleet or of a group.
func budgetField(budget string, fleet bool) string {
	if fleet {
		return "spec.fleet." + budget
	}
	return budget + " in spec.fleet.perGroup or spec.fleet.groups"
}

// queue admits candidates within the budgets of the fleet and of their groups.
type queue struct {
	now       time.Time
	policy    *Policy
	suspended []Suspension
	history   map[string][]time.Time
	fleet     *limiter
	groups    map[string]*limiter
}

func newQueue(now time.Time, p *Policy, scaleDowns []Event, suspended []Suspension) *queue {
	q := &queue{now: now, policy: p, suspended: suspended, history: timesByGroup(scaleDowns), groups: map[string]*limiter{}}
	all := slices.Concat(slices.Collect(maps.Values(q.history))...)
	slices.SortFunc(all, time.Time.Compare)
	q.fleet = newLimiter(p.Fleet.Downs, all, now)
	return q
}

// limitersFor returns the fleet's limiter, followed by the group's if there are groups.
func (q *queue) limitersFor(group string) []*limiter {
	budget, grouped := q.policy.Of(group)
	if !grouped {
		return []*limiter{q.fleet}
	}
	if q.groups[group] == nil {
		q.groups[group] = newLimiter(budget.Downs, q.history[group], q.now)
	}
	return []*limiter{q.fleet, q.groups[group]}
}

// admit admits as many candidates as the budgets allow, in order, and estimates when the others follow.
func (q *queue) admit(ordered []*Candidate) []QueuePosition {
	positions := make([]QueuePosition, len(ordered))
	for i, c := range ordered {
		positions[i] = QueuePosition{Candidate: *c, Number: i + 1, Of: len(ordered)}
		positions[i].Turn, positions[i].Stopped = q.tryAdmit(c)
	}
	for i := range positions {
		p := &positions[i]
		if !p.Turn.Open && p.Turn.Says == "" { // neither admitted nor blocked, so it waits for a budget
			p.Turn = q.enqueue(p)
			if i > 0 && p.Number <= exactPositions {
				p.Turn.Says += ", after " + positions[i-1].String()
			}
		}
		p.At, p.Turn.Until = p.Turn.Until, roundTime(q.now, p.Turn.Until)
	}
	return positions
}

// tryAdmit admits a candidate or returns why it is blocked. The zero state means that it only waits for a budget.
func (q *queue) tryAdmit(c *Candidate) (state model.QueueState, stopped bool) {
	if c.DryRun && c.Told { // A dry run that is already recorded (Told) uses no more budget.
		return model.QueueState{Open: true}, false
	}
	for i := range q.suspended {
		if s := &q.suspended[i]; s.Fleet || s.Group == c.Group && q.policy.GroupBy != "" {
			return model.QueueState{Says: s.Says, Until: s.Until}, true
		}
	}
	if retryAt := c.Missed.Add(requeueDelay); !c.Missed.IsZero() && q.now.Before(retryAt) {
		return model.QueueState{Says: "requeued because the scale-down was not applied when it reached the front of the queue",
			Until: retryAt}, false
	}
	limiters := q.limitersFor(c.Group)
	if slices.ContainsFunc(limiters, func(l *limiter) bool { return l.exhausted(q.now) != nil }) {
		return model.QueueState{}, false
	}
	for _, l := range limiters {
		l.used = append(l.used, q.now)
	}
	return model.QueueState{Open: true}, false
}

// enqueue returns the state of a waiting candidate, with its earliest admission and the budget that delays it.
func (q *queue) enqueue(p *QueuePosition) (state model.QueueState) {
	never := false
	for _, l := range q.limitersFor(p.Group) {
		wholeFleet := l == q.fleet
		if b := l.exhausted(q.now); b != nil && state.Says == "" {
			state.Says = fmt.Sprintf("%s may have %d %s per %s%s",
				scopeName(p.Group, wholeFleet), b.Count, render.Plural(b.Count, "scale-down", "scale-downs"),
				model.ShortDuration(b.Within), l.origin(b, budgetField("downs", wholeFleet)))
		}
		at := l.enqueue(q.now)
		never, state.Until = never || at.IsZero(), timeutil.Later(state.Until, at)
	}
	if never {
		state.Until = time.Time{}
	}
	roughly := ""
	if p.Of > exactPositions {
		roughly = "about "
	}
	state.Says += fmt.Sprintf("; %s%s of %d in the scale-down queue", roughly, ordinal(roundPosition(p.Number)), roundPosition(p.Of))
	return state
}

// exactPositions is the number of queue positions that are reported exactly.
const exactPositions = 10

// roundTime rounds a distant time up, so that small delays do not rewrite the status of every waiting component.
func roundTime(now, at time.Time) time.Time {
	unit := time.Hour
	switch left := at.Sub(now); {
	case at.IsZero() || left <= 10*time.Minute:
		return at
	case left <= 2*time.Hour:
		unit = 10 * time.Minute
	}
	return at.Add(unit - 1).Truncate(unit)
}

// roundPosition rounds a distant position up to 1, 2 or 5 times a power of ten, which also saves status writes.
func roundPosition(n int) int {
	if n <= exactPositions {
		return n
	}
	for scale := exactPositions; ; scale *= 10 {
		for _, step := range [...]int{2, 5, 10} {
			if n <= step*scale {
				return step * scale
			}
		}
	}
}

func ordinal(n int) string {
	suffix := "th"
	switch {
	case n%100 >= 11 && n%100 <= 13: // 11th, 12th and 13th
	case n%10 == 1:
		suffix = "st"
	case n%10 == 2:
		suffix = "nd"
	case n%10 == 3:
		suffix = "rd"
	}
	return fmt.Sprint(n, suffix)
}
