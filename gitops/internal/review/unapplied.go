package review

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/rendered"
)

// IsUnapplied reports whether both revisions show that nothing applies a file of Metapilot's objects. Only a repository
// that Flux is bootstrapped with can show that, because it has its own owners.
func IsUnapplied(old, next *Reach, name string) bool {
	return old.isLoose(name) && next.isLoose(name) && old.leavesOut(name) && next.leavesOut(name)
}

// isLoose reports whether nothing refers to a file, and it is missing or has only Metapilot's objects.
func (x *Reach) isLoose(name string) bool {
	if x.repo.IsUsed(name) || x.repo.ChartOf(name) != "" {
		return false
	}
	objects := x.objectsIn(name)
	return !x.repo.Exists(name) || len(objects) > 0 && !slices.ContainsFunc(objects, func(o build.Object) bool { return !build.IsOurs(&o) })
}

func (x *Reach) leavesOut(name string) bool {
	mayBeCluster := slices.ContainsFunc(x.fluxRoots(), func(root string) bool { return source.Within(name, path.Dir(root)) })
	top, _, _ := strings.Cut(name, "/")
	return len(x.fluxRoots()) > 0 && !mayBeCluster && len(x.mentions(top)) == 0
}

// findFluxRoots returns the bootstrapped folders that apply tenants, or nothing if any may be applied in another way.
func (x *Reach) findFluxRoots() (roots []string) {
	if slices.ContainsFunc(x.cells(), func(c *rendered.Cell) bool { return slices.ContainsFunc(c.Gaps, x.MayHold) }) {
		return nil
	}
	for _, o := range rendered.Objects(x.cells()) {
		if root := o.Scopes[0]; o.GetKind() == "TenantCluster" && !slices.Contains(roots, root) {
			if !x.repo.IsRead(path.Join(root, "flux-system", "gotk-sync.yaml")) {
				return nil
			}
			roots = append(roots, root)
		}
	}
	return roots
}

// findMentions returns the files by which something that is not rendered may apply a folder: unrendered owners, and
// scripts, workflows and objects that name it.
func (x *Reach) findMentions(folder string) []string {
	return slices.DeleteFunc(slices.Clone(x.files()), func(name string) bool {
		if isDocumentation(name) {
			return true
		}
		text := x.repo.Text(name)
		if !source.IsHidden(name) && ownerKind.Match(text) {
			return x.repo.IsRead(name)
		}
		isScript := source.Within(name, folder) && !source.IsYAML(name) && !isNoInput(name)
		return !isScript && !bytes.Contains(text, []byte(folder))
	})
}
