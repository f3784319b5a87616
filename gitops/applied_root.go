package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
)

// maxNesting limits Kustomizations and Applications that apply further ones.
const maxNesting = 20

// appliedRoot is everything that one top-level folder (a root) applies, directly or through deployers. Deployers are
// Flux Kustomizations, and Argo CD Applications and ApplicationSets.
type appliedRoot struct {
	repo     *renderer
	folder   string
	entries  []string // The names by which a kustomization or deployer would refer to the root.
	files    []string // The files that another root reads if it applies this one.
	prefix   string   // Prefixes its destinations if the root is a chart with one of several values files.
	clusters map[string]*build.Cluster
	pending  []pendingDeployer
	seen     map[string]bool // The deployers that were queued or applied, by deployerKey.
	local    bool            // A deployer applies files of this repository.
}

type pendingDeployer struct {
	build.Object
	cluster *build.Cluster
}

func (r *renderer) newAppliedRoot(folder string) *appliedRoot {
	return &appliedRoot{repo: r, folder: folder, clusters: map[string]*build.Cluster{}, seen: map[string]bool{}}
}

func (r *renderer) renderRoot(k root) *appliedRoot {
	d := r.newAppliedRoot(k.name())
	if k.values == "" {
		d.entries = k.entries()
	} else {
		d.prefix = regionName(d.folder) + "-"
	}
	return d.applyRecursively(r.buildRoot(k))
}

// renderFluxCluster renders a folder that Flux is bootstrapped with, and everything that the folder applies.
func (r *renderer) renderFluxCluster(folder string) *appliedRoot {
	d := r.newAppliedRoot(folder)
	d.cluster(regionName(folder)).Bootstrapped = true
	return d.applyRecursively(flux.BuildFolder(r.Repository, r.WithSourceIgnore(""), folder, nil))
}

// applyRecursively renders the Kustomizations and Applications among a root's objects, and those that they apply.
func (d *appliedRoot) applyRecursively(built build.Result) *appliedRoot {
	rootCluster := d.cluster(regionName(d.folder))
	if d.repo.assumed.sharesCluster[d.folder] {
		rootCluster.Placement = build.AnyCluster
	}
	rootCluster.Index(built.Objects)
	d.add(rootCluster, d.selfManaged(rootCluster, built), []string{d.folder}, "")
	for configsComplete := false; len(d.pending) > 0; {
		configsComplete = !d.applyPending(configsComplete)
	}
	return d
}

// applyPending applies the queued deployers, and reports whether it made progress. Unless configsComplete is true, a
// Kustomization whose variables are missing is queued again, because another deployer may still apply them.
func (d *appliedRoot) applyPending(configsComplete bool) (progress bool) {
	pending := d.pending
	d.pending = nil
	for _, p := range pending {
		p.cluster.ConfigsComplete = configsComplete
		if d.apply(p.cluster, &p.Object) {
			progress = true
		} else {
			d.pending = append(d.pending, p)
		}
	}
	return progress
}

// selfManaged rebuilds the root folder through the Flux Kustomization that points at that folder, if there is one.
func (d *appliedRoot) selfManaged(rootCluster *build.Cluster, built build.Result) build.Result {
	for _, o := range built.Objects {
		if !build.IsFluxKustomization(&o) || d.repo.FromRoot(build.StringAt(&o, "spec", "path")) != d.folder {
			continue
		}
		rootCluster.ConfigsComplete = true
		if own, err := flux.Apply(d.repo.Repository, rootCluster, &o); err == nil {
			d.seen[deployerKey(rootCluster, &o)], d.local = true, true
			rootCluster.SetOwner(&o, own.Objects)
			return own
		}
	}
	return built
}

func (d *appliedRoot) cluster(name string) *build.Cluster {
	if d.clusters[name] == nil {
		d.clusters[name] = build.NewCluster(name)
		d.clusters[name].Placement = build.OwnCluster
	}
	return d.clusters[name]
}

// deployerKey identifies a deployer. An Application may get its namespace only when it applies itself.
func deployerKey(c *build.Cluster, o *build.Object) string {
	if build.IsFluxKustomization(o) {
		return c.Name + " " + build.Identity(o.Unstructured, "")
	}
	return fmt.Sprint(c.Name, o.GetKind(), o.GetName(), o.Object["spec"])
}

// add adds a build's objects and failures to a cluster, and queues the deployers among the objects. applierIDs lists
// the root and the deployers that apply the objects, outermost first. Failures are reported under name.
func (d *appliedRoot) add(c *build.Cluster, built build.Result, applierIDs []string, name string) {
	for i := range built.Failures {
		built.Failures[i].AttributeTo(applierIDs[len(applierIDs)-1])
		built.Failures[i].Name = name
	}
	applied := map[build.Place]bool{}
	for i := range built.Objects {
		o := &built.Objects[i]
		o.Origin.Target = d.repo.assumed.canonical(destinationOf(o))
		o.ApplierIDs, o.Cluster = applierIDs, c
		applied[o.Place] = o.Root != nil && o.Layers == nil // True for a manifest, false for generated output.
		if build.IsDeployer(o) && !d.seen[deployerKey(c, o)] {
			d.seen[deployerKey(c, o)] = true
			d.pending = append(d.pending, pendingDeployer{*o, c})
		}
	}
	// If a deployer applies the root folder's own manifests, keep only the deployer's copy.
	rootCluster := d.cluster(regionName(d.folder))
	rootCluster.Objects = slices.DeleteFunc(rootCluster.Objects, func(o build.Object) bool { return len(o.ApplierIDs) == 1 && applied[o.Place] })
	c.AddResult(built)
}

// apply renders what a deployer applies. It returns false if the deployer needs an object that is not applied yet.
func (d *appliedRoot) apply(c *build.Cluster, o *build.Object) bool {
	built, destination, err := d.build(c, o)
	if errors.Is(err, flux.ErrNotAppliedYet) && !c.ConfigsComplete {
		return false
	}
	if err != nil {
		built = build.Result{Failures: []build.Failure{build.NewFailure(err)}}
	}
	d.local = d.local || built.Local
	destination = d.repo.assumed.canonical(destination)
	if destination != "" {
		destination = d.prefix + destination
		d.cluster(destination).Placement = build.NamedCluster
	}
	c.SetOwner(o, built.Objects)
	built.SetFailureOwner(o)
	d.add(d.cluster(cmp.Or(destination, c.Name)), built, o.ApplierIDsWithSelf(), strings.ToLower(o.GetKind())+"/"+o.GetName())
	return true
}

func (d *appliedRoot) build(c *build.Cluster, o *build.Object) (built build.Result, destination string, err error) {
	err = d.repo.skipError(o)
	switch {
	case err != nil: // The user has excluded the deployer from rendering.
	case len(o.ApplierIDs) > maxNesting:
		err = o.ErrorAt("", "%s %s is nested more than %d levels deep; check whether it applies itself", o.GetKind(), o.GetName(), maxNesting)
	case build.IsFluxKustomization(o):
		built, err = flux.Apply(d.repo.Repository, c, o)
		return built, d.repo.targetOf(c, o), err
	case build.IsApplication(o):
		return argocd.Apply(d.repo.Repository, o)
	case build.IsApplicationSet(o):
		return argocd.ApplySet(d.repo.Repository, o), "", nil
	default:
		err = o.NotRenderableAt(build.CommitOutput, "", "its templates are not expanded")
	}
	return built, "", err
}

// skipError returns an error if the object has the skip annotation.
func (r *renderer) skipError(o *build.Object) error {
	if !isSkipped(o) || r.assumed.ignoredSkips[o.ID()] {
		return nil
	}
	return build.Skipped(o.ErrorAt("", "%s %s is not rendered, because it has the annotation %s", o.GetKind(), o.GetName(), build.SkipAnnotation))
}

func isSkipped(o *build.Object) bool {
	return build.StringAt(o, "metadata", "annotations", build.SkipAnnotation) == "true"
}
