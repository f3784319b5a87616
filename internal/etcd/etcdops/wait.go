package etcdops

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

const pollInterval = 500 * time.Millisecond

// Progress receives a line whenever the state of an operation changes.
type Progress func(line string)

// object is a pointer to an API type with conditions.
type object[T any] interface {
	*T
	client.Object
	GetConditions() []metav1.Condition
}

// await polls an object until done returns true or an error, and returns the last state that it read. It reports the
// Ready condition as progress, and keeps retrying during an outage of the API server.
func await[T any, P object[T]](
	ctx context.Context, c client.Reader, current P, name string, progress Progress, done func(P) (bool, error),
) (P, error) {
	lastLine := "the master-operator has not reported on it"
	report := func(line string) {
		line = render.Sanitize(line)
		if line != lastLine {
			lastLine = line
			progress(line)
		}
	}
	err := wait.PollUntilContextCancel(ctx, pollInterval, true, func(ctx context.Context) (bool, error) {
		latest := P(new(T))
		switch err := c.Get(ctx, client.ObjectKeyFromObject(current), latest); {
		case apierrors.IsNotFound(err), apierrors.IsForbidden(err), apierrors.IsUnauthorized(err):
			return false, fmt.Errorf("waiting for %s: %w", name, err)
		case err != nil && ctx.Err() == nil:
			report("retrying: " + err.Error())
			return false, nil
		case err != nil:
			return false, ctx.Err()
		}
		current = latest
		finished, err := done(current)
		if c := progressOf(current.GetConditions(), current.GetGeneration()); c != nil && !finished && err == nil {
			report(c.Reason + ": " + c.Message)
		}
		return finished, err
	})
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		err = fmt.Errorf("stopped waiting for %s, which continues in the cluster (%s): %w", name, lastLine, err)
	}
	return current, err
}

// progressOf returns Ready, unless that still reports success for the spec before the request. It may return nil.
func progressOf(all []metav1.Condition, generation int64) *metav1.Condition {
	ready := apimeta.FindStatusCondition(all, v1alpha1.ReadyCondition)
	if ready != nil && ready.Status == metav1.ConditionTrue && ready.ObservedGeneration < generation {
		return apimeta.FindStatusCondition(all, v1alpha1.ReconcilingCondition)
	}
	return ready
}

// stalledMessage describes the Stalled condition if it is true for the current spec, and returns "" otherwise.
func stalledMessage[T any, P object[T]](o P) string {
	c := apimeta.FindStatusCondition(o.GetConditions(), v1alpha1.StalledCondition)
	if c == nil || c.Status != metav1.ConditionTrue || c.ObservedGeneration < o.GetGeneration() {
		return ""
	}
	return render.Sanitize(c.Reason + ": " + c.Message)
}
