package gitops

import (
	"maps"
	"path"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/internal/rendered"
)

// A stray is a root that nothing in the repository applies. Something else may, such as an Application that was created
// in the UI, so the strays that a change touches are rendered for its review.

// strayRoots returns the kustomizations, charts and manifests that rendering has not read, except the unlisted ones.
func (r *repository) strayRoots(unlisted func(name string) bool) (roots []root) {
	for _, folder := range r.kustomizations {
		file := r.kustomizationFile(folder)
		if r.isRead(file) || r.referred[folder] || unlisted(folder) {
			continue
		}
		if k, err := r.readKustomization(file); err != nil || k.Kind != types.ComponentKind {
			roots = append(roots, root{folder: folder, kustomized: true})
		}
	}
	roots = append(roots, r.looseStrays(unlisted)...)
	if r.fleetLayout {
		return roots
	}
	return append(roots, r.chartRoots(func(folder string) bool { return r.anyText(folder, definesMetapilot.Match) })...)
}

func (r *repository) looseStrays(unlisted func(name string) bool) (roots []root) {
	loose := map[string][]string{}
	for _, name := range r.manifests {
		if !r.isRead(name) && !r.isRead(r.resolve(name)) && !r.referred[name] && !unlisted(name) {
			loose[path.Dir(name)] = append(loose[path.Dir(name)], name)
		}
	}
	for _, folder := range slices.Sorted(maps.Keys(loose)) {
		roots = append(roots, root{folder: folder, files: loose[folder]})
	}
	return roots
}

// unlisted selects the files and folders of a revision that a kustomization lists only in the other one. They are
// removed or added there, and are no roots. A folder that only gets its kustomization has been applied as it was.
func (v *review) unlisted(revision int) func(name string) bool {
	return func(name string) bool {
		return v.repos[1-revision].referred[name] && (revision == 1 || v.repos[0].kustomizationFile(path.Dir(name)) != "")
	}
}

// filesOf returns the files that a root is built from.
func (r *repository) filesOf(k root) []string {
	switch {
	case k.kustomized:
		return r.reach(r.kustomizationFile(k.folder))
	case k.chart:
		return r.reach(k.folder)
	}
	return k.files
}

// renderStrays renders the strays of two revisions that the change touches. With all, it adds the others that define
// Metapilot's objects.
func (v *review) renderStrays(all bool) (fleets [2]*Fleet) {
	var roots [2][]root
	selected := map[string]bool{}
	for i, r := range v.repos {
		roots[i] = r.strayRoots(v.unlisted(i))
		for _, k := range roots[i] {
			selected[k.folder] = selected[k.folder] || slices.ContainsFunc(r.filesOf(k), func(name string) bool {
				return v.isChanged(name) || all && definesMetapilot.Match(r.text(name))
			})
		}
	}
	for i, r := range v.repos {
		s := &repository{
			source: r.source, files: r.files, builds: r.builds, used: &sync.Map{}, excludes: r.excludes,
			ownURLs: r.ownURLs, gitRepositories: r.gitRepositories, stateless: r.stateless, installed: r.installed,
		}
		fleets[i] = s.finish(s.clustersOf(s.deployEach(slices.DeleteFunc(roots[i], func(k root) bool { return !selected[k.folder] }))))
	}
	return fleets
}

// narrowStrays keeps Metapilot's objects, except those that the rendered revisions account for: ones that start or stop
// being applied, and ones that only a stray owner applies a second time.
func narrowStrays(strays, applied [2]*Fleet) {
	counts := [2]map[string]int{countKeys(applied[0]), countKeys(applied[1])}
	for i, f := range strays {
		for j := range f.Cells {
			c := &f.Cells[j]
			described := c.described()
			described.Objects = slices.DeleteFunc(described.Objects, func(o *rendered.Object) bool {
				return counts[0][o.Key] != counts[1][o.Key] || o.Owner != nil && counts[i][o.Key] > 0
			})
			kept := byManifest(c)
			c.Err, c.Objects = nil, slices.DeleteFunc(c.Objects, func(u *unstructured.Unstructured) bool { return kept[u] == nil || !kept[u].IsMetapilot() })
		}
	}
}

func countKeys(f *Fleet) map[string]int {
	counts := map[string]int{}
	for _, c := range describeAll(f.Cells) {
		for _, o := range c.Objects {
			counts[o.Key]++
		}
	}
	return counts
}
