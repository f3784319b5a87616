// Package backoff sets how soon a failed reconcile is retried.
package backoff

import (
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Max is the longest delay. An object whose reconcile fails is neither probed nor repaired until the next one, so
// controller-runtime's 16 minutes would hide an outage, and delay repairs long after the cause of the error is gone.
const Max = time.Minute

// Options returns the options of a controller with this many workers, whose retries slow down to one in Max.
func Options(workers int) controller.Options {
	return controller.Options{
		MaxConcurrentReconciles: workers,
		RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](5*time.Millisecond, Max),
	}
}
