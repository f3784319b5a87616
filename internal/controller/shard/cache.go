package shard

import (
	"context"
	"reflect"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/features"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
)

// CacheRule keeps the objects of other shards' tenants out of the cache, for one kind. Code that needs such an object
// must read it from the API server.
type CacheRule struct {
	// Kind is an empty, typed object of a namespaced kind.
	Kind client.Object
	// Summarize, if set, strips an object in place to the fields that fleet-wide decisions read, which stay cached.
	Summarize func(client.Object)
	// ExceptDefault exempts the default shard.
	ExceptDefault bool
}

// FilterCache returns options that apply the shard's CacheRules. The cache must start with the shard's manager.
//
// The filter runs in this process. A label selector would need the shard's label in pod templates, so that a move
// would restart the tenant.
func (s *Shard) FilterCache(o cache.Options) cache.Options {
	// filteredWatch.flush needs AtomicFIFO, which is on by default.
	if s == nil || s.config.Selector.Empty() || !features.FeatureGates().Enabled(features.AtomicFIFO) {
		return o
	}
	next := o.NewInformer
	if next == nil {
		next = toolscache.NewSharedIndexInformer
	}
	o.NewInformer = func(
		source toolscache.ListerWatcher, kind runtime.Object, resync time.Duration, indexers toolscache.Indexers,
	) toolscache.SharedIndexInformer {
		i := slices.IndexFunc(s.config.CacheRules, func(rule CacheRule) bool {
			return reflect.TypeOf(rule.Kind) == reflect.TypeOf(kind) && (!rule.ExceptDefault || !s.IsDefault())
		})
		if i < 0 {
			return next(source, kind, resync, indexers)
		}
		f := s.newFilter(s.config.CacheRules[i], source)
		informer := next(&toolscache.ListWatch{ListWithContextFunc: f.list, WatchFuncWithContext: f.watch}, kind, resync, indexers)
		f.store = informer.GetStore()
		return informer
	}
	return o
}

// tenantOf returns the tenant that owns an object, or the empty key if every shard must cache the object.
func (s *Shard) tenantOf(o client.Object) client.ObjectKey {
	if cs, ok := o.(*v1alpha1.ClusterScaler); ok {
		switch {
		case len(cs.Spec.Workloads) > 0:
			return client.ObjectKey{}
		case cs.Spec.TenantCluster != nil:
			return client.ObjectKey{Namespace: cs.Namespace, Name: cs.Spec.TenantCluster.Name}
		}
		return client.ObjectKeyFromObject(cs)
	}
	labels := o.GetLabels()
	if fleet, name := labels[v1alpha1.FleetLabel], labels[v1alpha1.TenantLabel]; fleet != "" && name != "" {
		return client.ObjectKey{Namespace: fleet, Name: name}
	}
	// A backup agent names only its EtcdCluster. That could be a standalone one, which belongs to the default shard.
	if names := auxiliary.TenantsOf(labels); len(names) == 1 && !s.IsDefault() {
		return client.ObjectKey{Namespace: o.GetNamespace(), Name: names[0]}
	}
	return client.ObjectKey{}
}

// isForeign reports whether a tenant belongs to another shard and is no longer in use here. An unknown tenant is not
// foreign, because its objects may arrive before it. The caller holds s.mu.
func (s *Shard) isForeign(ctx context.Context, tenant client.ObjectKey) bool {
	if state := s.tenants[tenant]; state != nil && (state.active > 0 || len(state.admitted) > 0) {
		return false
	}
	selected, exists := s.selects(ctx, tenant)
	return exists && !selected
}

// isCached reports whether the caches have all objects of a tenant. Until then no controller may act on the tenant,
// because it would treat the missing objects as deleted. The caller holds s.mu.
func (s *Shard) isCached(tenant client.ObjectKey) bool {
	return !slices.ContainsFunc(s.filters, func(f *filter) bool { return f.hidden[tenant] != nil })
}

// refilter tells the caches to load or evict a tenant's objects. The caller holds s.mu.
func (s *Shard) refilter(tenant client.ObjectKey) {
	for _, f := range s.filters {
		f.pending[tenant] = struct{}{}
		f.signal()
	}
}

// refilterOnChange returns a handler that calls refilter when a tenant joins or leaves. It also runs on a standby.
func (s *Shard) refilterOnChange() toolscache.ResourceEventHandler {
	changed := func(o any) {
		if name, err := toolscache.DeletionHandlingObjectToName(o); err == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.refilter(name.AsNamespacedName())
		}
	}
	return toolscache.ResourceEventHandlerDetailedFuncs{
		AddFunc: func(o any, isInInitialList bool) {
			if !isInInitialList { // The filters wait for that list.
				changed(o)
			}
		},
		UpdateFunc: func(before, after any) {
			if s.matches(before.(client.Object)) != s.matches(after.(client.Object)) {
				changed(after)
			}
		},
		DeleteFunc: changed,
	}
}
