// Package tenantgate assigns the objects of the etcd kinds to shards: each goes with the tenant of its EtcdCluster, and
// those of other clusters stay in the default shard.
package tenantgate

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// ForClusters returns the gate that limits a controller of EtcdClusters to the objects of its own shard.
func ForClusters(cache client.Reader) *shard.Gate {
	return For(cache, func(ec *v1alpha1.EtcdCluster) string { return ec.Name })
}

// For returns the gate of a controller whose objects name an EtcdCluster in their namespace.
func For[T any, P interface {
	*T
	client.Object
}](cache client.Reader, clusterOf func(P) string) *shard.Gate {
	resolve := func(ctx context.Context, key client.ObjectKey) (tenant client.ObjectKey, clusterMissing bool) {
		object, cluster := P(new(T)), &v1alpha1.EtcdCluster{}
		if cache.Get(ctx, key, object, client.UnsafeDisableDeepCopy) != nil {
			return tenant, false
		}
		key.Name = clusterOf(object)
		if cache.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy) != nil {
			return key, true // Assume a tenant's main EtcdCluster, which is named after the tenant.
		}
		key.Name = cluster.TenantName()
		if key.Name == "" {
			return tenant, false
		}
		return key, false
	}
	return &shard.Gate{
		TenantOf: func(ctx context.Context, key client.ObjectKey) client.ObjectKey {
			tenant, _ := resolve(ctx, key)
			return tenant
		},
		Provisional: func(ctx context.Context, key client.ObjectKey) bool {
			_, clusterMissing := resolve(ctx, key)
			return clusterMissing
		},
	}
}

// Reader returns the reader for a tenant's Secrets: the cache if this shard owns the tenant, and otherwise apiReader,
// because the cache lacks the objects of other shards. tenant may be nil.
func Reader(ctx context.Context, tenant *v1alpha1.TenantCluster, cache, apiReader client.Reader) client.Reader {
	if tenant != nil && shard.From(ctx).Owns(ctx, client.ObjectKeyFromObject(tenant)) {
		return cache
	}
	return apiReader
}
