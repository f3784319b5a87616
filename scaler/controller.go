package scaler

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"k8s.io/utils/lru"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	runtimesource "sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/internal/admission"
	"github.com/metapilot/metapilot/scaler/sizetable"
	"github.com/metapilot/metapilot/scaler/source"
)

// Reconciler decides about the components of every ClusterScaler.
type Reconciler struct {
	Client   client.Client // reads come from the cache
	Live     client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Sources  []source.Source
	Budget   Budget
	Workers  int             // ClusterScalers that are worked on at the same time
	Sizes    sizetable.Table // what tenants of a scale need at least
	Records  int             // of the whole fleet that there is room for in memory; where that is too few, a component keeps fewer than its ClusterScaler says

	learned   learned      // what the fleet's tenants need by their scale
	profiles  bool         // the kind WorkloadProfile is installed
	layered   bool         // and the kind ScalingPolicy
	announced *lru.Cache   // causes by scaler, component and type, and when people were told
	written   sync.Map     // UID of a TenantCluster or workload -> what the scaler wrote last of it
	crowd     atomic.Int32 // ClusterScalers, about
	turn      int          // whose it is to be looked at, of all that nothing calls for
	leisure   time.Time    // until when it is nobody else's
	lanes     *lanes
	names     names
	words     *rate.Limiter
	ledger    *ledger
	refusals  admission.Refusals
	calendar  *calendar.Calendar
}

// writing is the generation of an object that has what the scaler wrote.
type writing struct {
	generation int64
	at         time.Time
}

// wrote of an object, which has a new generation by that.
func (r *Reconciler) wrote(of types.UID, generation int64) {
	r.written.Store(of, writing{generation, r.Clock.Now()})
}

// unseen is for how long the cache may not have seen what was written. Later it never will: the API server's data were restored from a backup.
const unseen = time.Minute

// behind: the cache has not seen yet what the scaler wrote last of an object.
func (r *Reconciler) behind(o client.Object) bool {
	last, known := r.written.Load(o.GetUID())
	if !known {
		return false
	}
	if w := last.(writing); o.GetGeneration() < w.generation && r.Clock.Now().Sub(w.at) < unseen {
		return true
	}
	r.written.CompareAndDelete(o.GetUID(), last)
	return false
}

// Budget of disruptive moves in the whole fleet.
type Budget struct {
	Moves  int
	Within time.Duration
}

// SetupWithManager registers the controller, its sources and its indexes.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	if err := index(m.GetFieldIndexer()); err != nil {
		return err
	}
	var err error
	if r.names, err = namesIn(m); err != nil {
		return err
	}
	r.announced, r.words, r.lanes = announced(), rate.NewLimiter(wordsEach, wordsBurst), newLanes(runtime.GOMAXPROCS(0))
	if err := m.Add(manager.RunnableFunc(r.learnSizes)); err != nil {
		return err
	}
	all := make(chan event.GenericEvent, 1)
	for _, s := range r.Sources {
		if err := m.Add(manager.RunnableFunc(func(ctx context.Context) error { return s.Start(ctx, waker(all)) })); err != nil {
			return err
		}
	}
	b := ctrl.NewControllerManagedBy(m).Named("clusterscaler").
		For(&v1alpha1.ClusterScaler{}, builder.WithPredicates(predicate.Or(predicate.GenerationChangedPredicate{}, predicate.LabelChangedPredicate{}))). // by which policies select
		Watches(&v1alpha1.ClusterScaler{}, handler.EnqueueRequestsFromMapFunc(r.rivals), builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Watches(&v1alpha1.TenantCluster{}, handler.EnqueueRequestsFromMapFunc(r.scalersOfTenant)).
		Watches(&corev1.Pod{}, killsFirst{handler.EnqueueRequestsFromMapFunc(r.scalersOfPart), r.Clock}).
		Watches(&appsv1.Deployment{}, handler.EnqueueRequestsFromMapFunc(r.scalersOfWorkload)).
		Watches(&appsv1.StatefulSet{}, handler.EnqueueRequestsFromMapFunc(r.scalersOfWorkload)).
		WatchesRawSource(runtimesource.Channel(all, handler.Funcs{GenericFunc: r.sweep})).
		WithEventFilter(predicate.ResourceVersionChangedPredicate{}). // or each list that is read again has every tenant looked at
		WithOptions(controller.Options{MaxConcurrentReconciles: r.Workers, NewQueue: r.lanes.queue})
	r.watchConstraints(b)
	if err := r.watchProfiles(m, b); err != nil {
		return err
	}
	if err := r.watchPolicies(m, b); err != nil {
		return err
	}
	if err := r.watchFleet(m, b); err != nil {
		return err
	}
	return errors.Join(r.warm(m), b.Complete(r))
}

// waker asks for a look at every ClusterScaler; one question that waits already is enough.
func waker(all chan<- event.GenericEvent) func() {
	return func() {
		select {
		case all <- event.GenericEvent{Object: &v1alpha1.ClusterScaler{}}:
		default:
		}
	}
}

// Reconcile looks at one ClusterScaler's target, thinks about each component, acts and tells.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	cs := &v1alpha1.ClusterScaler{}
	if err := r.Client.Get(ctx, request.NamespacedName, cs, client.UnsafeDisableDeepCopy); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !cs.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, nil
	}
	target, views, err := r.consider(ctx, cs)
	if err != nil {
		return reconcile.Result{}, err
	}
	if target.behind {
		return reconcile.Result{RequeueAfter: settle}, nil
	}
	actErr := r.act(ctx, cs, target, views)
	again, tellErr := r.tell(ctx, cs, target, views, actErr)
	if err := errors.Join(actErr, tellErr); err != nil {
		return reconcile.Result{}, err
	}
	if again > soon { // or it would keep the priority of its last event, also in sweeps
		return reconcile.Result{RequeueAfter: again, Priority: new(handler.LowPriority)}, nil
	}
	return reconcile.Result{RequeueAfter: again}, nil
}

// consider looks at the target and thinks about it. All that it needs is in memory.
func (r *Reconciler) consider(ctx context.Context, cs *v1alpha1.ClusterScaler) (t target, views []view, err error) {
	lane := r.lanes.of(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(cs)})
	lane <- struct{}{}
	defer func() { <-lane }()
	if t, err = r.find(ctx, cs); err != nil {
		return t, nil, fmt.Errorf("finding the target: %w", err)
	}
	if err := r.govern(ctx, cs, &t); err != nil {
		return t, nil, fmt.Errorf("finding its policies: %w", err)
	}
	if t.behind {
		return t, nil, nil
	}
	if t.records, err = r.records(ctx, cs); err != nil {
		return t, nil, fmt.Errorf("finding its records: %w", err)
	}
	if views, err = r.observe(ctx, cs, t); err != nil {
		return t, nil, fmt.Errorf("observing: %w", err)
	}
	if err := r.decide(ctx, cs, t, views); err != nil {
		return t, nil, fmt.Errorf("observing the fleet: %w", err)
	}
	return t, views, nil
}

// settle is the time for what was written to come back through the watch.
const settle = 20 * time.Millisecond
