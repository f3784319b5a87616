package gitops

import (
	"bytes"
	"slices"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// assumptions are rendering choices that the files of a revision leave open. A single revision is rendered without any.
// A comparison renders both revisions with the same ones, so that only changed files make them differ.
type assumptions struct {
	excludes            func(name string, isDir bool) bool // If set, it replaces .metapilotignore.
	ignoredSkips        map[string]bool                    // The IDs of objects whose skip annotation is ignored.
	qualifyClusterNames bool                               // Prefix remote clusters with their manager's name.
	omits               func(folder, entry string) bool    // If set, it selects files and folders not to render.
	sharesCluster       map[string]bool                    // Root folders that may share a cluster with any other root.
	aliases             map[string]string                  // Maps a destination to the canonical name of its cluster.
}

// Comparison holds two revisions that are rendered under the same assumptions.
type Comparison struct {
	Before, After *Fleet

	excluded []string // Metapilot's objects that the new revision takes out of review.
	err      error
}

// CompareWith pairs the fleet with an earlier revision, and renders either again if their assumptions differ.
func (f *Fleet) CompareWith(before *Fleet) *Comparison {
	if before.standalone == nil || f.standalone == nil {
		return &Comparison{Before: before, After: f}
	}
	c := &Comparison{Before: before.standalone, After: f.standalone}
	if len(c.Before.Cells) > 0 { // A change that adds the first manifests may also add exclusions.
		c.alignSettings()
		c.alignRoots()
	}
	old, next := *c.Before, *c.After // Without standalone, the copies are not aligned again by a later call.
	old.standalone, next.standalone = nil, nil
	c.Before, c.After = &old, &next
	return c
}

func (c *Comparison) renderWith(f *Fleet, assumed assumptions) *Fleet {
	again, err := renderSource(f.repo.Files, f.repo.BuildCache, assumed)
	if again == nil {
		c.err = err
		return f
	}
	return again
}

// alignSettings applies only the exclusions that both revisions have, so that a change cannot hide itself from review.
func (c *Comparison) alignSettings() {
	old, next := c.Before.repo, c.After.repo
	assumed := assumptions{
		excludes:     func(name string, isDir bool) bool { return old.Excludes(name, isDir) && next.Excludes(name, isDir) },
		ignoredSkips: toggledSkips(c.Before, c.After), qualifyClusterNames: old.kubeconfigNameClash || next.kubeconfigNameClash,
		aliases: destinationAliases(c.Before, c.After),
	}
	if len(assumed.ignoredSkips)+len(assumed.aliases) == 0 && old.kubeconfigNameClash == next.kubeconfigNameClash &&
		bytes.Equal(old.Text(source.ExclusionFile), next.Text(source.ExclusionFile)) {
		return
	}
	standalone := c.After
	c.Before, c.After = c.renderWith(c.Before, assumed), c.renderWith(c.After, assumed)
	c.excluded = objectsMissingFrom(standalone, c.After)
}

// objectsMissingFrom returns the Metapilot objects that a root folder (Scopes[0]) applies only in the full rendering.
func objectsMissingFrom(partial, full *Fleet) (missing []string) {
	visible := map[[2]string]bool{}
	for _, o := range rendered.Objects(DetailsOf(partial.Cells)) {
		visible[[2]string{o.Scopes[0], o.Key}] = true
	}
	for _, o := range rendered.Objects(DetailsOf(full.Cells)) {
		if o.IsMetapilot() && !visible[[2]string{o.Scopes[0], o.Key}] {
			missing = append(missing, o.String())
		}
	}
	return missing
}

// toggledSkips returns the IDs of the objects that get or lose the skip annotation.
func toggledSkips(before, after *Fleet) map[string]bool {
	skipped, toggled := map[string]bool{}, map[string]bool{}
	for _, o := range before.builtObjects() {
		skipped[o.ID()] = isSkipped(o)
	}
	for _, o := range after.builtObjects() {
		if was, existed := skipped[o.ID()]; existed && was != isSkipped(o) {
			toggled[o.ID()] = true
		}
	}
	return toggled
}

// alignRoots stops treating a folder as a root, which is rendered by itself, if the other revision shows that it is not
// applied by itself. An example is a kustomize base whose only overlay is added or removed by the change.
func (c *Comparison) alignRoots() {
	old, next := c.Before.repo, c.After.repo
	if len(next.rootsRuledOutBy(old)) > 0 {
		assumed := next.assumed
		assumed.omits = old.rulesOutRoot
		c.After = c.renderWith(c.After, assumed)
	}
	if folders := old.rootsRuledOutBy(next); len(folders) > 0 {
		// An old root that is now referenced may have been applied by hand, so it is kept, with an unknown cluster.
		assumed := old.assumed
		assumed.sharesCluster = map[string]bool{}
		for _, folder := range folders {
			assumed.sharesCluster[folder] = slices.ContainsFunc(old.roots[folder], next.IsReferenced) && !c.isNewlyApplied(folder)
		}
		assumed.omits = func(folder, entry string) bool {
			return !assumed.sharesCluster[folder] && next.rulesOutRoot(folder, entry)
		}
		c.Before = c.renderWith(c.Before, assumed)
	}
}

// rulesOutRoot reports whether this revision shows that folder, a root of the other revision, is not applied by itself:
// it knows entry (the folder or one of its files) as a reference or a possible root, but folder is not a root here.
func (r *renderer) rulesOutRoot(folder, entry string) bool {
	_, isRoot := r.roots[folder]
	return !isRoot && (r.IsReferenced(entry) || r.candidates[entry])
}

func (r *renderer) rootsRuledOutBy(other *renderer) (folders []string) {
	for folder, entries := range r.roots {
		if slices.ContainsFunc(entries, func(entry string) bool { return other.rulesOutRoot(folder, entry) }) {
			folders = append(folders, folder)
		}
	}
	return folders
}

// isNewlyApplied reports whether the change merely makes an existing root apply the folder's unchanged files.
// Otherwise the folder may have been applied by hand until now, and the changes to its objects must be reported.
func (c *Comparison) isNewlyApplied(folder string) bool {
	old, next := c.Before.repo, c.After.repo
	applied := map[string]bool{}
	for _, o := range c.After.builtObjects() {
		if _, existed := old.roots[o.RootFolder()]; existed {
			applied[o.File] = true
		}
	}
	return !slices.ContainsFunc(c.Before.builtObjects(), func(o *build.Object) bool {
		files := append([]string{o.File}, o.Patches...)
		for _, l := range o.Layers {
			files = append(files, l.File)
		}
		changed := func(name string) bool { return !bytes.Equal(old.Text(name), next.Text(name)) }
		return o.RootFolder() == folder && (!applied[o.File] || slices.ContainsFunc(files, changed))
	})
}

func (f *Fleet) builtObjects() (all []*build.Object) {
	for i := range f.Cells {
		for j := range f.Cells[i].builtObjects {
			all = append(all, &f.Cells[i].builtObjects[j])
		}
	}
	return all
}
