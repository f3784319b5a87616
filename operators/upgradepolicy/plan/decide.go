package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/units"
)

// busyRecheck is the polling interval during upgrades, to detect timeouts. Any other change triggers a watch.
const busyRecheck = 30 * time.Second

// Observed is the state of one namespace. The policies must be current. A tenant may come from a stale cache, but must not
// predate an upgrade attempt that a policy has admitted.
type Observed struct {
	Now      time.Time
	Policies []v1alpha1.UpgradePolicy
	Tenants  []*v1alpha1.TenantCluster
}

// Plan has the new status of each policy, in the order of Observed.Policies, with the conditions to set.
type Plan struct {
	Statuses []v1alpha1.UpgradePolicyStatus
	// Recheck is when to decide again; 0 if only a change matters.
	Recheck time.Duration
}

// budget tracks one policy during a decision: its used upgrade slots (spec.maxConcurrent), failures and canaries.
type budget struct {
	policy *v1alpha1.UpgradePolicy
	selectors
	status    v1alpha1.UpgradePolicyStatus
	upgrading []string
	failures  []string
	// canaryFailed stops upgrades whatever maxFailures is.
	canaryFailed bool
	gate         canaryGate
	// These are the first causes for which this policy, and for which any policy, did not admit a queued tenant.
	ownObstacle, otherObstacle obstacle
}

// obstacle keeps a tenant from being admitted. The zero value is none.
type obstacle struct {
	reason, message string
	needsUser       bool
}

// Decide admits queued tenants. All policies are decided together: a tenant takes a slot in each that selects it, or in
// none, so that overlapping policies cannot block each other with half-admitted tenants.
func Decide(o Observed) Plan {
	budgets := make([]*budget, len(o.Policies))
	for i := range o.Policies {
		budgets[i] = &budget{policy: &o.Policies[i], selectors: selectorsOf(&o.Policies[i])}
	}
	tenants := slices.SortedFunc(slices.Values(o.Tenants), func(a, b *v1alpha1.TenantCluster) int {
		return strings.Compare(a.Name, b.Name)
	})
	var queue []candidate
	for _, t := range tenants {
		selecting := slices.DeleteFunc(slices.Clone(budgets), func(b *budget) bool { return !b.tenants.Matches(labels.Set(t.Labels)) })
		if c := (candidate{t, selecting}); t.DeletionTimestamp.IsZero() && c.addToCounters(o.Now) {
			queue = append(queue, c)
		}
	}
	slices.SortStableFunc(queue, func(a, b candidate) int {
		return a.tenant.Status.Upgrade.PhaseStartedAt.Compare(b.tenant.Status.Upgrade.PhaseStartedAt.Time)
	})
	for _, c := range queue {
		c.admitIfPossible(o.Now)
	}
	var p Plan
	for _, b := range budgets {
		b.status.Conditions = b.conditions()
		slices.SortFunc(b.status.Admitted, func(x, y v1alpha1.AdmittedUpgrade) int { return strings.Compare(x.Name, y.Name) })
		p.Statuses = append(p.Statuses, b.status)
		if wait := b.recheck(o.Now); wait > 0 {
			p.Recheck = min(wait, cmp.Or(p.Recheck, wait))
		}
	}
	return p
}

// candidate is a tenant with the policies that select it.
type candidate struct {
	tenant  *v1alpha1.TenantCluster
	budgets []*budget
}

// addToCounters counts the tenant in its policies, and reports whether it waits for admission. An upgrade that began
// before a policy existed counts too. A tenant that only some of its policies have admitted counts as waiting.
func (c candidate) addToCounters(now time.Time) (queued bool) {
	t, u := c.tenant, c.tenant.Status.Upgrade
	admitted := u.InProgress() || !slices.ContainsFunc(c.budgets, func(b *budget) bool { return !admits(b.policy, t) })
	for _, b := range c.budgets {
		b.status.Tenants++
		if !t.Awake() {
			continue
		}
		b.observe(t, now)
		switch {
		case admitted:
			b.takeSlot(t)
		case u.Pending():
			b.status.Waiting++
			if len(u.BlockedBy) > 0 {
				b.status.Blocked++
			}
		}
	}
	return !admitted && t.Awake() && u.Pending() && u.Phase == v1alpha1.UpgradeQueued
}

func (c candidate) admitIfPossible(now time.Time) {
	blockingPolicy := ""
	for _, b := range c.budgets {
		if found := b.obstacleFor(c.tenant, now); found.reason != "" {
			blockingPolicy = b.policy.Name
			b.ownObstacle = cmp.Or(b.ownObstacle, found)
		}
	}
	for _, b := range c.budgets {
		if blockingPolicy == "" {
			b.status.Waiting--
			b.takeSlot(c.tenant)
		} else if b.otherObstacle.reason == "" {
			b.otherObstacle = obstacle{reason: reasonOtherPolicy, message: c.tenant.Name + " waits for UpgradePolicy " + blockingPolicy}
		}
	}
}

func (b *budget) takeSlot(t *v1alpha1.TenantCluster) {
	b.status.Upgrading++
	b.status.Admitted = append(b.status.Admitted, attemptOf(t))
	b.upgrading = append(b.upgrading, t.Name)
}

func (b *budget) isCanary(t *v1alpha1.TenantCluster) bool {
	return b.canaries.Matches(labels.Set(t.Labels))
}

func (b *budget) observe(t *v1alpha1.TenantCluster, now time.Time) {
	if b.isCanary(t) {
		b.gate.add(t, b.policy)
	}
	if cause := failure(t, b.policy, now); cause != "" {
		b.status.Failed++
		b.failures = append(b.failures, t.Name+" "+cause)
		b.canaryFailed = b.canaryFailed || b.isCanary(t)
	}
}

// policyObstacle returns the obstacle that keeps the policy from admitting any tenant, or the zero value.
func (b *budget) policyObstacle() obstacle {
	switch {
	case b.err != nil:
		return obstacle{reasonInvalidSelector, "no upgrade starts, because " + b.err.Error(), true}
	case b.canaryFailed || b.status.Failed > b.policy.Spec.MaxFailures:
		return obstacle{reasonUpgradeFailed, "no further upgrade starts, because " + units.Abridge(b.failures, namesInMessage, "; ") +
			"; repair the tenant or exclude it from the selector, and upgrades continue", true}
	case b.policy.Spec.Paused:
		return obstacle{reason: reasonPaused, message: "spec.paused is set"}
	}
	return obstacle{}
}

// obstacleFor returns the first obstacle to admitting a tenant, or the zero value.
func (b *budget) obstacleFor(t *v1alpha1.TenantCluster, now time.Time) obstacle {
	found := b.policyObstacle()
	if b.policy.Spec.Canaries != nil && !b.isCanary(t) {
		found = cmp.Or(found, b.gate.obstacleFor(t, now))
	}
	if b.status.Upgrading >= max(b.policy.Spec.MaxConcurrent, 1) {
		found = cmp.Or(found, obstacle{reason: reasonUpgrading, message: "spec.maxConcurrent is reached"})
	}
	return found
}

func (b *budget) recheck(now time.Time) time.Duration {
	if b.status.Waiting == 0 && b.status.Upgrading == 0 {
		return 0
	}
	if soak := b.gate.soakedAt.Sub(now); soak > 0 {
		return min(soak, busyRecheck)
	}
	return busyRecheck
}
