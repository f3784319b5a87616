// Package uptime records since when the cluster-scaler has been observing its targets without a gap.
//
// Only observed time counts towards a component's idle period. One Lease per shard records the observed time for all
// targets, across restarts, so that no ClusterScaler needs a status write merely because its idle period continues.
package uptime

import (
	"context"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/format/timeutil"
)

const (
	// maxGap is the longest time without an observation that does not end a span. Targets are checked more often.
	maxGap = 3 * time.Minute
	// saveInterval is the shortest interval between two writes of the Lease.
	saveInterval = time.Minute
	// If the Lease could not be written for maxUnsaved, idle periods are renewed in each status instead.
	maxUnsaved = 5 * time.Minute
	// requestTimeout is short, because a new leader reads the Lease before its first reconcile.
	requestTimeout = 5 * time.Second
)

// span is a time of uninterrupted observation.
type span struct{ since, until time.Time }

// History is a snapshot of the current and the previous span of observation. The zero value has none.
type History struct {
	current, previous span
	saved             time.Time // the end of the current span according to the Lease
}

// ObservedUntil returns the end of the span that contains seen, or seen itself if no known span does.
func (h *History) ObservedUntil(seen time.Time) time.Time {
	for _, s := range [...]span{h.current, h.previous} {
		if !seen.Before(s.since) && seen.Before(s.until) {
			return s.until
		}
	}
	return seen
}

// Covers reports whether the Lease shows that the observation has continued from the given time until now.
func (h *History) Covers(seen time.Time) bool {
	return !h.saved.IsZero() && h.current.until.Sub(h.saved) <= maxUnsaved && !seen.Before(h.current.since)
}

// Tracker keeps the History and its Lease. It is safe for concurrent use.
type Tracker struct {
	client    client.Writer
	live      client.Reader
	namespace string
	saveDue   chan struct{}

	mu            sync.Mutex
	started       bool
	history       History
	saveRequested time.Time
}

// NewTracker returns a Tracker whose Lease is in the given namespace. Without one, its History stays empty.
func NewTracker(c client.Writer, live client.Reader, namespace string) *Tracker {
	return &Tracker{client: c, live: live, namespace: namespace, saveDue: make(chan struct{}, 1)}
}

// Observe extends the current span to now, or starts a new one after a gap. It does not block.
func (t *Tracker) Observe(now time.Time) History {
	t.mu.Lock()
	defer t.mu.Unlock()
	h := &t.history
	if !t.started {
		return History{}
	}
	if now.Sub(h.current.until).Abs() > maxGap { // an outage, or a jump of the clock
		*h = History{current: span{since: now.Truncate(time.Second)}, previous: h.current} // statuses have whole seconds
	}
	h.current.until = timeutil.Later(h.current.until, now)
	if now.Sub(t.saveRequested).Abs() >= saveInterval {
		t.saveRequested = now
		select {
		case t.saveDue <- struct{}{}:
		default:
		}
	}
	return *h
}

// Start reads the previous leader's Lease, and then saves the History in the background. The Tracker enqueues nothing;
// it is registered as a source of the controller only because workers start after all sources have started.
func (t *Tracker) Start(ctx context.Context, _ workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	if t.namespace == "" {
		return nil
	}
	lease, err := t.read(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to read the uptime; stabilization windows may restart", "lease", lease.Name)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if since, until := lease.Spec.AcquireTime, lease.Spec.RenewTime; since != nil && until != nil {
		t.history = History{current: span{since.Time, until.Time}, saved: until.Time}
	}
	t.started = true
	go t.run(ctx)
	return nil
}

func (t *Tracker) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.saveDue:
		}
		if err := t.save(ctx); err != nil && ctx.Err() == nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to save the uptime; stabilization windows are renewed in each status instead")
		}
	}
}

// read returns the shard's Lease, which has only a name if it does not exist.
func (t *Tracker) read(ctx context.Context) (*coordinationv1.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	leader := "cluster-scaler"
	if s := shard.From(ctx); s != nil {
		leader = s.LeaseName()
	}
	lease := &coordinationv1.Lease{Namespace: t.namespace, Name: leader + "-uptime"}
	return lease, client.IgnoreNotFound(t.live.Get(ctx, client.ObjectKeyFromObject(lease), lease))
}

func (t *Tracker) save(ctx context.Context) error {
	lease, err := t.read(ctx)
	if err != nil {
		return err
	}
	t.mu.Lock()
	current := t.history.current
	t.mu.Unlock()
	lease.Spec.AcquireTime, lease.Spec.RenewTime = new(metav1.NewMicroTime(current.since)), new(metav1.NewMicroTime(current.until))

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if lease.ResourceVersion == "" {
		err = t.client.Create(ctx, lease)
	} else {
		err = t.client.Update(ctx, lease)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil && t.history.current.since.Equal(current.since) {
		t.history.saved = current.until
	}
	return err
}
