package scaler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/access"
	"github.com/metapilot/metapilot/scaler/internal/budget"
	"github.com/metapilot/metapilot/scaler/internal/enqueue"
	"github.com/metapilot/metapilot/scaler/internal/history"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/status"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/internal/telemetry"
	"github.com/metapilot/metapilot/scaler/internal/uptime"
	"github.com/metapilot/metapilot/scaler/sizetable"
	"github.com/metapilot/metapilot/scaler/source"
)

// cacheSyncDelay is how long a write takes to appear in the informer cache.
const cacheSyncDelay = 20 * time.Millisecond

// Reconciler scales the components of every ClusterScaler. Set its exported fields, then call SetupWithManager.
type Reconciler struct {
	Client   client.Client // reads from the cache
	Live     client.Reader // reads from the API server
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Sources  []source.Source
	Budget   Budget
	Workers  int             // concurrent reconciles
	Sizes    sizetable.Table // minimum sizes by cluster scale
	Records  int             // approximate limit on ScalingRecords in the fleet; it overrides spec.records.keep
	// SizeInTemplate is true if the master-operator replaces the pods of tenants to resize them.
	SizeInTemplate bool
	// LeaseNamespace holds the Lease that records the scaler's uptime. If it is empty, no Lease is kept, and the status
	// of each oversized target is written several times an hour instead.
	LeaseNamespace string

	checkPeriod time.Duration // set only by tests

	access   *access.Reviewer
	checker  *enqueue.Checker
	cpu      *enqueue.CPULimiter
	targets  *target.Resolver
	writes   *target.Writes
	observer *observe.Observer
	booster  *observe.BoostAllocator
	budgets  *budget.Tracker
	ledger   *budget.Ledger
	history  *history.Store
	status   *status.Writer
	reporter *telemetry.Reporter
	uptime   *uptime.Tracker
}

// Budget allows Moves disruptive changes across the fleet per period Within. A ScalingPolicy can override it.
type Budget struct {
	Moves  int
	Within time.Duration
}

// evaluation is what a reconcile has read and decided before it writes anything.
type evaluation struct {
	target    *target.Target
	records   []*v1alpha1.ScalingRecord
	uptime    uptime.History
	decisions []decision // one for each component of the target
}

// Reconcile scales the target of one ClusterScaler.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	cs := &v1alpha1.ClusterScaler{}
	if err := r.Client.Get(ctx, request.NamespacedName, cs, client.UnsafeDisableDeepCopy); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !cs.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, nil
	}
	leave, ok := target.Enter(ctx, cs) // ok is false if this shard may not write for the ClusterScaler
	if !ok {
		return reconcile.Result{}, nil
	}
	defer leave()
	return r.scale(ctx, request, cs)
}

func (r *Reconciler) scale(
	ctx context.Context, request reconcile.Request, cs *v1alpha1.ClusterScaler,
) (reconcile.Result, error) {
	e, err := r.evaluate(ctx, cs, forReconcile)
	if err != nil {
		isNew := r.Clock.Since(cs.CreationTimestamp.Time) < enqueue.RecentWindow
		r.checker.Schedule(request, isNew) // the periodic check also retries, which limits the backoff
		return reconcile.Result{}, err
	}
	r.checker.Schedule(request, e.needsFrequentChecks(r.Clock.Now()))
	if e.target.CacheStale {
		return reconcile.Result{RequeueAfter: cacheSyncDelay}, nil
	}

	var requeue enqueue.Requeue
	results, actErr := r.act(ctx, cs, e)
	recordsErr := r.updateRecords(ctx, cs, e, results, &requeue)
	pruneErr := r.history.Prune(ctx, cs, e.records)
	statusErr := r.report(ctx, cs, e, results, actErr)
	if apierrors.IsConflict(statusErr) { // the cached ClusterScaler is stale
		statusErr = nil
		requeue.Within(cacheSyncDelay)
	}
	if err := errors.Join(actErr, recordsErr, pruneErr, statusErr); err != nil {
		return reconcile.Result{}, err
	}
	for i := range results {
		requeue.Within(e.decisions[i].plan.Recheck)
		requeue.Within(results[i].recheck)
	}
	return requeue.Result(), nil
}

// evaluate resolves the target, observes its components and plans their sizes. It reads only from memory.
func (r *Reconciler) evaluate(ctx context.Context, cs *v1alpha1.ClusterScaler, purpose purpose) (*evaluation, error) {
	key := client.ObjectKeyFromObject(cs)
	if purpose == forReconcile { // evaluation is CPU-bound; the Checker limits its own concurrency
		release := r.cpu.Acquire(reconcile.Request{NamespacedName: key})
		defer release()
	}
	t, err := r.targets.Resolve(ctx, cs)
	if err != nil {
		return nil, fmt.Errorf("resolving the target: %w", err)
	}
	if t.CacheStale {
		return &evaluation{target: t}, nil
	}
	records, err := r.history.List(ctx, cs)
	if err != nil {
		return nil, fmt.Errorf("listing ScalingRecords: %w", err)
	}
	up := r.uptime.Observe(r.Clock.Now())
	observations, err := r.observer.Observe(ctx, cs, t, records, &up)
	if err != nil {
		return nil, fmt.Errorf("observing the target: %w", err)
	}
	decisions, err := r.decide(ctx, key, t, observations, purpose)
	if err != nil {
		return nil, fmt.Errorf("reading quotas and nodes: %w", err)
	}
	return &evaluation{target: t, records: records, uptime: up, decisions: decisions}, nil
}

// updateRecords updates the status of earlier ScalingRecords with the outcome of their decisions.
func (r *Reconciler) updateRecords(
	ctx context.Context, cs *v1alpha1.ClusterScaler, e *evaluation, results []result, requeue *enqueue.Requeue,
) error {
	if tc := e.target.Tenant; tc != nil && tc.Status.Hibernation != nil { // Starting pods cannot show whether a size is right.
		return nil
	}
	onChange := func(rec *v1alpha1.ScalingRecord, next *v1alpha1.ScalingRecordStatus) {
		r.reporter.RecordChanged(subject(cs, e.target), rec, next)
	}
	var errs []error
	for i := range e.decisions {
		d := &e.decisions[i]
		recheck, err := r.history.SyncStatuses(ctx, d.observation.Records, &results[i].state, &d.policy, onChange)
		requeue.Within(recheck)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// report writes the status, and emits events about what is new in it.
func (r *Reconciler) report(
	ctx context.Context, cs *v1alpha1.ClusterScaler, e *evaluation, results []result, actErr error,
) error {
	if slices.ContainsFunc(results, func(res result) bool { return res.deferred }) {
		return nil // the status would describe a change that was not made
	}
	r.access.SetFault(cs, e.target)
	next := r.buildStatus(cs, e, results, actErr)
	written, err := r.status.Write(ctx, cs, &next)
	if written {
		r.reporter.StatusChanged(subject(cs, e.target), &next, r.Clock.Now())
	}
	return err
}

func (r *Reconciler) buildStatus(
	cs *v1alpha1.ClusterScaler, e *evaluation, results []result, actErr error,
) v1alpha1.ClusterScalerStatus {
	in := status.Input{Scaler: cs, Target: e.target, ActErr: actErr, Uptime: e.uptime, Now: r.Clock.Now()}
	for i := range e.decisions {
		d := &e.decisions[i]
		in.Components = append(in.Components, status.Component{
			Observation: d.observation, Plan: &d.plan, Preview: d.preview,
			State: &results[i].state, Record: results[i].record,
		})
	}
	return status.Build(&in)
}

func subject(cs *v1alpha1.ClusterScaler, t *target.Target) telemetry.Subject {
	return telemetry.Subject{Scaler: cs, Tenant: t.Tenant}
}
