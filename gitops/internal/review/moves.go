package review

import (
	"bytes"
	"path"
	"slices"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// findMoved returns the manifests and kustomizations from which Metapilot's objects move to another folder.
func (v *reviewer) findMoved() map[string]bool {
	old, next := v.before, v.after
	before, after, moved := old.filesByObject(v.changed), next.filesByObject(v.changed), map[string]bool{}
	for key, files := range before {
		for _, name := range files {
			staysInFolder := slices.ContainsFunc(after[key], func(other string) bool { return path.Dir(other) == path.Dir(name) })
			if len(after[key]) > 0 && !staysInFolder {
				moved[name] = true
			}
		}
	}
	comparison := rendered.Compare(slices.Concat(old.Applied, old.Unapplied), slices.Concat(next.Applied, next.Unapplied))
	for _, o := range old.objects() {
		// Scopes[0] is the root folder whose rendering yields the object.
		if to := comparison.Successor(o); o.IsMetapilot() && to != nil && to.Scopes[0] != o.Scopes[0] {
			moved[old.repo.KustomizationFile(o.Scopes[0])] = true
		}
	}
	delete(moved, "")
	return moved
}

// filesByObject maps the identity of each Metapilot object in the named files to the files that define it.
func (r Revision) filesByObject(names []string) map[string][]string {
	files := map[string][]string{}
	for _, name := range names {
		for _, o := range r.objectsIn(name) {
			if key := build.Identity(o.Unstructured, ""); build.IsMetapilot(&o) {
				files[key] = append(files[key], name)
			}
		}
	}
	return files
}

// movesFrom reports whether Metapilot's objects move out of a folder that an unrendered Flux or Argo CD object deploys.
// Such a move needs a review, because the manifests do not show whether the objects end up in another cluster.
func (v *reviewer) movesFrom(part *rendered.UnrenderedPart) bool {
	return len(v.moved) > 0 && slices.ContainsFunc(v.before.Inputs(part.Deploys...), func(name string) bool { return v.moved[name] })
}

// isRenamed reports whether the change only renames a rendered file to or from this name, such as a.yaml.off.
func (v *reviewer) isRenamed(name string) bool {
	withFile, withoutFile := v.before, v.after
	if !withFile.repo.Exists(name) {
		withFile, withoutFile = withoutFile, withFile
	}
	return !withoutFile.repo.Exists(name) && slices.ContainsFunc(v.changed, func(other string) bool {
		return withoutFile.isRendered(other) && !withFile.repo.Exists(other) && bytes.Equal(withFile.repo.Text(name), withoutFile.repo.Text(other))
	})
}
