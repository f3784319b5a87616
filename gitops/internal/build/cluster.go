package build

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// Cluster holds the rendered objects that a repository deploys to one meta cluster.
type Cluster struct {
	Result
	Name            string
	Placement       Placement
	Configs         map[string]Object // ConfigMaps, Secrets and Flux sources, by kind, namespace and name.
	Fallback        *Cluster          // Searched after Configs. It has the objects whose cluster is unknown.
	ConfigsComplete bool              // Configs is complete, so a missing entry is an error and not a reason to retry.

	Bootstrapped bool // Flux applies its root folder.
}

// NewCluster returns an empty cluster.
func NewCluster(name string) *Cluster { return &Cluster{Name: name, Configs: map[string]Object{}} }

// Index records the objects that Flux objects may refer to, such as ConfigMaps, Secrets and Flux sources.
func (c *Cluster) Index(objects []Object) {
	for _, o := range objects {
		if kind := o.GetKind(); kind == "ConfigMap" || kind == "Secret" || o.is("source.toolkit.fluxcd.io", kind) {
			c.Configs[kind+" "+o.GetNamespace()+"/"+o.GetName()] = o
		}
		if kind := o.GetKind(); kind == "SealedSecret" || kind == "ExternalSecret" {
			c.Configs[SecretProducer+" "+o.GetNamespace()+"/"+cmp.Or(StringAt(&o, "spec", "target", "name"), o.GetName())] = o
		}
		for _, name := range ArtifactNames(&o) {
			c.Configs[ExternalArtifact+" "+o.GetNamespace()+"/"+name] = o
		}
	}
}

// AddResult adds the objects and failures of a build to the cluster, and indexes the objects.
func (c *Cluster) AddResult(built Result) {
	c.Index(built.Objects)
	c.Objects = append(c.Objects, built.Objects...)
	c.Failures = append(c.Failures, built.Failures...)
}

// Config finds a ConfigMap, a Secret or a Flux source.
func (c *Cluster) Config(kind, namespace, name string) (Object, bool) {
	o, found := c.Configs[kind+" "+namespace+"/"+name]
	if !found && c.Fallback != nil {
		return c.Fallback.Config(kind, namespace, name)
	}
	return o, found
}

// Alternatives returns a hint for an error about a missing ConfigMap or Secret. It lists the objects of that kind and
// namespace whose name starts with the same word, or else all of them.
func (c *Cluster) Alternatives(kind, namespace, name string) string {
	word, _, _ := strings.Cut(name, "-")
	var all, similar []string
	for _, key := range slices.Sorted(maps.Keys(c.Configs)) {
		if other, here := strings.CutPrefix(key, kind+" "+namespace+"/"); here {
			all = append(all, other)
			if strings.HasPrefix(other, word+"-") {
				similar = append(similar, other)
			}
		}
	}
	if len(all) == 0 {
		return "add it to this repository"
	}
	return "available: " + cmp.Or(strings.Join(similar, ", "), strings.Join(all, ", "))
}

// Describe converts an object to its form for reports, with its origin, its cluster and the tools that may deploy it.
// namespace is the default for an object that has none.
func (c *Cluster) Describe(o *Object, namespace string) *rendered.Object {
	described := &rendered.Object{
		Unstructured: o.Unstructured, Origin: o.Origin, Key: Identity(o.Unstructured, namespace), File: o.File,
		Scope: o.ID(), Scopes: o.ApplierIDsWithSelf(),
		Cluster: rendered.Cluster{Name: c.Name, Shared: c.Placement == AnyCluster, Named: c.Placement == NamedCluster},
	}
	if !ClusterScoped[o.GetKind()] {
		described.Namespace = cmp.Or(o.GetNamespace(), namespace)
	}
	described.Tools = rendered.Flux | rendered.ArgoCD
	switch {
	case c.Bootstrapped:
		described.Tools = rendered.Flux
	case o.Origin.Chart != "":
		described.Tools |= rendered.Helm
	}
	return described
}

// SetOwner records owner, such as a Flux Kustomization in this cluster, as what applies the objects.
func (c *Cluster) SetOwner(owner *Object, objects []Object) {
	described := c.Describe(owner, DefaultNamespace)
	for i := range objects {
		objects[i].Origin.Owner = described
	}
}

// Placement says how precisely a repository identifies the meta cluster that a region is deployed to.
type Placement int

// The values of Placement.
const (
	AnyCluster   Placement = iota // A folder of manifests or a region of the fleet layout, which may share its cluster.
	OwnCluster                    // An overlay or a Flux cluster. Its name is that of a folder, and may change.
	NamedCluster                  // The destination of an Application, or the kubeConfig of a Kustomization.
)

// ExternalArtifact is the kind of source that an ArtifactGenerator produces.
const ExternalArtifact = "ExternalArtifact"

// SecretProducer is the kind under which Configs lists a SealedSecret or ExternalSecret, by the name of its Secret.
const SecretProducer = "SecretProducer"

// ArtifactNames returns the ExternalArtifacts that an object generates.
func ArtifactNames(o *Object) (names []string) {
	var spec struct{ Artifacts []struct{ Name string } }
	if o.is("source.extensions.fluxcd.io", "ArtifactGenerator") && Convert(o.Object["spec"], &spec) == nil {
		for _, a := range spec.Artifacts {
			names = append(names, a.Name)
		}
	}
	return names
}
