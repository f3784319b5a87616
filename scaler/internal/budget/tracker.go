package budget

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// maxWindow is the longest window that a budget can have (see FleetBudget in api/v1alpha1).
const maxWindow = 24 * time.Hour

// Tracker tracks each budget's usage and the components that wait for a scale-down. It is safe for concurrent use.
type Tracker struct {
	mu sync.Mutex

	defaults     fleet.Policy // applies where no ScalingPolicy sets a value
	policy       fleet.Policy
	policies     map[types.NamespacedName]*v1alpha1.ScalingPolicy
	activePolicy *v1alpha1.ScalingPolicy // the source of policy; nil if there is none

	scalers    map[types.NamespacedName]scalerInfo
	tenants    map[types.NamespacedName]tenantInfo
	candidates map[fleet.Key]candidate

	// Budget entries that a ScalingRecord confirms, by the name of the record.
	scaleDowns     map[types.NamespacedName]entry
	disruptions    map[types.NamespacedName]entry
	addedReplicas  map[types.NamespacedName]entry
	raisedRequests map[types.NamespacedName]entry
	dryRuns        map[fleet.Key]dryRun
	reserved       []entry // not yet confirmed by a record
	failed         []entry // scale-downs that recently could not be written
	lastExpiry     time.Time

	schedule         fleet.Schedule
	queueStates      map[fleet.Key]model.QueueState // each candidate's state in the schedule
	admittedAt       map[fleet.Key]time.Time        // when the queue admitted a scale-down that has not happened yet
	missedAt         map[fleet.Key]time.Time        // when an admitted scale-down failed or timed out
	scheduled        bool                           // the first schedule has been computed
	dirty            bool                           // the schedule is out of date
	reservationCount int                            // detects a reservation made while a schedule was computed

	silent bool // set by the Scheduler if another shard exports the queue's metrics and events
}

type scalerInfo struct {
	tenant    string // empty for plain workloads
	labels    map[string]string
	queued    []string // components in the scale-down queue
	deletedAt time.Time
}

type tenantInfo struct {
	labels    map[string]string
	deletedAt time.Time
}

// candidate is a component in the scale-down queue.
type candidate struct {
	fleet.Candidate
	size model.Size // its current size
}

// entry is one decision that counts against at least one budget.
type entry struct {
	key           fleet.Key
	at            time.Time
	rolledBackAt  time.Time
	scaleDown     bool
	disruptive    bool
	addsReplica   bool
	raisesRequest bool
	dryRun        bool
}

func (e entry) usesBudget() bool {
	return e.scaleDown || e.disruptive || e.addsReplica || e.raisesRequest
}

func (e entry) expired(now time.Time) bool {
	return now.Sub(e.at) > maxWindow && now.Sub(e.rolledBackAt) > maxWindow
}

// dryRun is a scale-down in DryRun mode. It is recorded repeatedly, but passes through the queue only once.
type dryRun struct {
	from        model.Size
	first, last time.Time
}

// NewTracker returns an empty Tracker. The defaults apply where no ScalingPolicy sets a value.
func NewTracker(defaults fleet.Policy) *Tracker {
	return &Tracker{
		defaults:       defaults,
		policy:         defaults,
		policies:       map[types.NamespacedName]*v1alpha1.ScalingPolicy{},
		scalers:        map[types.NamespacedName]scalerInfo{},
		tenants:        map[types.NamespacedName]tenantInfo{},
		candidates:     map[fleet.Key]candidate{},
		scaleDowns:     map[types.NamespacedName]entry{},
		disruptions:    map[types.NamespacedName]entry{},
		addedReplicas:  map[types.NamespacedName]entry{},
		raisedRequests: map[types.NamespacedName]entry{},
		dryRuns:        map[fleet.Key]dryRun{},
		queueStates:    map[fleet.Key]model.QueueState{},
		admittedAt:     map[fleet.Key]time.Time{},
		missedAt:       map[fleet.Key]time.Time{},
		dirty:          true,
	}
}

// groupOf returns the value of the groupBy label on the component's TenantCluster, or on its ClusterScaler for a plain
// workload. The caller holds the lock.
func (t *Tracker) groupOf(key fleet.Key) string {
	if t.policy.GroupBy == "" {
		return ""
	}
	scaler := t.scalers[types.NamespacedName{Namespace: key.Namespace, Name: key.Name}]
	if scaler.tenant == "" {
		return scaler.labels[t.policy.GroupBy]
	}
	return t.tenants[types.NamespacedName{Namespace: key.Namespace, Name: scaler.tenant}].labels[t.policy.GroupBy]
}

// dryRunReported reports whether a dry-run scale-down from this size was recently recorded. The caller holds the lock.
func (t *Tracker) dryRunReported(key fleet.Key, from model.Size, now time.Time) bool {
	run, found := t.dryRuns[key]
	return found && run.from == from && now.Sub(run.last) < maxWindow
}
