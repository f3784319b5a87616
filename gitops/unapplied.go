package gitops

import (
	"maps"
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/kustomize"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// This file renders unapplied roots: folders and charts that nothing in the repository applies. Something outside Git
// may still apply them, such as an Application created in the Argo CD UI, so those that a change touches are reviewed.

// oldSide and newSide index the arrays that have one element for each revision of a change.
const oldSide, newSide = 0, 1

// unappliedRoots returns the kustomizations, charts and manifests that rendering has not read, except skipped ones.
func (f *Fleet) unappliedRoots(skip func(name string) bool) (roots []root) {
	r := f.repo
	for _, folder := range r.Kustomizations {
		file := r.KustomizationFile(folder)
		if r.IsBuilt(file) || r.kustomizeReferenced[folder] || skip(folder) {
			continue
		}
		if k, err := kustomize.Read(&r.Files, file); err != nil || k.Kind != types.ComponentKind {
			roots = append(roots, root{folder: folder, kustomized: true})
		}
	}
	roots = append(roots, r.unappliedManifests(skip)...)
	if r.FleetLayout {
		return roots
	}
	return append(roots, r.chartRoots(func(folder string) bool { return f.graph.IncludesMetapilotObjects(folder) })...)
}

func (r *renderer) unappliedManifests(skip func(name string) bool) (roots []root) {
	loose := map[string][]string{}
	for _, name := range r.Manifests {
		if !r.IsBuilt(name) && !r.IsBuilt(r.Resolve(name)) && !r.kustomizeReferenced[name] && !skip(name) {
			loose[path.Dir(name)] = append(loose[path.Dir(name)], name)
		}
	}
	for _, folder := range slices.Sorted(maps.Keys(loose)) {
		roots = append(roots, root{folder: folder, files: loose[folder]})
	}
	return roots
}

// listedByOtherRevision returns a filter for the files and folders that a kustomization lists in the other revision.
// The change adds them to that kustomization or removes them, so they do not count as unapplied. The exception is a
// folder that only gains its kustomization file, because it was applied as plain manifests before.
func listedByOtherRevision(fleets [2]*Fleet, side int) func(name string) bool {
	return func(name string) bool {
		other := fleets[1-side].repo
		return other.kustomizeReferenced[name] && (side == newSide || fleets[oldSide].repo.KustomizationFile(path.Dir(name)) != "")
	}
}

// filesOf returns the files that a root is built from.
func (f *Fleet) filesOf(k root) []string {
	if k.kustomized {
		return f.graph.Inputs(f.repo.KustomizationFile(k.folder))
	}
	return f.graph.Inputs(k.entries()...)
}

// renderUnapplied renders the unapplied roots that the change touches, in both revisions. If the change deletes a
// Namespace, every such root that defines Metapilot's objects counts as touched.
func renderUnapplied(applied [2]*Fleet, changed []string) [2]*Fleet {
	unapplied := renderUnappliedWith(applied, func(_ *Fleet, name string) bool { return slices.Contains(changed, name) })
	if deletesNamespace(applied[oldSide], applied[newSide]) || deletesNamespace(unapplied[oldSide], unapplied[newSide]) {
		unapplied = renderUnappliedWith(applied, func(f *Fleet, name string) bool {
			return slices.Contains(changed, name) || build.DefinesMetapilot.Match(f.repo.Text(name))
		})
	}
	filterUnapplied(unapplied, applied)
	return unapplied
}

func renderUnappliedWith(applied [2]*Fleet, selects func(f *Fleet, file string) bool) (unapplied [2]*Fleet) {
	var roots [2][]root
	selected := map[string]bool{}
	for i, f := range applied {
		roots[i] = f.unappliedRoots(listedByOtherRevision(applied, i))
		for _, k := range roots[i] {
			selected[k.folder] = selected[k.folder] || slices.ContainsFunc(f.filesOf(k), func(name string) bool { return selects(f, name) })
		}
	}
	for i, f := range applied {
		r := newRenderer(f.repo.Fork(), assumptions{})
		unapplied[i] = r.buildFleet(r.clustersOf(r.renderStandaloneRoots(slices.DeleteFunc(roots[i], func(k root) bool { return !selected[k.folder] }))))
	}
	return unapplied
}

// filterUnapplied keeps only Metapilot's objects, minus those that the applied fleets already account for: objects that
// start or stop being applied, and applied objects that an unapplied owner would apply a second time.
func filterUnapplied(unapplied, applied [2]*Fleet) {
	counts := [2]map[string]int{countObjects(applied[oldSide]), countObjects(applied[newSide])}
	for i, f := range unapplied {
		for j := range f.Cells {
			c := &f.Cells[j]
			described := c.Details()
			described.Objects = slices.DeleteFunc(described.Objects, func(o *rendered.Object) bool {
				appliedInOtherOnly := applied[1-i].repo.IsBuilt(o.File) && !applied[i].repo.IsBuilt(o.File)
				appliedTwice := o.Owner != nil && counts[i][o.Key] > 0
				return appliedInOtherOnly || counts[oldSide][o.Key] != counts[newSide][o.Key] || appliedTwice
			})
			kept := byManifest(c)
			c.Err = nil
			c.Objects = slices.DeleteFunc(c.Objects, func(u *unstructured.Unstructured) bool { return kept[u] == nil || !kept[u].IsMetapilot() })
		}
	}
}

func countObjects(f *Fleet) map[string]int {
	counts := map[string]int{}
	for _, o := range rendered.Objects(DetailsOf(f.Cells)) {
		counts[o.Key]++
	}
	return counts
}

func deletesNamespace(before, after *Fleet) bool {
	old := DetailsOf(before.Cells)
	comparison := rendered.Compare(old, DetailsOf(after.Cells))
	return slices.ContainsFunc(rendered.Objects(old), func(o *rendered.Object) bool {
		return o.GetKind() == "Namespace" && comparison.DeletionReason(o) != ""
	})
}

// mergeCells returns the applied cells followed by the unapplied ones, which get a suffix if their name is taken.
func mergeCells(applied, unapplied []Cell) []Cell {
	all := slices.Clone(applied)
	for _, c := range unapplied {
		if slices.ContainsFunc(applied, func(other Cell) bool { return other.Name == c.Name }) {
			c.Name += " (not applied)"
		}
		all = append(all, c)
	}
	return all
}

// inferOwners sets the owner of each unapplied object whose file exactly one unrendered Flux Kustomization deploys.
// That Kustomization's settings then decide whether the object is pruned.
func inferOwners(unapplied, applied *Fleet) {
	objects, owners := rendered.Objects(DetailsOf(unapplied.Cells)), map[string][]*rendered.Object{}
	if len(objects) == 0 {
		return
	}
	for _, c := range DetailsOf(applied.Cells) {
		for _, part := range c.Gaps {
			for _, name := range applied.graph.Inputs(part.Deploys...) {
				owners[name] = append(owners[name], part.Owner)
			}
		}
	}
	for _, o := range objects {
		if all := owners[o.File]; o.Owner == nil && len(all) == 1 && all[0] != nil && all[0].GetKind() == "Kustomization" {
			o.Owner = all[0]
		}
	}
}
