// Package startqueue limits how many tenants start at the same time.
package startqueue

import (
	"context"
	"maps"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	// startTimeout is how long a tenant keeps its slot, so that one that cannot start does not block the others.
	startTimeout = time.Minute
	// waiterTimeout drops a waiting tenant that is no longer reconciled, because it was deleted.
	waiterTimeout = 30 * time.Second
	// coresPerStart is the CPU that a starting control plane can use.
	coresPerStart = 2
	// capacityPeriod is how long a count of the meta cluster's cores is used.
	capacityPeriod = 5 * time.Minute
	nodePageSize   = 200
)

// Queue limits how many new or waking tenants start at the same time. A control plane needs about a core while it starts,
// and requests a fifth of one. If many share too few cores, their requests time out and are repeated, and all of them
// finish later than they would one by one. The queue is in memory: after a restart, tenants register again.
type Queue struct {
	// Limit is the number of slots. If it is 0, it follows from the cores of the meta cluster's nodes.
	Limit int

	mu       sync.Mutex
	starting map[types.UID]time.Time
	waiting  map[types.UID]waiter

	// countMu is held while nodes are listed. Running tenants need only mu, so they do not wait for that.
	countMu   sync.Mutex
	slots     int
	countedAt time.Time
}

type waiter struct{ since, seen time.Time }

// Input is what the queue needs to know of a tenant.
type Input struct {
	Now    time.Time
	Tenant *v1alpha1.TenantCluster
	Serves bool // its probe has passed
	Empty  bool // it has no workloads yet
}

// Update returns a tenant's place in the queue, or frees its slot. A nil queue has no limit.
func Update(ctx context.Context, q *Queue, apiReader client.Reader, in Input) plan.StartQueueState {
	tc := in.Tenant
	waking := !tc.HibernationRequested() && tc.Status.Hibernation != nil
	switch {
	case q == nil: // There is no limit.
	case tc.Status.Initialization.ControlPlaneInitialized && !waking || in.Serves,
		apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.PausedCondition),
		apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.StalledCondition): // It would only block the others.
		q.release(tc.UID)
	case waking && tc.Status.Hibernation.Phase == v1alpha1.PhaseHibernated, in.Empty && !plan.HasHadData(tc):
		return q.acquire(tc.UID, q.capacity(ctx, apiReader, in.Now), in.Now)
	}
	return plan.StartQueueState{}
}

// acquire gives a tenant a slot, in the order of arrival, or returns its place. With no slots there is no limit.
func (q *Queue) acquire(tenant types.UID, slots int, now time.Time) plan.StartQueueState {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.starting == nil {
		q.starting, q.waiting = map[types.UID]time.Time{}, map[types.UID]waiter{}
	}
	maps.DeleteFunc(q.starting, func(_ types.UID, since time.Time) bool { return now.Sub(since) >= startTimeout })
	maps.DeleteFunc(q.waiting, func(_ types.UID, w waiter) bool { return now.Sub(w.seen) >= waiterTimeout })
	if _, has := q.starting[tenant]; has || slots == 0 {
		return plan.StartQueueState{}
	}
	own, known := q.waiting[tenant]
	if !known {
		own.since = now
	}
	ahead := 0
	for _, w := range q.waiting {
		if w.since.Before(own.since) {
			ahead++
		}
	}
	if ahead < slots-len(q.starting) {
		q.starting[tenant] = now
		delete(q.waiting, tenant)
		return plan.StartQueueState{}
	}
	q.waiting[tenant] = waiter{own.since, now}
	return plan.StartQueueState{Position: ahead + 1, Slots: slots}
}

func (q *Queue) release(tenant types.UID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.starting, tenant)
}

// capacity returns the number of slots; 0 if the meta cluster has no nodes or they cannot be listed.
func (q *Queue) capacity(ctx context.Context, reader client.Reader, now time.Time) int {
	if q.Limit > 0 {
		return q.Limit
	}
	q.countMu.Lock()
	defer q.countMu.Unlock()
	if now.Sub(q.countedAt) < capacityPeriod {
		return q.slots
	}
	cores, err := countCores(ctx, reader)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Cannot count the cores of nodes, so new tenants start without a limit")
	}
	q.slots, q.countedAt = int((cores+coresPerStart-1)/coresPerStart), now
	return q.slots
}

func countCores(ctx context.Context, reader client.Reader) (cores int64, err error) {
	for token := ""; ; {
		var nodes corev1.NodeList
		if err := reader.List(ctx, &nodes, client.Limit(nodePageSize), client.Continue(token)); err != nil {
			return 0, err
		}
		for i := range nodes.Items {
			if !nodes.Items[i].Spec.Unschedulable {
				cores += nodes.Items[i].Status.Allocatable.Cpu().Value()
			}
		}
		token = nodes.Continue
		if token == "" {
			return cores, nil
		}
	}
}
