// Package explain describes what needs attention for a tenant, and why each component has its size. The CLI and the
// console share it.
package explain

import (
	"cmp"
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// Explanation holds the objects that describe one tenant. Its methods do not modify them.
type Explanation struct {
	Scaler   *v1alpha1.ClusterScaler  // Only Headline and Write accept nil, for a tenant without autoscaling.
	Tenant   *v1alpha1.TenantCluster  // Nil for plain workloads, or if it cannot be read.
	Records  []v1alpha1.ScalingRecord // Newest first.
	Downtime time.Duration            // How long the tenant's cluster-scaler shard has been down, or zero.
	Warnings []string                 // Messages about optional inputs that could not be read.
	Now      time.Time
	Pods     []corev1.Pod // The pods of plain workloads; empty if they were not read.
}

// TargetName is the name that users pass for a ClusterScaler: its tenant's, or its own if it manages plain workloads.
func TargetName(cs *v1alpha1.ClusterScaler) string { return cmp.Or(target.TenantOf(cs), cs.Name) }

// TakesPrecedence reports whether cs is shown instead of other, which has the same target name. A tenant's
// ClusterScaler wins over one for plain workloads. Otherwise the older one wins, because only that one is active.
func TakesPrecedence(cs, other *v1alpha1.ClusterScaler) bool {
	if a, b := target.TenantOf(cs) != "", target.TenantOf(other) != ""; a != b {
		return a
	}
	return target.Older(cs, other)
}

// ScalerDowntime returns the time since the default cluster-scaler shard renewed its Lease, or zero if that is recent.
func ScalerDowntime(ctx context.Context, c client.Reader, namespace string) (time.Duration, error) {
	return shardlease.ScalerDowntime(ctx, c, namespace, shardlease.Default)
}
