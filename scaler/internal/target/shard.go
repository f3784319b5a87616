package target

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// NewGate returns a gate that passes only the ClusterScalers of this shard. The reconciler must also call Enter.
func NewGate(cache client.Reader) *shard.Gate {
	return &shard.Gate{TenantOf: func(ctx context.Context, key client.ObjectKey) client.ObjectKey {
		cs := &v1alpha1.ClusterScaler{}
		if err := cache.Get(ctx, key, cs, client.UnsafeDisableDeepCopy); err != nil {
			return client.ObjectKey{}
		}
		return tenantKey(cs)
	}}
}

// Enter reports whether this shard may write for a ClusterScaler. The gate is not enough, because the object may have
// been created or replaced after the gate read the cache.
func Enter(ctx context.Context, cs *v1alpha1.ClusterScaler) (leave func(), ok bool) {
	return shard.From(ctx).Enter(ctx, tenantKey(cs))
}

// tenantKey is empty for plain workloads, which belong to the default shard.
func tenantKey(cs *v1alpha1.ClusterScaler) client.ObjectKey {
	if name := TenantOf(cs); name != "" {
		return client.ObjectKey{Namespace: cs.Namespace, Name: name}
	}
	return client.ObjectKey{}
}
