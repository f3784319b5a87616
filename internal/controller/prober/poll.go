package prober

import (
	"context"
	"time"

	"github.com/fluxcd/pkg/runtime/jitter"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Pass does all of a controller's work for an object. It returns when the next one is due, or 0 for never.
type Pass func(context.Context) (wait time.Duration, atRest bool, _ error)

// Poll is for a controller whose every step talks to the tenant, so that a check would be no cheaper than the work. The
// prober runs the pass, and repeats it as the check for as long as the object stays at rest.
func Poll(ctx context.Context, pass Pass) (reconcile.Result, error) {
	return Observe(ctx, func(ctx context.Context) Step {
		wait, atRest, err := pass(ctx)
		switch {
		case err != nil:
			return Done(reconcile.Result{}, err)
		case !atRest:
			return Done(reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(wait)}, nil)
		}
		return func(ctx context.Context) (reconcile.Result, error) { return Repeat(ctx, wait, pass), nil }
	})
}

// Repeat is Poll for an object that is known to be at rest.
func Repeat(ctx context.Context, period time.Duration, pass Pass) reconcile.Result {
	return Rest(ctx, period, func(ctx context.Context) bool {
		wait, atRest, err := pass(ctx)
		return err == nil && atRest && wait == period
	})
}
