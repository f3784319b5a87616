// Package shardlease finds the leader election Leases of a controller's shards, for tools that report on them.
package shardlease

import (
	"context"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// Default is the name of the default shard, which is the only one of a controller without shards.
const Default = ""

// ShardOf returns the shard that a tenant's label names. Plain workloads, whose tenant is nil, have the default shard.
func ShardOf(tenant *v1alpha1.TenantCluster) string {
	if tenant == nil {
		return Default
	}
	return tenant.Labels[v1alpha1.ShardLabel]
}

// ForSelector returns the name of the Lease of a controller with the given --watch-label-selector.
func ForSelector(controller string, selector labels.Selector) string {
	return shard.New(shard.Config{Program: controller, Selector: selector}).LeaseName()
}

// ForShard returns the name of the Lease of one of the chart's shards.
func ForShard(controller, name string) string {
	if name == Default {
		return controller
	}
	return ForSelector(controller, labels.SelectorFromValidatedSet(labels.Set{v1alpha1.ShardLabel: name}))
}

// scaler is the name of the cluster-scaler, and of its default shard's Lease.
const scaler = "cluster-scaler"

// ScalerDowntime returns the time since a shard of the cluster-scaler renewed its Lease, or zero if it did so recently.
// The default shard's Lease stands in for one that does not exist: without shards, the label has no effect.
func ScalerDowntime(ctx context.Context, c client.Reader, namespace, name string) (time.Duration, error) {
	var lease coordinationv1.Lease
	err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: ForShard(scaler, name)}, &lease)
	if apierrors.IsNotFound(err) && name != Default {
		err = c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: scaler}, &lease)
	}
	if err != nil || lease.Spec.RenewTime == nil || lease.Spec.LeaseDurationSeconds == nil {
		return 0, err
	}
	age := time.Since(lease.Spec.RenewTime.Time)
	if age < 2*time.Duration(*lease.Spec.LeaseDurationSeconds)*time.Second {
		return 0, nil
	}
	return age, nil
}
