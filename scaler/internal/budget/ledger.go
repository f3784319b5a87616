package budget

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/shard"
)

const (
	ledgerName       = "cluster-scaler-budget"
	ledgerAnnotation = "metapilot.io/budget-reservations"
	ledgerTimeout    = 10 * time.Second
)

// ErrBusy means that another decision was using the ledger. Nothing has been reserved; decide again shortly.
var ErrBusy = errors.New("the budget ledger is busy")

// Ledger enforces the budgets across shards. It stores the reservations of the last few minutes in a Lease, because
// their ScalingRecords may not have reached every Tracker yet. The Lease is not a lock: a shard reads it, decides, and
// adds its reservation with the resource version as a precondition, so a shard that crashes blocks no other.
type Ledger struct {
	tracker *Tracker
	client  client.Writer
	live    client.Reader
	mu      sync.Mutex // only one worker waits for the Lease; the others stay free for emergency scale-ups
}

// NewLedger returns a Ledger. It sends no requests unless the cluster-scaler is sharded.
func NewLedger(t *Tracker, c client.Writer, live client.Reader) *Ledger {
	return &Ledger{tracker: t, client: c, live: live}
}

// NeedsLedger reports whether the usage must be reserved with Ledger.Reserve instead of Tracker.Reserve. Emergency
// scale-ups and rollbacks never wait for the ledger; other shards count them when their records arrive.
func (u Usage) NeedsLedger(ctx context.Context) bool {
	return shard.From(ctx) != nil && u.NeedsReservation() && !u.urgent && !u.entry.dryRun
}

// Reserve is Tracker.Reserve for all shards. After an error the decision must not be executed.
func (l *Ledger) Reserve(ctx context.Context, r Request, decide func(State) Usage) error {
	if !l.mu.TryLock() {
		return ErrBusy
	}
	defer l.mu.Unlock()
	var usage Usage
	err := l.update(ctx, r.now, func(all []reservation) ([]reservation, bool) {
		usage = decide(l.tracker.sharedState(r, all))
		return append(all, reservationOf(r, usage)), usage.NeedsLedger(ctx)
	})
	switch {
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
		return ErrBusy
	case err != nil:
		return fmt.Errorf("reserving the fleet's budget in Lease %s: %w", ledgerName, err)
	}
	l.tracker.Reserve(r, func(State) Usage { return usage })
	return nil
}

// Release is Tracker.Release for all shards.
func (l *Ledger) Release(ctx context.Context, r Request, usage Usage) {
	l.tracker.Release(r, usage)
	if !usage.NeedsLedger(ctx) {
		return
	}
	released := reservationOf(r, usage).entry()
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		return l.update(ctx, r.now, func(all []reservation) ([]reservation, bool) {
			rest := slices.DeleteFunc(all, func(one reservation) bool {
				return one.Key == released.key && one.At.Time.Equal(released.at)
			})
			return rest, len(rest) < len(all)
		})
	})
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to release a budget reservation; it counts until it expires")
	}
}

// update passes the unexpired reservations to change, and writes the result to the Lease if change returns true.
func (l *Ledger) update(
	ctx context.Context, now time.Time, change func([]reservation) (_ []reservation, store bool),
) error {
	ctx, cancel := context.WithTimeout(ctx, ledgerTimeout)
	defer cancel()
	lease := &coordinationv1.Lease{Namespace: shard.From(ctx).Namespace(), Name: ledgerName}
	if err := l.live.Get(ctx, client.ObjectKeyFromObject(lease), lease); client.IgnoreNotFound(err) != nil {
		return err
	}
	var all []reservation
	if text := lease.Annotations[ledgerAnnotation]; text != "" {
		if err := json.Unmarshal([]byte(text), &all); err != nil {
			return fmt.Errorf("invalid annotation %s; delete the Lease: %w", ledgerAnnotation, err)
		}
	}
	expired := func(one reservation) bool { return now.Sub(one.At.Time) > confirmationTimeout }
	all, store := change(slices.DeleteFunc(all, expired))
	if !store {
		return nil
	}
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	metav1.SetMetaDataAnnotation(&lease.ObjectMeta, ledgerAnnotation, string(text))
	if lease.ResourceVersion == "" {
		return l.client.Create(ctx, lease)
	}
	return l.client.Update(ctx, lease)
}
