package etcdcache

import (
	"cmp"
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/watches"
)

// enqueue returns a handler that enqueues the EtcdClusters that clustersOf names. It ignores empty names.
func enqueue(clustersOf func(client.Object) (namespace string, names []string)) handler.EventHandler {
	return handler.EnqueueRequestsFromMapFunc(func(_ context.Context, o client.Object) (requests []reconcile.Request) {
		namespace, names := clustersOf(o)
		for _, name := range names {
			if namespace != "" && name != "" {
				requests = append(requests, watches.Request(namespace, name))
			}
		}
		return requests
	})
}

// EnqueueCluster enqueues the EtcdCluster that an object's label names, in the object's namespace.
func EnqueueCluster() handler.EventHandler {
	return enqueue(func(o client.Object) (string, []string) {
		return o.GetNamespace(), []string{o.GetLabels()[v1alpha1.EtcdClusterLabel]}
	})
}

// EnqueueTenantCluster enqueues the EtcdCluster of an object in a tenant's namespace.
func EnqueueTenantCluster() handler.EventHandler {
	return enqueue(func(o client.Object) (string, []string) {
		labels := o.GetLabels()
		resource, isEtcd := v1alpha1.EtcdComponent(cmp.Or(labels[v1alpha1.ComponentLabel], labels[etcdset.PreflightLabel]))
		if !isEtcd {
			return "", nil
		}
		return labels[v1alpha1.FleetLabel], []string{resource.ClusterName(labels[v1alpha1.TenantLabel])}
	})
}

// EnqueueClustersOfTenant enqueues a TenantCluster's own EtcdClusters, and those that serve in their place.
func EnqueueClustersOfTenant() handler.EventHandler {
	return enqueue(func(o client.Object) (string, []string) {
		names := append(TargetsOf(o), o.GetName())
		for _, dedicated := range o.(*v1alpha1.TenantCluster).Status.DedicatedEtcds {
			names = append(names, dedicated.Resource.ClusterName(o.GetName()))
		}
		return o.GetNamespace(), names
	})
}

// TargetsOf is MigrationTargets as an index function.
func TargetsOf(tenant client.Object) []string {
	return tenant.(*v1alpha1.TenantCluster).MigrationTargets()
}
