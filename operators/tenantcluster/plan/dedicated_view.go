package plan

import (
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// EtcdView returns the observation with a dedicated etcd in the place of the main one: its pods have the component Etcd.
// Whatever observes or decides for the main etcd does the same for a view. The caller has used WithDedicatedEtcds.
func EtcdView(o Observed, resource v1alpha1.DedicatedResource) Observed {
	seen, component := o.DedicatedEtcd.Clusters[resource], resource.Component()
	o.DedicatedEtcd.viewed, o.Tenant = resource, tenantView(o.Tenant, resource)
	o.Etcd, o.EtcdHash, o.EtcdPods, o.EtcdCluster = seen.StatefulSet, seen.Hash, seen.Pods, seen.Cluster
	o.BootstrapExists, o.Claims, o.Function.Members = seen.BootstrapExists, seen.Claims, seen.Members
	o.Pods = slices.DeleteFunc(slices.Clone(o.Pods), func(p Pod) bool { return p.Component == Etcd })
	for i, pod := range o.Pods {
		if pod.Component == component {
			o.Pods[i].Component = Etcd
			o.Pods[i].Empty = slices.ContainsFunc(seen.Pods, func(p etcdset.Pod) bool { return p.Name == pod.Name && p.Empty })
		}
	}
	stored := StoredSizes{}
	if size, found := o.Sizing.Stored[component]; found {
		stored[Etcd] = size
	}
	o.Sizing.Stored = stored
	if api, deployed := o.Deployments[APIServer]; deployed {
		api.EtcdServers = countOverrideServers(o.Configuration.APIServerArgs, resource)
		o.Deployments = maps.Clone(o.Deployments)
		o.Deployments[APIServer] = api
	}
	return o
}

func tenantView(original *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) *v1alpha1.TenantCluster {
	t := *original
	t.Spec.Sizing.Etcd, t.Status.Etcd = t.Spec.Sizing.EtcdFor(resource), t.DedicatedEtcdStatus(resource).EtcdStatus
	if t.Spec.Identity != nil {
		identity := *t.Spec.Identity
		identity.Etcd, t.Spec.Identity = nil, &identity
	}
	return &t
}

// dedicatedViews has one view for each entry of status.dedicatedEtcds.
func dedicatedViews(o Observed) (all []Observed) {
	for _, s := range o.Tenant.Status.DedicatedEtcds {
		all = append(all, EtcdView(o, s.Resource))
	}
	return all
}

// allEtcds has the main etcd, and then the views of the dedicated ones.
func allEtcds(o Observed) []Observed { return append([]Observed{o}, dedicatedViews(o)...) }

// EtcdNames names the objects of the main etcd, or of the one in a view.
func EtcdNames(o Observed) etcdnames.Cluster {
	return etcdnames.ForTenantComponent(Namespace(o.Tenant), o.DedicatedEtcd.viewed.Component())
}

func etcdClusterName(o Observed) string { return o.DedicatedEtcd.viewed.ClusterName(o.Tenant.Name) }

// etcdHadData reports whether the TenantCluster itself shows that an etcd must never start empty.
func etcdHadData(o Observed) bool {
	if resource := o.DedicatedEtcd.viewed; resource != "" {
		return o.Tenant.DedicatedEtcdStatus(resource).Initialized
	}
	return HasHadData(o.Tenant)
}

// etcdInitialized reports whether clients may have written to an etcd.
func etcdInitialized(o Observed) bool {
	if o.DedicatedEtcd.viewed != "" {
		return etcdHadData(o)
	}
	return initialized(o)
}

// isRouted reports whether API servers use an etcd.
func isRouted(o Observed) bool {
	resource := o.DedicatedEtcd.viewed
	return resource == "" || o.Tenant.DedicatedEtcdStatus(resource).Routed
}
