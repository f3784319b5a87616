// Package etcdcache provides the cache that the etcd controllers share. The manager's own cache holds only the built-in
// objects of tenants; this one holds those with v1alpha1.EtcdClusterLabel.
package etcdcache

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/dedupe"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// Cache is a client whose reads come from a cache of the objects with v1alpha1.EtcdClusterLabel. An object without the
// label is not found, so read Metapilot's own kinds with the manager's client. Writes go to the API server.
type Cache struct {
	client.Client

	informers cache.Cache
}

// New creates the cache and adds it to the manager, which starts it before the controllers. Create one per manager.
// With a shard, it omits the objects of other shards' tenants.
func New(m ctrl.Manager, s *shard.Shard) (*Cache, error) {
	labeled, err := labels.Parse(v1alpha1.EtcdClusterLabel)
	if err != nil {
		return nil, err
	}
	c, err := cluster.New(m.GetConfig(), func(o *cluster.Options) {
		o.Scheme, o.HTTPClient = m.GetScheme(), m.GetHTTPClient()
		o.Cache = s.FilterCache(cache.Options{DefaultLabelSelector: labeled, DefaultTransform: dedupe.Transform})
	})
	if err != nil {
		return nil, fmt.Errorf("creating the cache of etcd objects: %w", err)
	}
	err = c.GetFieldIndexer().IndexField(context.Background(), &corev1.Pod{}, v1alpha1.EtcdClusterLabel,
		func(o client.Object) []string { return []string{o.GetLabels()[v1alpha1.EtcdClusterLabel]} })
	if err != nil {
		return nil, fmt.Errorf("indexing the pods of etcd clusters: %w", err)
	}
	cached, informers := secretscope.EtcdView(m, c)
	return &Cache{Client: cached, informers: informers}, m.Add(c)
}

// PodsOf lists pods by an index. A label selector alone scans a namespace, which may have the agents of a whole fleet.
func PodsOf(cluster string) client.ListOption {
	return client.MatchingFields{v1alpha1.EtcdClusterLabel: cluster}
}

// Source returns the events of one kind, for a controller builder's WatchesRawSource.
func (c *Cache) Source(kind client.Object, h handler.EventHandler) source.Source {
	return source.Kind(c.informers, kind, h)
}
