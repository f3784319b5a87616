package plan

import (
	"cmp"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// RateWindow is the period of the perMinute limits. Stored times are whole seconds, hence the extra one.
const RateWindow = time.Minute + time.Second

// scope is what a limit applies to: the whole fleet, a zone or a tenant.
type scope struct{ kind, name string }

// usage counts the moves of all operations.
type usage struct {
	active, recent map[scope]int32
	// etcds are the EtcdClusters with a move in progress.
	etcds map[string]bool
	// disruptions counts, by PodDisruptionBudget UID, the evictions that the budget's status does not reflect yet.
	disruptions map[types.UID]int32
}

func newUsage() *usage {
	return &usage{
		active: map[scope]int32{}, recent: map[scope]int32{}, etcds: map[string]bool{}, disruptions: map[types.UID]int32{},
	}
}

// scopesOf returns the scopes in which a move counts: the fleet, and its zone and tenant if it has them.
func scopesOf(m v1alpha1.MoveStart) []scope {
	scopes := []scope{{kind: "fleet"}}
	if m.Zone != "" {
		scopes = append(scopes, scope{"zone", m.Zone})
	}
	if m.Tenant != "" {
		scopes = append(scopes, scope{"tenant", m.Tenant})
	}
	return scopes
}

func isRecent(m v1alpha1.MoveStart, now time.Time) bool { return now.Sub(m.Time.Time) < RateWindow }

func (u *usage) countRecent(moves []v1alpha1.MoveStart, now time.Time) {
	for _, m := range moves {
		for _, s := range scopesOf(m) {
			if isRecent(m, now) {
				u.recent[s]++
			}
		}
	}
}

func (u *usage) countActive(m v1alpha1.ActiveMove) {
	for _, s := range scopesOf(m.MoveStart) {
		u.active[s]++
	}
	if m.EtcdCluster != "" {
		u.etcds[m.EtcdCluster] = true
	}
}

// exceeded names the limit that starting a move would exceed, or returns "".
func (u *usage) exceeded(limits v1alpha1.MoveLimits, m v1alpha1.MoveStart) string {
	for _, s := range scopesOf(m) {
		switch limit := limitOf(limits, s.kind); {
		case u.active[s] >= limit.Concurrent:
			return fmt.Sprintf("waiting for limits.%s.concurrent (%d)", s.kind, limit.Concurrent)
		case u.recent[s] >= limit.PerMinute:
			return fmt.Sprintf("waiting for limits.%s.perMinute (%d)", s.kind, limit.PerMinute)
		}
	}
	return ""
}

func limitOf(limits v1alpha1.MoveLimits, kind string) v1alpha1.MoveLimit {
	set, byDefault := limits.Fleet, v1alpha1.MoveLimit{Concurrent: 20, PerMinute: 300}
	switch kind {
	case "zone":
		set, byDefault = limits.Zone, v1alpha1.MoveLimit{Concurrent: 10, PerMinute: 150}
	case "tenant":
		set, byDefault = limits.Tenant, v1alpha1.MoveLimit{Concurrent: 1, PerMinute: 6}
	}
	return v1alpha1.MoveLimit{
		Concurrent: cmp.Or(set.Concurrent, byDefault.Concurrent), PerMinute: cmp.Or(set.PerMinute, byDefault.PerMinute),
	}
}
