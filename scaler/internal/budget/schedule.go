package budget

import (
	"cmp"
	"maps"
	"runtime"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// admissionTimeout is how long an admitted scale-down keeps its place before the next one gets it.
	admissionTimeout = 5 * time.Minute
	// confirmationTimeout is how long a reservation counts without a ScalingRecord.
	confirmationTimeout = 5 * time.Minute
	// copyBatch is how many candidates are copied before the lock is released for others.
	copyBatch = 256
)

// reschedule recomputes the queue if it is out of date, and returns the newly admitted components and the new
// suspensions. It computes without the lock, so that no emergency scale-up waits for it, and discards the result if a
// reservation was made meanwhile.
func (t *Tracker) reschedule(now time.Time) (admitted []fleet.Key, suspensions []fleet.Suspension) {
	t.mu.Lock()
	t.expire(now)
	if t.scheduled && !t.dirty && (t.schedule.Next.IsZero() || now.Before(t.schedule.Next)) {
		t.mu.Unlock()
		return nil, nil
	}
	history, reserved, candidateCount := t.scaleDownHistory(now), slices.Clone(t.reserved), len(t.candidates)
	policy, reservations := t.policy, t.reservationCount
	t.dirty = false
	t.mu.Unlock()

	schedule := fleet.Plan(now, &policy, &history, t.copyCandidates(now, reserved, candidateCount))
	states, open := queueStatesOf(&schedule)

	t.mu.Lock()
	if t.reservationCount != reservations || t.policy.GroupBy != policy.GroupBy {
		t.dirty = true
		t.mu.Unlock()
		return nil, nil
	}
	admitted, suspensions = t.admit(now, open), t.newSuspensions(schedule.Stops, now)
	t.schedule, t.queueStates, t.scheduled = schedule, states, true
	t.mu.Unlock()

	if t.silent {
		return admitted, nil
	}
	updateMetrics(&schedule)
	return admitted, suspensions
}

// expire drops the entries that no budget counts any longer, and times out admissions. The caller holds the lock.
func (t *Tracker) expire(now time.Time) {
	t.lastExpiry = now
	old := func(at time.Time) bool { return !at.IsZero() && now.Sub(at) > maxWindow }
	for _, entries := range []map[types.NamespacedName]entry{t.scaleDowns, t.disruptions, t.addedReplicas} {
		maps.DeleteFunc(entries, func(_ types.NamespacedName, e entry) bool { return e.expired(now) })
	}
	t.expireRequests(now)
	maps.DeleteFunc(t.dryRuns, func(_ fleet.Key, run dryRun) bool { return old(run.last) })
	maps.DeleteFunc(t.missedAt, func(_ fleet.Key, at time.Time) bool { return old(at) })
	maps.DeleteFunc(t.scalers, func(_ types.NamespacedName, s scalerInfo) bool { return old(s.deletedAt) })
	maps.DeleteFunc(t.tenants, func(_ types.NamespacedName, s tenantInfo) bool { return old(s.deletedAt) })

	before := len(t.reserved) + len(t.failed)
	timedOut := func(e entry) bool { return now.Sub(e.at) > confirmationTimeout }
	t.reserved, t.failed = slices.DeleteFunc(t.reserved, timedOut), slices.DeleteFunc(t.failed, timedOut)
	if len(t.reserved)+len(t.failed) < before {
		t.dirty = true
	}
	for key, at := range t.admittedAt {
		switch c, queued := t.candidates[key]; {
		case !queued || c.DryRun != t.queueStates[key].DryRun: // The component can no longer use this admission.
			delete(t.admittedAt, key)
		case now.Sub(at) > admissionTimeout:
			t.missedAt[key], t.dirty = now, true
			delete(t.admittedAt, key)
		}
	}
}

// scaleDownHistory returns recent scale-downs (Downs), rollbacks (Regrets) and dry runs. The caller holds the lock.
func (t *Tracker) scaleDownHistory(now time.Time) (history fleet.History) {
	eventAt := func(at time.Time, key fleet.Key) fleet.Event { return fleet.Event{At: at, Group: t.groupOf(key)} }
	for _, e := range t.scaleDowns {
		history.Downs = append(history.Downs, eventAt(e.at, e.key))
		if !e.rolledBackAt.IsZero() {
			history.Regrets = append(history.Regrets, eventAt(e.rolledBackAt, e.key))
		}
	}
	for key, run := range t.dryRuns {
		if now.Sub(run.first) <= maxWindow { // after months in DryRun mode, every component has one
			history.Dry = append(history.Dry, eventAt(run.first, key))
		}
	}
	for _, e := range slices.Concat(t.failed, t.reserved) {
		switch {
		case e.scaleDown && e.dryRun:
			history.Dry = append(history.Dry, eventAt(e.at, e.key))
		case e.scaleDown:
			history.Downs = append(history.Downs, eventAt(e.at, e.key))
		}
	}
	return history
}

// copyCandidates returns the candidates that hold no reservation. It releases the lock between batches; a candidate that
// changes meanwhile marks the schedule dirty.
func (t *Tracker) copyCandidates(now time.Time, reservations []entry, sizeHint int) []fleet.Candidate {
	reserved := map[fleet.Key]entry{}
	for _, e := range reservations {
		reserved[e.key] = e
	}
	// Allocate before locking: a large allocation may have to assist the garbage collector.
	candidates := make([]fleet.Candidate, 0, sizeHint+copyBatch)
	t.mu.Lock()
	defer t.mu.Unlock()
	for key, c := range t.candidates {
		e, isReserved := reserved[key]
		if isReserved && !e.dryRun {
			continue
		}
		c.Group, c.Missed = t.groupOf(key), t.missedAt[key]
		c.Told = c.DryRun && (isReserved || t.dryRunReported(key, c.size, now)) // The dry run is already recorded.
		candidates = append(candidates, c.Candidate)
		if len(candidates)%copyBatch == 0 {
			t.mu.Unlock()
			runtime.Gosched()
			t.mu.Lock()
		}
	}
	return candidates
}

// queueStatesOf returns every candidate's queue state, and the queue positions that may scale down now.
func queueStatesOf(s *fleet.Schedule) (states map[fleet.Key]model.QueueState, open []*fleet.QueuePosition) {
	states = make(map[fleet.Key]model.QueueState, len(s.Places))
	for i := range s.Places {
		position := &s.Places[i]
		position.Turn.DryRun = position.DryRun
		states[position.Key] = position.Turn
		if position.Turn.Open {
			open = append(open, position)
		}
	}
	return states, open
}

// admit starts admissionTimeout for each open position, and returns the newly open ones. The caller holds the lock.
func (t *Tracker) admit(now time.Time, open []*fleet.QueuePosition) (admitted []fleet.Key) {
	admittedAt := map[fleet.Key]time.Time{}
	for _, position := range open {
		if !position.Told { // Told marks a dry run that has already been recorded.
			admittedAt[position.Key] = cmp.Or(t.admittedAt[position.Key], now)
		}
		if old := t.queueStates[position.Key]; !old.Open || old.DryRun != position.DryRun {
			admitted = append(admitted, position.Key)
		}
	}
	t.admittedAt = admittedAt
	return admitted
}

// newSuspensions returns the suspensions that the current schedule lacks. The caller holds the lock.
func (t *Tracker) newSuspensions(stops []fleet.Suspension, now time.Time) (added []fleet.Suspension) {
	for _, stop := range stops {
		if !t.scheduled && now.Sub(stop.Since) > time.Minute {
			continue // the previous leader has reported it
		}
		same := func(other fleet.Suspension) bool { return other.Fleet == stop.Fleet && other.Group == stop.Group }
		if !slices.ContainsFunc(t.schedule.Stops, same) {
			added = append(added, stop)
		}
	}
	return added
}
