package gitops

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
	"github.com/metapilot/metapilot/gitops/internal/kustomize"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/format/units"
)

// root is a folder that no kustomization refers to, so it may be applied by itself. It is rendered together with
// everything that its deployers, the Flux Kustomizations and Argo CD Applications in it, apply.
type root struct {
	folder     string
	files      []string // Its manifests, or the resources of its kustomization.
	kustomized bool
	chart      bool
	values     string // For a chart, a file that is used on top of its default values.
}

// entries returns the names by which something else would refer to the root.
func (k root) entries() []string {
	if k.kustomized || k.chart {
		return []string{k.folder}
	}
	return k.files
}

// name returns the root's folder, or the name of its values file, because each values file stands for its own cluster.
func (k root) name() string {
	return cmp.Or(strings.TrimSuffix(k.values, path.Ext(k.values)), k.folder)
}

// findRoots returns the kustomizations and folders of manifests that no kustomization refers to.
func (r *renderer) findRoots() []root {
	roots := slices.DeleteFunc(r.kustomizationRoots(), func(k root) bool { return r.IsReferenced(k.folder) })
	loose := map[string][]string{}
	for _, name := range r.Manifests {
		covered := slices.ContainsFunc(r.Kustomizations, func(k string) bool { return source.Within(name, k) })
		if !covered && !r.IsReferenced(name) {
			loose[path.Dir(name)] = append(loose[path.Dir(name)], name)
		}
	}
	for folder, files := range loose {
		roots = append(roots, root{folder: folder, files: files})
	}
	slices.SortFunc(roots, func(a, b root) int { return cmp.Compare(a.folder, b.folder) })
	for _, folder := range r.ChartFolders {
		r.candidates[folder] = true
	}
	for _, k := range roots {
		for _, entry := range k.entries() {
			r.candidates[entry] = true
		}
	}
	return r.withoutOmitted(roots)
}

// withoutOmitted drops the roots and files that a comparison with another revision has ruled out as roots.
func (r *renderer) withoutOmitted(roots []root) (kept []root) {
	if r.assumed.omits == nil {
		return roots
	}
	for _, k := range roots {
		folder := cmp.Or(r.bootstrapFolder(k), k.folder)
		entries := slices.DeleteFunc(slices.Clone(k.entries()), func(entry string) bool { return r.assumed.omits(folder, entry) })
		if !k.kustomized && !k.chart {
			k.files = entries
		}
		if len(entries) > 0 {
			kept = append(kept, k)
		}
	}
	return kept
}

// kustomizationRoots returns all kustomizations but components, and marks what they refer to as used.
func (r *renderer) kustomizationRoots() (roots []root) {
	for _, folder := range r.Kustomizations {
		file, found := r.KustomizationFile(folder), root{folder: folder, kustomized: true}
		if k, err := kustomize.Read(&r.Files, file); err == nil { // Building it reports the error.
			refs := kustomize.ReferencesOf(r.Offline(), file, k)
			for _, name := range refs.Names {
				for _, alias := range []string{name, r.Resolve(name)} {
					r.Referenced.Store(alias, true)
					r.kustomizeReferenced[alias] = true
				}
			}
			found.files = refs.Resources
			if k.Kind == types.ComponentKind {
				continue
			}
		}
		roots = append(roots, found)
	}
	return roots
}

func (r *renderer) buildRoot(k root) (built build.Result) {
	switch {
	case k.kustomized:
		return kustomize.Build(r.Repository, &r.Files, k.folder, nil)
	case k.chart:
		return r.buildChartRoot(k)
	}
	defer built.TolerateTemplates(r.Repository)
	for _, name := range k.files {
		r.Built.Store(name, true)
		built.AddFile(r.Repository, name, k.folder)
	}
	return built
}

// bootstrapFolder returns the folder that flux bootstrap was evidently given for a root, or the empty string.
func (r *renderer) bootstrapFolder(k root) string {
	switch {
	case !r.AnyObject(k.files, build.IsFluxKustomization):
		return ""
	case path.Base(k.folder) == flux.BootstrapSource && r.Exists(path.Join(k.folder, "gotk-sync.yaml")):
		return path.Dir(k.folder)
	case path.Base(path.Dir(k.folder)) == clusterFolder, r.Exists(path.Join(k.folder, flux.BootstrapSource, "gotk-sync.yaml")):
		return k.folder
	}
	return ""
}

// renderDeployerRoots renders the roots that contain deployers, and drops those that another root applies.
func (r *renderer) renderDeployerRoots(roots []root) (appliedRoots []*appliedRoot) {
	// r.Referenced is swapped while each root renders, to learn which files that root alone refers to.
	all, referencedBy := r.Referenced, map[*appliedRoot]*sync.Map{}
	for _, k := range roots {
		bootstrap := r.bootstrapFolder(k)
		if slices.ContainsFunc(appliedRoots, func(d *appliedRoot) bool { return d.folder == bootstrap }) {
			continue
		}
		r.Referenced = &sync.Map{}
		var d *appliedRoot
		if bootstrap != "" {
			d = r.renderFluxCluster(bootstrap)
			d.entries = k.entries()
		} else {
			d = r.renderRoot(k)
		}
		d.files = r.entryFiles(k)
		referencedBy[d] = r.Referenced
		appliedRoots = append(appliedRoots, d)
		r.Referenced.Range(func(name, _ any) bool { all.Store(name, true); return true })
	}
	r.Referenced = all
	return outermost(appliedRoots, referencedBy)
}

// entryFiles returns the files that another root must read to apply this root. The resources of a kustomization are not
// among them, because the overlays of several clusters share those.
func (r *renderer) entryFiles(k root) []string {
	if k.kustomized {
		return []string{r.KustomizationFile(k.folder)}
	}
	return slices.DeleteFunc(slices.Clone(k.files), func(name string) bool { return !r.AnyObject([]string{name}, build.IsDeployer) })
}

// outermost returns the roots that no other root applies. If two apply each other, the first is kept.
func outermost(appliedRoots []*appliedRoot, referencedBy map[*appliedRoot]*sync.Map) (kept []*appliedRoot) {
	applies := func(outer, inner *appliedRoot) bool {
		return slices.ContainsFunc(inner.files, func(name string) bool {
			_, used := referencedBy[outer].Load(name)
			return used
		})
	}
	for i, inner := range appliedRoots {
		covered := false
		for j, outer := range appliedRoots {
			covered = covered || i != j && applies(outer, inner) && (j < i || !applies(inner, outer))
		}
		if !covered {
			kept = append(kept, inner)
		}
	}
	return kept
}

// renderAllRoots renders a repository without the fleet layout (layout.go). If Flux or Argo CD apply any of its folders,
// only what they apply is rendered. Otherwise every root is rendered.
func (r *renderer) renderAllRoots(roots []root) []*appliedRoot {
	var deployers, others []root
	for _, k := range roots {
		if r.AnyObject(k.files, build.IsDeployer) {
			deployers = append(deployers, k)
		} else {
			others = append(others, k)
		}
	}
	appliedRoots := r.renderDeployerRoots(deployers)
	isLocal := func(d *appliedRoot) bool { return d.local } // Flux or Argo CD apply files of this repository.
	if !slices.ContainsFunc(appliedRoots, isLocal) {
		appliedRoots = append(appliedRoots, r.renderStandaloneRoots(r.withoutOmitted(r.chartRoots(r.makesApplications)))...)
	}
	if slices.ContainsFunc(appliedRoots, isLocal) {
		return appliedRoots
	}
	appliedRoots = append(appliedRoots, r.renderStandaloneRoots(others)...)
	if len(appliedRoots) > 0 {
		return appliedRoots
	}
	return r.renderStandaloneRoots(r.withoutOmitted(r.chartRoots(func(string) bool { return true }))) // Only charts are left.
}

// renderStandaloneRoots renders roots that no Flux or Argo CD object is known to apply.
func (r *renderer) renderStandaloneRoots(roots []root) (appliedRoots []*appliedRoot) {
	shared := build.NewCluster("") // Separate folders may well be applied to the same cluster.
	for _, k := range roots {
		if r.IsReferenced(k.folder) && !k.chart {
			continue
		}
		d := r.renderRoot(k)
		for _, c := range d.clusters {
			shared.Index(c.Objects)
			c.Fallback = shared
			if !k.kustomized && !k.chart && c.Placement != build.NamedCluster {
				c.Placement = build.AnyCluster
			}
		}
		appliedRoots = append(appliedRoots, d)
	}
	return appliedRoots
}

// clustersOf returns the clusters of all roots, and merges those that have the same name.
func (r *renderer) clustersOf(appliedRoots []*appliedRoot) (all []*build.Cluster) {
	byName := map[string]*build.Cluster{}
	for _, d := range appliedRoots {
		for _, name := range slices.Sorted(maps.Keys(d.clusters)) {
			if c := d.clusters[name]; byName[name] == nil {
				all, byName[name] = append(all, c), c
			} else {
				byName[name].AddResult(c.Result)
				c.Configs = byName[name].Configs // The objects of c still look up their configs through c.
			}
		}
	}
	return all
}

// appliedFiles returns the files that the clusters' objects come from, with links resolved.
func (r *renderer) appliedFiles(clusters []*build.Cluster) map[string]bool {
	names, resolved := map[string]bool{}, map[string]bool{}
	for _, c := range clusters {
		for _, o := range c.Objects {
			for _, name := range append([]string{o.File}, o.Patches...) {
				names[name] = true
			}
		}
	}
	for name := range names {
		resolved[r.Resolve(name)] = true
	}
	return resolved
}

// warnOfUnapplied names the manifests and charts that may matter to tenants but that nothing applies.
func (r *renderer) warnOfUnapplied(clusters []*build.Cluster) {
	if slices.ContainsFunc(clusters, func(c *build.Cluster) bool { return slices.ContainsFunc(c.Failures, build.Failure.HasInvalidFiles) }) {
		return // What the failed parts would apply is unknown.
	}
	applied := r.appliedFiles(clusters)
	matters := func(o *build.Object) bool { return build.IsMetapilot(o) || build.IsRelease(o) || build.IsDeployer(o) }
	var names []string
	for _, name := range r.Manifests {
		if !applied[r.Resolve(name)] && (r.File(name).Err != nil && !r.IsReferenced(name) || r.AnyObject([]string{name}, matters)) {
			names = append(names, name)
		}
	}
	if !r.FleetLayout {
		names = append(names, slices.DeleteFunc(slices.Clone(r.ChartFolders), r.IsReferenced)...)
	}
	if len(names) > 0 {
		r.warnings = append(r.warnings, fmt.Sprintf(
			"not rendered, because no kustomization, Flux object or Argo CD Application applies them: %s", units.Abridge(names, 10, ", ")))
	}
}

// groupingFolders are folder names that group environments and so do not identify one.
var groupingFolders = []string{".", "..", "overlays", "overlay", "clusters", "environments", "envs", "regions"}

// regionName turns the path of a root folder into a name, such as shop-prod for shop/overlays/prod.
func regionName(folder string) string {
	steps := slices.DeleteFunc(strings.Split(folder, "/"), func(step string) bool { return slices.Contains(groupingFolders, step) })
	switch {
	case len(steps) > 0:
		return strings.Join(steps, "-")
	case folder == ".":
		return "main"
	}
	return path.Base(folder)
}
