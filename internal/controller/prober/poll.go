package prober

import (
	"context"
	"time"

	"github.com/fluxcd/pkg/runtime/jitter"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Pass does all of a controller's work for an object. wait is the time until the next pass, or 0 for never. converged is
// true if the object is in its desired state.
type Pass func(context.Context) (wait time.Duration, converged bool, _ error)

// Poll is for a controller in which every step calls the tenant. It runs pass outside the workers (see Observe), and
// then repeats it without a reconcile for as long as the object stays converged (see PollWhileUnchanged).
func Poll(ctx context.Context, pass Pass) (reconcile.Result, error) {
	return Observe(ctx, func(ctx context.Context) Step {
		wait, converged, err := pass(ctx)
		switch {
		case err != nil:
			return Done(reconcile.Result{}, err)
		case !converged:
			return Done(reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(wait)}, nil)
		}
		return func(ctx context.Context) (reconcile.Result, error) { return Repeat(ctx, wait, pass), nil }
	})
}

// Repeat is like Poll, for an object that is already in its desired state: the first pass runs after the period.
func Repeat(ctx context.Context, period time.Duration, pass Pass) reconcile.Result {
	return PollWhileUnchanged(ctx, period, func(ctx context.Context) bool {
		wait, converged, err := pass(ctx)
		return err == nil && converged && wait == period
	})
}
