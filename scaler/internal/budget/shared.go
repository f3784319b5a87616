package budget

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/fleet"
)

// reservation is an entry as the ledger stores it.
type reservation struct {
	Key           fleet.Key        `json:"key"`
	At            metav1.MicroTime `json:"at"`
	ScaleDown     bool             `json:"scaleDown,omitempty"`
	Disruptive    bool             `json:"disruptive,omitempty"`
	AddsReplica   bool             `json:"addsReplica,omitempty"`
	RaisesRequest bool             `json:"raisesRequest,omitempty"`
}

func reservationOf(r Request, u Usage) reservation {
	e := u.entry
	return reservation{
		Key: r.key, At: metav1.NewMicroTime(e.at.Truncate(time.Microsecond)),
		ScaleDown: e.scaleDown, Disruptive: e.disruptive, AddsReplica: e.addsReplica, RaisesRequest: e.raisesRequest,
	}
}

func (r reservation) entry() entry {
	return entry{
		key: r.Key, at: r.At.Time,
		scaleDown: r.ScaleDown, disruptive: r.Disruptive, addsReplica: r.AddsReplica, raisesRequest: r.RaisesRequest,
	}
}

// sharedState is FullState with the reservations of the ledger. Shards compute the queue at different moments, so it
// also checks that an admitted scale-down still fits the budgets.
func (t *Tracker) sharedState(r Request, ledger []reservation) State {
	t.mu.Lock()
	defer t.mu.Unlock()
	localReservations := t.reserved
	t.reserved = slices.Concat(localReservations, t.uncounted(ledger))
	defer func() { t.reserved = localReservations }()

	s := t.fullState(r)
	if s.queueState.Open { // This shard has admitted the scale-down. Recompute that with all reservations.
		history := t.scaleDownHistory(r.now)
		s.queueState = fleet.Plan(r.now, &t.policy, &history, []fleet.Candidate{{Key: r.key, Group: s.group}}).Places[0].Turn
	}
	return s
}

// uncounted returns the ledger's reservations that the Tracker does not know yet. The caller holds the lock.
func (t *Tracker) uncounted(ledger []reservation) (entries []entry) {
	latest := map[fleet.Key]time.Time{}
	for _, confirmed := range []map[types.NamespacedName]entry{t.scaleDowns, t.disruptions, t.addedReplicas, t.raisedRequests} {
		t.forEachEntry(confirmed, func(e entry) { latest[e.key] = timeutil.Later(latest[e.key], e.at) })
	}
	for _, shared := range ledger {
		if e := shared.entry(); e.at.After(latest[e.key]) {
			entries = append(entries, e)
		}
	}
	return entries
}
