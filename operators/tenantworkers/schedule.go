package tenantworkers

import (
	"encoding/json"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

const (
	// pollPeriod is how often nodes, sources and DNS are read. It costs up to two requests to the tenant.
	pollPeriod = 30 * time.Second
	// repairPeriod is how often the objects are compared when no input changes. It costs one request for each kind and object.
	repairPeriod = 2 * time.Minute
	// rolloutPeriod replaces both periods while add-ons are rolling out, for at most rolloutWindow after a change.
	rolloutPeriod = 3 * time.Second
	rolloutWindow = 2 * time.Minute
)

// schedule remembers a tenant's last sync, so that unchanged add-ons are skipped. Losing it causes one more sync.
type schedule struct {
	inputs              string // digest
	changedAt, syncedAt time.Time
	settled             bool
}

func (s schedule) wait(now time.Time) time.Duration {
	if !s.settled && now.Sub(s.changedAt) < rolloutWindow {
		return rolloutPeriod
	}
	return pollPeriod
}

// nextSchedule reports whether a sync is due, and returns the schedule as it is afterwards.
func (r *Reconciler) nextSchedule(o plan.Observed, addons []plan.Addon) (next schedule, due bool, err error) {
	tc, now := o.Tenant, r.Clock.Now()
	inputs, err := json.Marshal([]any{tc.UID, tc.Generation, tc.Annotations, o.Nodes, addons})
	if err != nil {
		return next, false, fmt.Errorf("encoding the add-ons: %w", err)
	}
	stored, _ := r.schedules.Load(client.ObjectKeyFromObject(tc))
	next, _ = stored.(schedule)
	if digest := plan.Digest(string(inputs)); digest != next.inputs {
		next = schedule{inputs: digest, changedAt: now}
	}
	if next.settled && now.Sub(next.syncedAt) < repairPeriod && tc.Status.Workers != nil {
		return next, false, nil
	}
	next.syncedAt = now
	return next, true, nil
}
