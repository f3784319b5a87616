package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/rendered"
)

// skipAnnotation, set to "true", leaves out what a Kustomization, HelmRelease or Application applies.
const skipAnnotation = "metapilot.io/skip-render"

// maxNesting limits Kustomizations and Applications that apply further ones.
const maxNesting = 20

// cluster is what one meta cluster gets.
type cluster struct {
	result
	name      string
	placement placement
	configs   map[string]object // ConfigMaps, Secrets and Flux sources, by kind, namespace and name.
	fallback  *cluster          // Has the configs of the parts of a repository whose cluster is unknown.
	settled   bool              // No further configs are expected.

	bootstrapped bool // Flux applies its root folder.
}

func newCluster(name string) *cluster { return &cluster{name: name, configs: map[string]object{}} }

func (c *cluster) index(objects []object) {
	for _, o := range objects {
		if kind := o.GetKind(); kind == "ConfigMap" || kind == "Secret" || o.is("source.toolkit.fluxcd.io", kind) {
			c.configs[kind+" "+o.GetNamespace()+"/"+o.GetName()] = o
		}
		for _, name := range artifactNames(&o) {
			c.configs[externalArtifact+" "+o.GetNamespace()+"/"+name] = o
		}
	}
}

func (c *cluster) addResult(built result) {
	c.index(built.objects)
	c.objects, c.failures = append(c.objects, built.objects...), append(c.failures, built.failures...)
}

func (c *cluster) config(kind, namespace, name string) (object, bool) {
	o, found := c.configs[kind+" "+namespace+"/"+name]
	if !found && c.fallback != nil {
		return c.fallback.config(kind, namespace, name)
	}
	return o, found
}

// alternatives lists the objects that a wrong name may mean: those with the same first word, or else all.
func (c *cluster) alternatives(kind, namespace, name string) string {
	word, _, _ := strings.Cut(name, "-")
	var all, similar []string
	for _, key := range slices.Sorted(maps.Keys(c.configs)) {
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

// isDeployer reports whether an object makes Flux or Argo CD apply files. HelmReleases are rendered later, by cell.
func isDeployer(o *object) bool {
	return isFluxKustomization(o) || isApplication(o) || isApplicationSet(o) || o.is("fluxcd.controlplane.io", "ResourceSet")
}

// skipError returns an error if the object has the skip annotation.
func (r *repository) skipError(o *object) error {
	if stringAt(o, "metadata", "annotations", skipAnnotation) != "true" || r.unskipped[o.scope()] {
		return nil
	}
	return unrendered{o.errorAt("", "%s %s is not rendered, because it has the annotation %s", o.GetKind(), o.GetName(), skipAnnotation), rendered.Skipped}
}

// describe returns an object of the cluster with what is known about it. The namespace is for an object that has none.
func (c *cluster) describe(o *object, namespace string) *rendered.Object {
	described := &rendered.Object{
		Unstructured: o.Unstructured, Origin: o.origin, Key: identity(o.Unstructured, namespace), File: o.file,
		Scope: o.scope(), Scopes: o.inner(),
		Cluster: rendered.Cluster{Name: c.name, Shared: c.placement == anyCluster, Named: c.placement == namedCluster},
	}
	if !unnamespaced[o.GetKind()] {
		described.Namespace = cmp.Or(o.GetNamespace(), namespace)
	}
	switch described.Tools = rendered.Flux | rendered.ArgoCD; {
	case c.bootstrapped:
		described.Tools = rendered.Flux
	case o.origin.Chart != "":
		described.Tools |= rendered.Helm
	}
	return described
}

// adopt records that an owner in the cluster applies what has been built.
func (c *cluster) adopt(owner *object, objects []object) {
	described := c.describe(owner, defaultNamespace)
	for i := range objects {
		objects[i].origin.Owner = described
	}
}

// deployment is everything that one root folder leads to.
type deployment struct {
	repo     *repository
	folder   string
	files    []string // See entryFiles.
	clusters map[string]*cluster
	pending  []pendingDeployer
	seen     map[string]bool
	local    bool // A deployer applies files of this repository.
}

type pendingDeployer struct {
	object
	cluster *cluster
}

// deploy follows the Kustomizations and Applications among a root folder's objects, and those that they apply.
func (r *repository) deploy(folder string, built result) *deployment {
	d := &deployment{repo: r, folder: folder, clusters: map[string]*cluster{}, seen: map[string]bool{}}
	home := d.cluster(regionName(folder))
	home.index(built.objects)
	d.add(home, d.selfManaged(home, built), []string{folder}, "")
	for settled := false; len(d.pending) > 0; {
		settled = !d.applyPending(settled)
	}
	return d
}

// applyPending reports whether it made progress. Until the clusters are settled, a Kustomization whose variables are
// missing is put back.
func (d *deployment) applyPending(settled bool) (progress bool) {
	pending := d.pending
	d.pending = nil
	for _, p := range pending {
		p.cluster.settled = settled
		if d.apply(p.cluster, &p.object) {
			progress = true
		} else {
			d.pending = append(d.pending, p)
		}
	}
	return progress
}

// selfManaged returns the root folder as its own Flux Kustomization builds it, if it has one.
func (d *deployment) selfManaged(home *cluster, built result) result {
	for _, o := range built.objects {
		if !isFluxKustomization(&o) || d.repo.fromRoot(stringAt(&o, "spec", "path")) != d.folder {
			continue
		}
		home.settled = true
		if own, _, err := d.repo.applyFlux(home, &o); err == nil {
			d.seen[deployerKey(home, &o)], d.local = true, true
			home.adopt(&o, own.objects)
			return own
		}
	}
	return built
}

func (d *deployment) cluster(name string) *cluster {
	if d.clusters[name] == nil {
		d.clusters[name] = newCluster(name)
		d.clusters[name].placement = ownCluster
	}
	return d.clusters[name]
}

// deployerKey identifies a deployer. An Application may get its namespace only when it applies itself.
func deployerKey(c *cluster, o *object) string {
	if isFluxKustomization(o) {
		return c.name + " " + identity(o.Unstructured, "")
	}
	return fmt.Sprint(c.name, o.GetKind(), o.GetName(), o.Object["spec"])
}

// add gives a cluster what the last scope of via applies. The name is for the cell of its failures.
func (d *deployment) add(c *cluster, built result, via []string, name string) {
	for i := range built.failures {
		built.failures[i].assign(via[len(via)-1])
		built.failures[i].name = name
	}
	applied := map[place]bool{}
	for i := range built.objects {
		o := &built.objects[i]
		o.via, applied[o.place] = via, o.root != nil && o.layers == nil
		if isDeployer(o) && !d.seen[deployerKey(c, o)] {
			d.seen[deployerKey(c, o)], d.pending = true, append(d.pending, pendingDeployer{*o, c})
		}
	}
	// The root folder's own objects only bootstrap a deployer that applies the same manifests.
	home := d.cluster(regionName(d.folder))
	home.objects = slices.DeleteFunc(home.objects, func(o object) bool { return len(o.via) == 1 && applied[o.place] })
	c.addResult(built)
}

// apply returns false if the deployer has to wait for others.
func (d *deployment) apply(c *cluster, o *object) bool {
	built, destination, err := d.build(c, o)
	if errors.Is(err, errNotAppliedYet) && !c.settled {
		return false
	}
	if err != nil {
		built = result{failures: []failure{newFailure(err)}}
	}
	d.local = d.local || built.local
	if destination != "" {
		d.cluster(destination).placement = namedCluster
	}
	c.adopt(o, built.objects)
	d.repo.attribute(c, o, built.failures)
	d.add(d.cluster(cmp.Or(destination, c.name)), built, o.inner(), strings.ToLower(o.GetKind())+"/"+o.GetName())
	return true
}

func (d *deployment) build(c *cluster, o *object) (built result, destination string, err error) {
	switch err = d.repo.skipError(o); {
	case err != nil:
	case len(o.via) > maxNesting:
		err = o.errorAt("", "%s %s is nested more than %d levels deep; check whether it applies itself", o.GetKind(), o.GetName(), maxNesting)
	case isFluxKustomization(o):
		return d.repo.applyFlux(c, o)
	case isApplication(o):
		return d.repo.applyArgo(o)
	case isApplicationSet(o):
		return d.repo.applySet(o), "", nil
	default:
		err = o.opaqueAt("", "its templates are not expanded")
	}
	return built, "", err
}
