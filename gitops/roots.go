package gitops

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/units"
)

// root is a folder that no kustomization refers to, so it may be applied by itself.
type root struct {
	folder     string
	files      []string // Its manifests, or the resources of its kustomization.
	kustomized bool
	chart      bool // It is rendered with its default values.
}

// findRoots returns the candidates. Those that the previous revision applied only as a part of something else are
// left out: they have been removed from it, not turned into roots.
func (r *repository) findRoots(previous *Fleet) []root {
	roots := r.kustomizationRoots()
	loose := map[string][]string{}
	for _, name := range r.manifests {
		folder := path.Dir(name)
		covered := slices.ContainsFunc(r.kustomizations, func(k string) bool { return within(name, k) })
		if !covered && !r.isUsed(name) && (!previous.used[name] || previous.roots[folder]) {
			loose[folder] = append(loose[folder], name)
		}
	}
	roots = slices.DeleteFunc(roots, func(k root) bool {
		return r.isUsed(k.folder) || previous.used[k.folder] && !previous.roots[k.folder]
	})
	for folder, files := range loose {
		roots = append(roots, root{folder: folder, files: files})
	}
	slices.SortFunc(roots, func(a, b root) int { return cmp.Compare(a.folder, b.folder) })
	return roots
}

// kustomizationRoots returns all kustomizations but components, and marks what they refer to as used.
func (r *repository) kustomizationRoots() (roots []root) {
	for _, folder := range r.kustomizations {
		file, found := r.kustomizationFile(folder), root{folder: folder, kustomized: true}
		if k, err := r.readKustomization(file); err == nil { // Building it reports the error.
			refs := r.offline().references(file, k)
			for _, name := range refs.names {
				for _, alias := range []string{name, r.resolve(name)} {
					r.used.Store(alias, true)
					r.referred[alias] = true
				}
			}
			if found.files = refs.resources; k.Kind == types.ComponentKind {
				continue
			}
		}
		roots = append(roots, found)
	}
	return roots
}

func (r *repository) anyObject(files []string, matches func(*object) bool) bool {
	return slices.ContainsFunc(files, func(name string) bool {
		return slices.ContainsFunc(r.file(name).objects, func(o object) bool { return matches(&o) })
	})
}

func (r *repository) buildRoot(k root) (built result) {
	switch {
	case k.kustomized:
		return r.kustomize(&r.source, k.folder, nil)
	case k.chart:
		return r.buildWithDefaults(k.folder)
	}
	defer built.tolerateTemplates(r)
	for _, name := range k.files {
		r.read.Store(name, true)
		built.addFile(r, name, k.folder)
	}
	return built
}

// bootstrapFolder returns the folder that flux bootstrap was evidently given for a root, or the empty string.
func (r *repository) bootstrapFolder(k root) string {
	switch {
	case !r.anyObject(k.files, isFluxKustomization):
		return ""
	case path.Base(k.folder) == bootstrapSource && r.exists(path.Join(k.folder, "gotk-sync.yaml")):
		return path.Dir(k.folder)
	case path.Base(path.Dir(k.folder)) == clusterFolder, r.exists(path.Join(k.folder, bootstrapSource, "gotk-sync.yaml")):
		return k.folder
	}
	return ""
}

// deployRoots follows the roots that have deployers, and drops those that another one applies.
func (r *repository) deployRoots(roots []root) (deployments []*deployment) {
	all, reaches := r.used, map[*deployment]*sync.Map{}
	for _, k := range roots {
		bootstrap := r.bootstrapFolder(k)
		if slices.ContainsFunc(deployments, func(d *deployment) bool { return d.folder == bootstrap }) {
			continue
		}
		r.used = &sync.Map{}
		var d *deployment
		if bootstrap != "" {
			d = r.deploy(bootstrap, r.buildFolder(r.withSourceIgnore(""), bootstrap, nil))
			d.cluster(regionName(bootstrap)).bootstrapped = true
		} else {
			d = r.deploy(k.folder, r.buildRoot(k))
		}
		d.files, deployments, reaches[d] = r.entryFiles(k), append(deployments, d), r.used
		r.used.Range(func(name, _ any) bool { all.Store(name, true); return true })
	}
	r.used = all
	return outermost(deployments, reaches)
}

// entryFiles returns the files by which another deployment would apply a root. The resources of a kustomization are
// not among them, because the overlays of several clusters share those.
func (r *repository) entryFiles(k root) []string {
	if k.kustomized {
		return []string{r.kustomizationFile(k.folder)}
	}
	return slices.DeleteFunc(slices.Clone(k.files), func(name string) bool { return !r.anyObject([]string{name}, isDeployer) })
}

// outermost returns the deployments that no other one applies. Of two that apply each other, the first stays.
func outermost(deployments []*deployment, reaches map[*deployment]*sync.Map) (kept []*deployment) {
	applies := func(outer, inner *deployment) bool {
		return slices.ContainsFunc(inner.files, func(name string) bool {
			_, used := reaches[outer].Load(name)
			return used
		})
	}
	for i, inner := range deployments {
		covered := false
		for j, outer := range deployments {
			covered = covered || i != j && applies(outer, inner) && (j < i || !applies(inner, outer))
		}
		if !covered {
			kept = append(kept, inner)
		}
	}
	return kept
}

// deployAll renders a repository without the fleet layout. If Flux or Argo CD apply any of its folders, only what they
// apply counts. Otherwise each root does.
func (r *repository) deployAll(roots []root) []*deployment {
	var deployers, others []root
	for _, k := range roots {
		if r.anyObject(k.files, isDeployer) {
			deployers = append(deployers, k)
		} else {
			others = append(others, k)
		}
	}
	deployments := r.deployRoots(deployers)
	isLocal := func(d *deployment) bool { return d.local }
	if !slices.ContainsFunc(deployments, isLocal) {
		deployments = append(deployments, r.deployEach(r.chartRoots(r.makesApplications))...)
	}
	if slices.ContainsFunc(deployments, isLocal) {
		return deployments
	}
	if deployments = append(deployments, r.deployEach(others)...); len(deployments) > 0 {
		return deployments
	}
	return r.deployEach(r.chartRoots(func(string) bool { return true }))
}

// deployEach follows roots that no deployer is known to apply.
func (r *repository) deployEach(roots []root) (deployments []*deployment) {
	shared := newCluster("") // Separate folders may well be applied to the same cluster.
	for _, k := range roots {
		if r.isUsed(k.folder) && !k.chart {
			continue
		}
		d := r.deploy(k.folder, r.buildRoot(k))
		for _, c := range d.clusters {
			shared.index(c.objects)
			c.fallback = shared
			if !k.kustomized && !k.chart && c.placement != namedCluster {
				c.placement = anyCluster
			}
		}
		deployments = append(deployments, d)
	}
	return deployments
}

// chartRoots returns the selected charts that nothing installs.
func (r *repository) chartRoots(selected func(folder string) bool) (roots []root) {
	for _, folder := range r.chartFolders {
		if !r.isRead(folder) && selected(folder) {
			roots = append(roots, root{folder: folder, chart: true})
		}
	}
	return roots
}

var applicationKind = regexp.MustCompile(`(?m)^kind: "?Application(Set)?"?\s*$`)

// makesApplications reports whether a chart is an app of apps.
func (r *repository) makesApplications(chart string) bool {
	return r.anyText(path.Join(chart, "templates"), applicationKind.Match)
}

func (r *repository) buildWithDefaults(folder string) (built result) {
	r.guessed = append(r.guessed, folder)
	c, err := r.chart(folder)
	if err != nil {
		built.add(folder, nil, err)
		return built
	}
	owner := &object{Unstructured: &unstructured.Unstructured{}, place: place{file: path.Join(folder, "Chart.yaml")}, entry: folder}
	owner.SetKind("chart")
	owner.SetName(folder)
	built = (&installation{owner: owner, chart: c, name: "release-name", namespace: defaultNamespace}).build()
	for i := range built.failures {
		built.failures[i].entry = folder
	}
	return built
}

// clustersOf merges the deployments' clusters that have the same name.
func (r *repository) clustersOf(deployments []*deployment) (all []*cluster) {
	byName := map[string]*cluster{}
	for _, d := range deployments {
		for _, name := range slices.Sorted(maps.Keys(d.clusters)) {
			if c := d.clusters[name]; byName[name] == nil {
				all, byName[name] = append(all, c), c
			} else {
				byName[name].addResult(c.result)
			}
		}
	}
	return all
}

func isOurs(o *object) bool {
	return strings.HasPrefix(o.GetAPIVersion(), v1alpha1.GroupVersion.Group+"/")
}

// appliedFiles returns the files that the clusters' objects come from, with links resolved.
func (r *repository) appliedFiles(clusters []*cluster) map[string]bool {
	names, resolved := map[string]bool{}, map[string]bool{}
	for _, c := range clusters {
		for _, o := range c.objects {
			for _, name := range append([]string{o.file}, o.patches...) {
				names[name] = true
			}
		}
	}
	for name := range names {
		resolved[r.resolve(name)] = true
	}
	return resolved
}

// warnOfUnapplied names the manifests and charts that may matter to tenants but are in no cell.
func (r *repository) warnOfUnapplied(clusters []*cluster) {
	if slices.ContainsFunc(clusters, func(c *cluster) bool { return slices.ContainsFunc(c.failures, failure.isMistake) }) {
		return // What the failed parts would apply is unknown.
	}
	applied := r.appliedFiles(clusters)
	matters := func(o *object) bool { return isOurs(o) || isRelease(o) || isDeployer(o) }
	var names []string
	for _, name := range r.manifests {
		if !applied[r.resolve(name)] && (r.file(name).err != nil && !r.isUsed(name) || r.anyObject([]string{name}, matters)) {
			names = append(names, name)
		}
	}
	if !r.fleetLayout {
		names = append(names, slices.DeleteFunc(slices.Clone(r.chartFolders), r.isUsed)...)
	}
	if len(names) > 0 {
		r.warnings = append(r.warnings, fmt.Sprintf(
			"not rendered, because no kustomization, Flux object or Argo CD Application applies them: %s", units.Abridge(names, 10, ", ")))
	}
}
