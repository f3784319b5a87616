package plan

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// StartQueuedReason is the reason of Ready and Reconciling while a new or waking tenant waits for others to start.
const StartQueuedReason = "StartQueued"

// StartQueueState is a tenant's place in the queue. The zero value is that of a tenant that does not wait.
type StartQueueState struct {
	Position int // 1 for the next tenant
	Slots    int // tenants that may start at the same time
}

func startQueueFeature() feature {
	return feature{
		adjust: func(o Observed, _ Config) Observed {
			if o.StartQueue.Position > 0 && o.Tenant.Status.Hibernation != nil { // It sleeps until its turn.
				o.Tenant = o.Tenant.DeepCopy()
				o.Tenant.Spec.Hibernate = true
			}
			return o
		},
		hold: func(o Observed, _ Config, _ string) (bool, fault) { return o.StartQueue.Position > 0, fault{} },
		recheck: func(o Observed, _ Plan) time.Duration {
			if q := o.StartQueue; q.Position > 0 && q.Position <= q.Slots {
				return startPeriod
			}
			return 0
		},
		status: startQueueStatus,
	}
}

func startQueueStatus(o Observed, _ Plan, _ *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	if o.StartQueue.Position == 0 || isTrue(desired, v1alpha1.StalledCondition) {
		return desired
	}
	return inProgress(desired, StartQueuedReason, fmt.Sprintf(
		"waiting for other tenants to start; at most %d start at the same time (--max-starting-tenants)", o.StartQueue.Slots))
}
