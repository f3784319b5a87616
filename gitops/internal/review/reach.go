package review

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
	"github.com/metapilot/metapilot/gitops/internal/kustomize"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
	"github.com/metapilot/metapilot/internal/manifest"
)

func footprintOf(r *build.Repository, o *build.Object) build.Footprint {
	if build.IsApplication(o) || build.IsApplicationSet(o) {
		return argocd.Footprint(r, o)
	}
	return flux.Footprint(r, o)
}

// TraceFailure records the inputs and files of a failure's owner. The owner's cluster must have all its objects.
func TraceFailure(r *build.Repository, f *build.Failure) {
	switch {
	case f.Owner == nil:
	case f.Entry != "": // The owner's other files are rendered.
		f.Inputs += fmt.Sprint(flux.InputsOf(r, f.Owner))
		f.Paths = slices.Concat(f.Paths, footprintOf(r, f.Owner).Reads)
	case f.Inputs == "":
		f.SetInputs(flux.InputsOf(r, f.Owner))
		f.AddFootprint(footprintOf(r, f.Owner))
	}
}

// Reach is the dependency graph of a revision's files. It finds what a file includes or deploys without rendering it,
// and includes too much when in doubt. It is not safe for concurrent use.
type Reach struct {
	repo       *build.Repository
	cells      func() []*rendered.Cell
	files      func() []string // All files of the Git repository.
	unowned    func() []string
	namespaces func() map[string]bool // The namespaces that have Metapilot's objects.

	includes, deploys   func(name string) []string
	hasMetapilotObjects func(name string) bool
}

// NewReach returns the dependency graph of a revision. It calls cells lazily, on first use.
func NewReach(r *build.Repository, cells func() []*rendered.Cell) *Reach {
	x := &Reach{repo: r, cells: cells}
	x.files = sync.OnceValue(func() []string { return r.FilesIn(r.Relative(".")) })
	x.unowned, x.namespaces = sync.OnceValue(x.findUnowned), sync.OnceValue(x.findNamespaces)
	x.includes, x.deploys, x.hasMetapilotObjects = memoize(x.findIncludes), memoize(x.findDeploys), memoize(x.fileHasMetapilotObjects)
	return x
}

func memoize[T any](compute func(string) T) func(string) T {
	known := map[string]T{}
	return func(name string) T {
		if _, found := known[name]; !found {
			known[name] = compute(name)
		}
		return known[name]
	}
}

// MayHold reports whether a gap may hold Metapilot's objects.
func (x *Reach) MayHold(g *rendered.Gap) bool { return g.Suspect || x.LeadsToMetapilot(g.Evidence...) }

// suspicionReason returns why a gap may hold Metapilot's objects. It is empty if that is evident, or not the case.
func (x *Reach) suspicionReason(g *rendered.Gap) string {
	if g.Suspect {
		return g.Sign
	}
	names := closure(g.Evidence, x.includes, x.deploys)
	if i := slices.IndexFunc(names, x.hasMetapilotObjects); i >= 0 && names[i] != g.File {
		return "it leads to " + names[i]
	}
	return ""
}

// LeadsToMetapilot reports whether files, folders or patterns include or deploy any of Metapilot's objects.
func (x *Reach) LeadsToMetapilot(names ...string) bool {
	return slices.ContainsFunc(closure(names, x.includes, x.deploys), x.hasMetapilotObjects)
}

// Inputs returns the names, followed by all files that they include, directly or indirectly.
func (x *Reach) Inputs(names ...string) []string { return closure(names, x.includes) }

// closure returns the start names, followed by all names that can be reached from them along the edges.
func closure(start []string, edges ...func(string) []string) []string {
	all, seen := slices.Clone(start), map[string]bool{}
	for i := 0; i < len(all); i++ {
		for _, next := range edges {
			for _, name := range next(all[i]) {
				if !seen[name] {
					seen[name], all = true, append(all, name)
				}
			}
		}
	}
	return all
}

var (
	localDependency = regexp.MustCompile(`file://([^\s"',}]+)`)
	jsonnetImport   = regexp.MustCompile(`\bimport(?:str|bin)?\s*["']([^"']+)`)
	ownerKind       = regexp.MustCompile(`argoproj\.io/|toolkit\.fluxcd\.io/`)
)

// findIncludes returns the files of a folder or pattern, or what a file pulls into its own build.
func (x *Reach) findIncludes(name string) []string {
	switch r := x.repo; {
	case name == "":
	case name == build.Unowned:
		return x.unowned()
	case strings.Contains(name, "*"):
		pattern := build.CompilePattern(name)
		return slices.DeleteFunc(slices.Clone(x.files()), func(file string) bool { return !pattern.MatchString(file) || isIrrelevant(file) })
	case r.Resolve(r.Original(name)) != name:
		return []string{r.Resolve(r.Original(name))}
	case r.IsDir(name):
		return slices.DeleteFunc(r.FilesIn(name), isIrrelevant)
	case source.IsKustomizationFile(name):
		return kustomize.Inputs(&r.Files, name)
	case build.IsChartFile(name), path.Base(name) == "requirements.yaml":
		return x.referencesIn(name, localDependency)
	case strings.HasSuffix(name, "sonnet"):
		return x.referencesIn(name, jsonnetImport)
	}
	return nil
}

// referencesIn returns the files that a file imports. An import that is not relative to it may be on any search path.
func (x *Reach) referencesIn(file string, reference *regexp.Regexp) (names []string) {
	for _, match := range reference.FindAllStringSubmatch(strings.ToValidUTF8(string(x.repo.Text(file)), "?"), -1) {
		name := x.repo.Join(path.Dir(file), match[1])
		if !x.repo.Exists(name) {
			name = "*" + match[1]
		}
		names = append(names, name)
	}
	return names
}

// findDeploys returns what the owners in a file would read. For a template or another tool's file, every path counts.
func (x *Reach) findDeploys(name string) (names []string) {
	r, objects := x.repo, x.objectsIn(name)
	for i := range objects {
		if o := &objects[i]; build.IsDeployer(o) || build.IsRelease(o) {
			names = append(names, footprintOf(r, o).Names()...)
		}
	}
	if len(objects) > 0 || source.IsKustomizationFile(name) || !hasExtension(name, configuration) {
		return names
	}
	text := r.Text(name)
	patterns := build.PathsIn(text)
	if len(patterns) > 0 && !ownerKind.Match(text) {
		patterns = r.WithoutCatchAll(patterns)
	}
	for _, pattern := range patterns {
		names = append(names, r.FromRoot(pattern), r.Join(path.Dir(name), pattern))
	}
	return names
}

// objectsIn returns the objects of a file, or nothing unless the whole file is a valid manifest.
func (x *Reach) objectsIn(name string) []build.Object {
	if !manifest.IsManifest(name) || source.IsKustomizationFile(name) || x.repo.File(name).Err != nil {
		return nil
	}
	return x.repo.File(name).Objects
}

// fileHasMetapilotObjects also counts the Namespace of such objects, and an owner that seems to fetch some.
func (x *Reach) fileHasMetapilotObjects(name string) bool {
	return build.HoldsMetapilot(x.repo.Text(name)) || slices.ContainsFunc(x.objectsIn(name), func(o build.Object) bool {
		return o.GetKind() == "Namespace" && x.namespaces()[o.GetName()] || (build.IsDeployer(&o) || build.IsRelease(&o)) && build.ObjectFailure(&o, nil).Suspect
	})
}

func (x *Reach) findNamespaces() map[string]bool {
	namespaces := map[string]bool{}
	for _, o := range rendered.Objects(x.cells()) {
		namespaces[o.Namespace] = namespaces[o.Namespace] || o.IsMetapilot()
	}
	for _, name := range x.unowned() {
		for _, o := range x.objectsIn(name) {
			namespaces[o.GetNamespace()] = true
		}
	}
	return namespaces
}

// findUnowned returns the files that define tenants, but that no known owner renders.
func (x *Reach) findUnowned() []string {
	r, ownerless := x.repo, map[string]bool{}
	for _, o := range rendered.Objects(x.cells()) {
		ownerless[o.File] = ownerless[o.File] || o.Owner == nil && o.Tools != rendered.Flux
	}
	return slices.DeleteFunc(slices.Clone(x.files()), func(name string) bool {
		if !x.isSearched(name) || x.isRendered(name) && !ownerless[name] {
			return true
		}
		text := r.Text(name)
		return !bytes.Contains(text, []byte("TenantCluster")) || !bytes.Contains(text, []byte("metapilot.io/v"))
	})
}

// isSearched reports whether to search a file for unowned tenants. The fleet layout's charts always have an owner.
func (x *Reach) isSearched(name string) bool {
	r := x.repo
	return source.Within(name, ".") && hasExtension(name, configuration) && !source.IsHidden(name) && !r.Excludes(name, false) &&
		(!r.FleetLayout || !source.Within(name, "charts"))
}

// isRendered reports whether a file is rendered with its real values.
func (x *Reach) isRendered(name string) bool {
	return x.repo.IsBuilt(name) && x.repo.GuessedCharts[x.repo.ChartOf(name)] == ""
}
