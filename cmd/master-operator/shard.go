package main

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/operators/tenantcluster"
)

// cachedKinds restricts the cache to tenants' objects. tenantcluster.Cached leaves out the claims, which the etcd
// controller watches, because other programs use it and may read other claims from their cache.
func cachedKinds() map[client.Object]cache.ByObject {
	ours, err := labels.Parse(v1alpha1.TenantLabel)
	utilruntime.Must(err)
	kinds := tenantcluster.Cached()
	kinds[&corev1.PersistentVolumeClaim{}] = cache.ByObject{Label: ours}
	return kinds
}

// shardRules lists the kinds that a sharded master-operator caches only for its own tenants, to save memory. Namespaces
// and the etcd kinds have no rule, so every shard caches all of them: name conflicts, restores and mirrors can involve
// tenants of different shards.
func shardRules() []shard.CacheRule {
	// The default shard caches every ClusterScaler, because it runs the NodeGroup controller, which reads them all.
	rules := []shard.CacheRule{{Kind: &v1alpha1.ClusterScaler{}, ExceptDefault: true}}
	for kind := range cachedKinds() {
		if _, isNamespace := kind.(*corev1.Namespace); !isNamespace {
			rules = append(rules, shard.CacheRule{Kind: kind})
		}
	}
	return rules
}
