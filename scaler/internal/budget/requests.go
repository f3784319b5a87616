package budget

import (
	"fmt"
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// requestsBlocked returns why raising a request must wait for the budget, or "". The caller holds the lock.
func (t *Tracker) requestsBlocked(group string, now time.Time) string {
	if !t.scheduled {
		return "the fleet's budget for larger requests is still being loaded"
	}
	scope, b := t.exhausted(t.raisedRequests, group, now,
		func(e entry) bool { return e.raisesRequest }, func(b fleet.Budgets) fleet.Budget { return b.Requests })
	if scope == "" {
		return ""
	}
	return fmt.Sprintf("%s has used its budget of %d larger requests per %s (requests in spec.fleet)",
		scope, b.Count, model.ShortDuration(b.Within))
}

// expireRequests drops the raised requests that are older than every budget window. They expire sooner than other
// entries, because the whole fleet may be waiting to raise its requests. The caller holds the lock.
func (t *Tracker) expireRequests(now time.Time) {
	longest := max(t.policy.Fleet.Requests.Within, t.policy.PerGroup.Requests.Within)
	for _, group := range t.policy.Groups {
		longest = max(longest, group.Requests.Within)
	}
	maps.DeleteFunc(t.raisedRequests, func(_ types.NamespacedName, e entry) bool { return now.Sub(e.at) > longest })
}
