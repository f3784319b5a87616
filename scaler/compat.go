package scaler

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/internal/budget"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/internal/telemetry"
)

// This file re-exports, for programs outside scaler/, the parts of the internal packages that they need.

// Fleet holds the API objects that determine the scale-down queue.
type Fleet struct {
	Scalers  []v1alpha1.ClusterScaler
	Tenants  []v1alpha1.TenantCluster
	Policies []v1alpha1.ScalingPolicy
	Records  []v1alpha1.ScalingRecord // the records of the last 24 hours, which is the longest window of a budget
}

// Part holds the static properties of a component, for tools that evaluate decisions outside the controller.
type Part struct {
	Kind      string // kind of the workload
	Container string // the scaled container; empty means the first one
	Quorum    bool   // its pods form a quorum
	Replaced  bool   // changing its size replaces its pods
	Told      bool   // its memory limit is passed to the process at startup (GOMEMLIMIT)
}

// Components lists the components of a tenant in display order.
var Components = target.Components

// Cached returns the cache options that the manager of a Reconciler must use.
func Cached() ctrlcache.Options { return cache.Options() }

// RecordsOf selects the ScalingRecords of one ClusterScaler from the cache of a Reconciler's manager.
func RecordsOf(scaler string) client.ListOption { return cache.RecordsOf(scaler) }

// HeldChanges returns a collector of blocked scale-ups and diagnosed causes. reader is the cache of a Reconciler's
// manager. The collector is silent until leads is closed.
func HeldChanges(reader client.Reader, leads <-chan struct{}) prometheus.Collector {
	return telemetry.NewCollector(reader, leads)
}

// TenantOf returns the name of the TenantCluster that a ClusterScaler manages, or "" if it manages plain workloads.
func TenantOf(cs *v1alpha1.ClusterScaler) string { return target.TenantOf(cs) }

// PartOf returns the static properties of one component of a ClusterScaler.
func PartOf(cs *v1alpha1.ClusterScaler, component string) Part {
	return Part(target.PropertiesOf(cs, component))
}

// Older reports whether a was created before b, with the name as tie-breaker. Of two ClusterScalers with the same
// target, the older one is active.
func Older(a, b *v1alpha1.ClusterScaler) bool { return target.Older(a, b) }

// Queue computes the scale-down queue as a cluster-scaler that has just started would.
func Queue(now time.Time, f *Fleet) fleet.Schedule { return budget.Queue(now, (*budget.Objects)(f)) }
