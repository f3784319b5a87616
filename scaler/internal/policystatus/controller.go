// Package policystatus is the controller that reports, for each ScalingPolicy, how many ClusterScalers it selects and
// what is wrong with it.
//
// Policies can conflict with each other, so one reconcile evaluates all of them. It finishes in one step, which is why a
// ScalingPolicy is either Ready or Stalled and never Reconciling.
package policystatus

import (
	"context"
	"errors"
	"time"

	"github.com/fluxcd/pkg/runtime/predicates"
	"k8s.io/client-go/util/workqueue"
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
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

// debounce delays the reconcile after a change to a ClusterScaler, because each reconcile reads all of them.
const debounce = 5 * time.Second

// allPolicies is the only request that the controller handles.
var allPolicies = reconcile.Request{Name: "all"}

// Reconciler writes the status of ScalingPolicies.
type Reconciler struct {
	client   client.Client
	index    target.Index
	clock    clock.PassiveClock
	calendar *calendar.Calendar
}

// New returns a Reconciler.
func New(c client.Client, index target.Index, clock clock.PassiveClock) *Reconciler {
	return &Reconciler{client: c, index: index, clock: clock, calendar: calendar.New()}
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	immediately := handler.EnqueueRequestsFromMapFunc(func(context.Context, client.Object) []reconcile.Request {
		return []reconcile.Request{allPolicies}
	})
	debounced := handler.Funcs{
		CreateFunc: func(_ context.Context, _ event.CreateEvent, q queue) { q.AddAfter(allPolicies, debounce) },
		UpdateFunc: func(_ context.Context, _ event.UpdateEvent, q queue) { q.AddAfter(allPolicies, debounce) },
		DeleteFunc: func(_ context.Context, _ event.DeleteEvent, q queue) { q.AddAfter(allPolicies, debounce) },
	}
	changedOrRequested := predicate.Or(predicate.GenerationChangedPredicate{}, predicates.ReconcileRequestedPredicate{})
	return ctrl.NewControllerManagedBy(m).Named("scalingpolicy").WithOptions(backoff.Options(1)).
		Watches(&v1alpha1.ScalingPolicy{}, immediately, builder.WithPredicates(changedOrRequested)).
		Watches(&v1alpha1.ClusterScaler{}, debounced, builder.WithPredicates(predicate.LabelChangedPredicate{})).
		Complete(r)
}

// Reconcile evaluates all ScalingPolicies against all ClusterScalers. Only the default shard does.
func (r *Reconciler) Reconcile(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	if !shard.From(ctx).IsDefault() {
		return reconcile.Result{}, nil
	}
	var policies v1alpha1.ScalingPolicyList
	if err := r.client.List(ctx, &policies); err != nil || len(policies.Items) == 0 {
		return reconcile.Result{}, err
	}
	cached := r.index.All()
	scalers := make([]v1alpha1.ClusterScaler, len(cached))
	for i, cs := range cached {
		scalers[i] = *cs
	}
	var errs []error
	for i, finding := range policy.Survey(plan.Defaults(), policies.Items, scalers, target.Components) {
		p := &policies.Items[i]
		errs = append(errs, conditions.Patch(ctx, r.client, p, r.withStatus(p, &finding), actuator.Owner))
	}
	return reconcile.Result{}, errors.Join(errs...)
}
