// Package overload protects tenants that have API gateways from list storms, in which one client overloads the API
// servers with expensive requests. It reads the gateways' client statistics, records a rule against the client, applies
// the rule in mode Auto, and records its effect.
//
// It is a controller of its own because it waits for the network, which the sizing controller never does. It owns
// TenantCluster.spec.apiGateway.automaticRules and the ScalingRecords with the decision Protect.
package overload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/scaler/internal/history"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// FieldManager owns the automatic rules. It differs from the manager of spec.sizing, or each apply would remove the
// other's fields.
const FieldManager = "cluster-scaler-list-storms"

const (
	// The gateways' list budget contains a storm from its first request, so polling can be slow between storms.
	idlePeriod   = 25 * time.Second
	activePeriod = 3 * time.Second
	// The shortest intervals over which the load is measured before and after a rule.
	beforeSpan = 2 * time.Second
	afterSpan  = 20 * time.Second
	// drainTime lets the requests that were queued before a rule finish, so that they do not count as load under it.
	drainTime = 10 * time.Second
	// baselineTTL is how long the first snapshot of a measurement is kept.
	baselineTTL = 45 * time.Second
	workers     = 32
)

// Reconciler handles the list storms of each ClusterScaler's tenant.
type Reconciler struct {
	client    client.Client
	recorder  events.EventRecorder
	clock     clock.PassiveClock
	targets   *target.Resolver
	history   *history.Store
	tenants   tenantReader
	baselines *utilcache.LRUExpireCache // *snapshot by the UID of a tenant or a record
}

// New returns a Reconciler. c reads from the cache, and live from the API server.
func New(
	c client.Client, live client.Reader, recorder events.EventRecorder, clock clock.PassiveClock,
	targets *target.Resolver, records *history.Store,
) *Reconciler {
	return &Reconciler{
		client: c, recorder: recorder, clock: clock, targets: targets, history: records,
		tenants:   &podReader{secrets: live, clients: utilcache.NewLRUExpireCache(maxTenants)},
		baselines: utilcache.NewLRUExpireCacheWithClock(maxTenants, clock),
	}
}

// SetupWithManager registers the controller. scalersOf maps a TenantCluster to its ClusterScalers.
func (r *Reconciler) SetupWithManager(m ctrl.Manager, scalersOf handler.MapFunc) error {
	specChanged := predicate.GenerationChangedPredicate{}
	diagnosed := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		return hasListStormCause(e.ObjectNew.(*v1alpha1.ClusterScaler)) &&
			!hasListStormCause(e.ObjectOld.(*v1alpha1.ClusterScaler))
	}}
	gate := target.NewGate(r.client)
	return ctrl.NewControllerManagedBy(m).Named("liststorm").WatchesRawSource(gate).
		For(&v1alpha1.ClusterScaler{}, builder.WithPredicates(predicate.Or(specChanged, diagnosed))).
		Watches(&v1alpha1.TenantCluster{}, handler.EnqueueRequestsFromMapFunc(scalersOf), builder.WithPredicates(specChanged)).
		WithOptions(backoff.Options(workers)).
		Complete(gate.Wrap(r))
}

// Reconcile handles the tenant of one ClusterScaler.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	cs, err := r.protectedScaler(ctx, request)
	if cs == nil || err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	leave, ok := target.Enter(ctx, cs)
	if !ok {
		return reconcile.Result{}, nil
	}
	defer leave()
	return r.protect(ctx, cs)
}

// protect observes a tenant's gateways and acts on the result. It requeues sooner while a storm is being handled.
func (r *Reconciler) protect(ctx context.Context, cs *v1alpha1.ClusterScaler) (reconcile.Result, error) {
	idle := reconcile.Result{RequeueAfter: wait.Jitter(idlePeriod, 0.2)}
	active := reconcile.Result{RequeueAfter: activePeriod}
	t, err := r.targets.Resolve(ctx, cs)
	switch {
	case err != nil:
		return reconcile.Result{}, err
	case t.CacheStale:
		return active, nil
	case t.Tenant == nil || t.Tenant.Spec.APIGateway == nil || t.Immutable != "":
		return idle, nil
	}
	o, err := r.observe(ctx, cs, t)
	if err != nil {
		return reconcile.Result{}, err
	}
	busy, err := r.act(ctx, o, t)
	switch {
	case apierrors.IsConflict(err), err == nil && busy:
		return active, nil
	case err != nil:
		return reconcile.Result{}, err
	}
	return idle, nil
}

// protectedScaler returns the ClusterScaler if its tenant has gateways, and otherwise nil.
func (r *Reconciler) protectedScaler(ctx context.Context, request reconcile.Request) (*v1alpha1.ClusterScaler, error) {
	cs, tenant := &v1alpha1.ClusterScaler{}, &v1alpha1.TenantCluster{}
	err := r.client.Get(ctx, request.NamespacedName, cs, client.UnsafeDisableDeepCopy)
	if err != nil || target.TenantOf(cs) == "" || !cs.DeletionTimestamp.IsZero() {
		return nil, err
	}
	key := client.ObjectKey{Namespace: cs.Namespace, Name: target.TenantOf(cs)}
	if err := r.client.Get(ctx, key, tenant, client.UnsafeDisableDeepCopy); err != nil || tenant.Spec.APIGateway == nil {
		return nil, err
	}
	return cs, nil
}

func (r *Reconciler) observe(ctx context.Context, cs *v1alpha1.ClusterScaler, t *target.Target) (*observed, error) {
	o := &observed{now: r.clock.Now(), scaler: cs, tenant: t.Tenant, policy: &t.Layers.Of(apiServer).Policy}
	records, err := r.history.List(ctx, cs)
	if err != nil {
		return nil, err
	}
	o.records = slices.DeleteFunc(records, func(rec *v1alpha1.ScalingRecord) bool {
		return rec.Spec.Rule == nil || rec.Spec.TargetUID != t.Tenant.UID
	})
	if o.policy.ListStorms != model.Off && t.Tenant.Status.Hibernation == nil {
		o.reports, err = r.tenants.reports(ctx, t)
		o.merged = o.reports.merged()
		o.suspects = findStorms(o.merged.Clients, suspectSeconds)
	}
	return o, err
}

// act records new rules, writes the desired rules to the TenantCluster, and updates the records' statuses. Recording
// comes first, so that a restart in between loses nothing. busy is true if the tenant needs another reconcile soon.
func (r *Reconciler) act(ctx context.Context, o *observed, t *target.Target) (busy bool, err error) {
	suspicious := slices.ContainsFunc(o.suspects, o.needsRule)
	if !suspicious {
		r.baselines.Remove(t.Tenant.UID)
	} else if err := r.recordStorm(ctx, o, t); err != nil {
		return false, err
	}
	if err := r.storeRules(ctx, o.tenant, o.desiredRules()); err != nil {
		return false, err
	}
	for _, rec := range o.records {
		inProgress, updateErr := r.updateRecord(ctx, o, t, rec)
		busy, err = busy || inProgress, errors.Join(err, updateErr)
	}
	return busy || suspicious, err
}

// measureLoad returns the load between the snapshot stored under key and a new one, which replaces it. It returns nil
// on the first call, and until the stored snapshot is at least span old.
func (r *Reconciler) measureLoad(
	ctx context.Context, o *observed, t *target.Target, key any, span time.Duration,
) (*interval, error) {
	cached, found := r.baselines.Get(key)
	if found && r.clock.Since(cached.(*snapshot).at) < span {
		return nil, nil
	}
	current, err := r.tenants.snapshot(ctx, t, r.clock.Now())
	if err != nil {
		return nil, err
	}
	current.reports = o.reports
	r.baselines.Add(key, current, baselineTTL)
	if !found {
		return nil, nil
	}
	return current.since(cached.(*snapshot)), nil
}

// recordStorm records a rule if a storm is going on. The interval that shows this also gives the load before the rule.
func (r *Reconciler) recordStorm(ctx context.Context, o *observed, t *target.Target) error {
	latest, err := r.measureLoad(ctx, o, t, t.Tenant.UID, beforeSpan)
	if latest == nil {
		return err
	}
	rec := o.propose(latest)
	if rec == nil {
		return nil
	}
	if created, err := r.history.Create(ctx, rec); !created {
		return err
	}
	reason := "ListStormLimited"
	if rec.Spec.DryRun {
		reason = "ListStormFound"
	}
	r.recorder.Eventf(o.scaler, rec, "Warning", reason, "Protect", "%s", conditions.EventNote(rec.Spec.Reason))
	rec.Status = v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseDecided, Effect: &v1alpha1.RuleEffect{Before: latest.load}}
	o.records = append(o.records, rec)
	return r.history.SetStatus(ctx, rec, rec.Status)
}

// storeRules writes spec.apiGateway.automaticRules. The resource version is a precondition, so that the write never
// brings back a removed spec.apiGateway.
func (r *Reconciler) storeRules(ctx context.Context, tc *v1alpha1.TenantCluster, rules []v1alpha1.APIGatewayRule) error {
	if equality.Semantic.DeepEqual(rules, tc.Spec.APIGateway.AutomaticRules) {
		return nil
	}
	u := &unstructured.Unstructured{Object: map[string]any{}}
	if len(rules) > 0 {
		gateway, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&v1alpha1.APIGateway{AutomaticRules: rules})
		if err != nil {
			return err
		}
		u.Object["spec"] = map[string]any{"apiGateway": gateway}
	}
	u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	u.SetNamespace(tc.Namespace)
	u.SetName(tc.Name)
	u.SetResourceVersion(tc.ResourceVersion)
	err := r.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(u), client.FieldOwner(FieldManager), client.ForceOwnership)
	if apierrors.IsInvalid(err) && len(rules) == 0 {
		// Server-side apply turns another manager's apiGateway into an invalid null when it removes its last field.
		patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q},"spec":{"apiGateway":{"automaticRules":null}}}`,
			tc.ResourceVersion)
		err = r.client.Patch(ctx, u, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(FieldManager))
	}
	if err != nil {
		return fmt.Errorf("writing spec.apiGateway.automaticRules: %w", err)
	}
	return nil
}

// updateRecord advances a record's status and measures its rule's effect. open is true if it will change again soon.
func (r *Reconciler) updateRecord(
	ctx context.Context, o *observed, t *target.Target, rec *v1alpha1.ScalingRecord,
) (open bool, err error) {
	status := rec.Status.DeepCopy()
	o.advancePhase(rec, status)
	if o.measurable(rec, status) {
		var after *interval
		after, err = r.measureLoad(ctx, o, t, rec.UID, afterSpan)
		if after != nil {
			o.recordEffect(rec, status, after.load)
		}
	}
	if !equality.Semantic.DeepEqual(status, &rec.Status) {
		err = errors.Join(err, r.history.SetStatus(ctx, rec, *status))
	}
	loading := status.Phase == v1alpha1.PhaseApplied && !o.settleTimeElapsed(rec)
	return loading || status.Phase == v1alpha1.PhaseEffective, err
}
