package gitops

import (
	"cmp"
	"slices"
	"sync"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
)

// targetOf returns the name of the remote cluster in the kubeConfig of a Flux object, if any. hub is the cluster of
// that object. If several hubs use the same kubeconfig name, it records the clash, so that names get a prefix.
func (r *renderer) targetOf(hub *build.Cluster, o *build.Object) string {
	name := flux.KubeConfigName(o)
	if name == "" || !hub.Bootstrapped {
		return name
	}
	r.kubeconfigUsers[name] = cmp.Or(r.kubeconfigUsers[name], hub.Name)
	r.kubeconfigNameClash = r.kubeconfigNameClash || r.kubeconfigUsers[name] != hub.Name
	if r.assumed.qualifyClusterNames {
		return hub.Name + "-" + name
	}
	return name
}

// withReleaseTargets adds the remote clusters that HelmReleases install into, and moves each such release there, to be
// shown with its objects. In the fleet layout a release is not moved, because its folder decides where it is shown.
func (r *renderer) withReleaseTargets(clusters []*build.Cluster) []*build.Cluster {
	named := func(name string) *build.Cluster {
		i := slices.IndexFunc(clusters, func(c *build.Cluster) bool { return c.Name == name })
		if i < 0 {
			i, clusters = len(clusters), append(clusters, build.NewCluster(name))
			clusters[i].Placement = build.NamedCluster
		}
		return clusters[i]
	}
	for _, hub := range slices.Clone(clusters) {
		objects := hub.Objects
		hub.Objects = nil
		for _, o := range objects {
			shownIn := hub
			if build.IsRelease(&o) && o.Target == nil && flux.KubeConfigName(&o) != "" {
				o.Target = named(r.targetOf(hub, &o))
				if _, inFleetLayout := r.cellOf(hub, &o); !inFleetLayout {
					shownIn = o.Target
				}
			}
			shownIn.Objects = append(shownIn.Objects, o)
		}
	}
	return clusters
}

// destinationOf returns the name of the cluster that an owner applies to. It is empty for the owner's own cluster.
func destinationOf(o *build.Object) string {
	if build.IsApplication(o) {
		return argocd.Destination(o)
	}
	return flux.KubeConfigName(o)
}

// destinationAliases finds the Applications that switch between the name and the address of one cluster.
func destinationAliases(before, after *Fleet) map[string]string {
	aliases, applications := map[string]string{}, map[string]*build.Object{}
	for _, o := range before.builtObjects() {
		if build.IsApplication(o) {
			applications[o.ID()] = o
		}
	}
	oldConfig, nextConfig := sync.OnceValue(before.argoConfig), sync.OnceValue(after.argoConfig)
	for _, next := range after.builtObjects() {
		old := applications[next.ID()]
		if old == nil || old.Origin.Target == next.Origin.Target {
			continue
		}
		alias, name := next.Origin.Target, old.Origin.Target
		if alias == "" { // Argo CD's own cluster keeps its name.
			alias, name = name, alias
		}
		_, aliased := aliases[name]
		if server := oldConfig().Server(old); !aliased && server != "" && server == nextConfig().Server(next) {
			aliases[alias] = name
		}
	}
	return aliases
}

func (f *Fleet) argoConfig() *argocd.Config {
	config := &argocd.Config{}
	for _, o := range f.builtObjects() {
		config.Add(o.Object)
	}
	return config
}

// canonical returns the name under which a destination is compared.
func (a *assumptions) canonical(destination string) string {
	if name, aliased := a.aliases[destination]; aliased {
		return name
	}
	return destination
}
