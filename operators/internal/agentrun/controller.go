package agentrun

import (
	"context"
	"slices"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/operators/internal/watches"
)

// Controller starts to build a controller that runs when an object's spec changes, or on a request by annotation.
func Controller(m ctrl.Manager, name string, kind client.Object) *builder.Builder {
	return ctrl.NewControllerManagedBy(m).Named(name).
		For(kind, builder.WithPredicates(watches.SpecOrRequest))
}

// EnqueueOwner reconciles the object for which an agent with one of the roles runs.
func EnqueueOwner(roles ...string) handler.EventHandler {
	return handler.EnqueueRequestsFromMapFunc(func(_ context.Context, o client.Object) []reconcile.Request {
		labels := o.GetLabels()
		if labels[NameLabel] != Name || !slices.Contains(roles, labels[RoleLabel]) {
			return nil
		}
		return []reconcile.Request{watches.Request(o.GetNamespace(), labels[InstanceLabel])}
	})
}

// Observe runs the steps that fill in the state of a reconcile, in order, and stops at the first that fails.
func Observe[S any](ctx context.Context, state S, steps ...func(context.Context, S) error) error {
	for _, step := range steps {
		if err := step(ctx, state); err != nil {
			return err
		}
	}
	return nil
}
