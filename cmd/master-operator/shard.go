package main

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/operators/tenantcluster"
)

// shardRules drop the objects of other shards' tenants. Namespaces and the etcd kinds stay, because name conflicts,
// restores and mirrors involve several tenants.
func shardRules() []shard.CacheRule {
	rules := []shard.CacheRule{{Kind: &v1alpha1.ClusterScaler{}, ExceptDefault: true}} // NodeGroups read them all.
	for _, kind := range tenantcluster.Watched() {
		if _, isNamespace := kind.(*corev1.Namespace); !isNamespace {
			rules = append(rules, shard.CacheRule{Kind: kind})
		}
	}
	return rules
}
