package plan

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// StartQueuedReason is the reason of Ready and Reconciling while a new or waking tenant waits for others to start.
const StartQueuedReason = "StartQueued"

// StartQueueState is a tenant's place in the queue. The zero value is that of a tenant that does not wait.
type StartQueueState struct {
	Position int // 1 for the next tenant
	Slots    int // tenants that may start at the same time
}

func startQueueStatus(o Observed, desired []metav1.Condition) []metav1.Condition {
	if o.StartQueue.Position == 0 || tenant.IsTrue(desired, v1alpha1.StalledCondition) {
		return desired
	}
	return inProgress(desired, StartQueuedReason, fmt.Sprintf(
		"waiting for other tenants to start; at most %d start at the same time (--max-starting-tenants)", o.StartQueue.Slots))
}
