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

func fileReferencesOf(r *build.Repository, o *build.Object) build.FileReferences {
	if build.IsApplication(o) || build.IsApplicationSet(o) {
		return argocd.FileReferences(r, o)
	}
	return flux.FileReferences(r, o)
}

// TraceFailure records on a failure the inputs and files of its owner, the Flux or Argo CD object that could not be
// rendered, so that changes to them can be detected. The owner's cluster must already have all its objects.
func TraceFailure(r *build.Repository, f *build.Failure) {
	switch {
	case f.Owner == nil: // There is nothing to trace.
	case f.Entry != "": // Only one file or folder has failed, and the owner's other files are rendered.
		f.Inputs += fmt.Sprint(flux.InputsOf(r, f.Owner))
		f.Paths = slices.Concat(f.Paths, fileReferencesOf(r, f.Owner).Reads)
	case f.Inputs == "": // The owner has failed as a whole, and is not traced yet.
		f.SetInputs(flux.InputsOf(r, f.Owner))
		f.AddFileReferences(fileReferencesOf(r, f.Owner))
	}
}

// DependencyGraph finds the files that a file includes or deploys, without rendering it. When in doubt, it includes too
// much. It is not safe for concurrent use.
type DependencyGraph struct {
	repo               *build.Repository
	cells              func() []*rendered.Cell
	files              func() []string // All files of the Git repository.
	unownedTenantFiles func() []string
	namespaces         func() map[string]bool // The namespaces that have Metapilot's objects.

	includes, deploys   func(name string) []string
	hasMetapilotObjects func(name string) bool
}

// NewDependencyGraph returns the dependency graph of a revision. It calls cells lazily, on first use.
func NewDependencyGraph(r *build.Repository, cells func() []*rendered.Cell) *DependencyGraph {
	g := &DependencyGraph{repo: r, cells: cells}
	g.files = sync.OnceValue(func() []string { return r.FilesIn(r.Relative(".")) })
	g.unownedTenantFiles, g.namespaces = sync.OnceValue(g.findUnownedTenantFiles), sync.OnceValue(g.findNamespaces)
	g.includes, g.deploys = memoize(g.findIncludes), memoize(g.findDeploys)
	g.hasMetapilotObjects = memoize(g.fileHasMetapilotObjects)
	return g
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

// MayHold reports whether an unrendered part's manifest (FailsReview) or files (Evidence) suggest Metapilot's objects.
func (g *DependencyGraph) MayHold(part *rendered.UnrenderedPart) bool {
	return part.FailsReview || g.IncludesMetapilotObjects(part.Evidence...)
}

// metapilotHint returns why MayHold is true for a part. It is empty if the reason is evident, or if there is none.
func (g *DependencyGraph) metapilotHint(part *rendered.UnrenderedPart) string {
	if part.FailsReview {
		return part.FailureHint
	}
	names := reachableFrom(part.Evidence, g.includes, g.deploys)
	if i := slices.IndexFunc(names, g.hasMetapilotObjects); i >= 0 && names[i] != part.File {
		return "it leads to " + names[i]
	}
	return ""
}

// IncludesMetapilotObjects reports whether files, folders or patterns include or deploy any of Metapilot's objects.
func (g *DependencyGraph) IncludesMetapilotObjects(names ...string) bool {
	return slices.ContainsFunc(reachableFrom(names, g.includes, g.deploys), g.hasMetapilotObjects)
}

// Inputs returns the names, followed by all files that they include, directly or indirectly.
func (g *DependencyGraph) Inputs(names ...string) []string { return reachableFrom(names, g.includes) }

// reachableFrom returns the start names, followed by all names that can be reached from them along the edges.
func reachableFrom(start []string, edges ...func(string) []string) []string {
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
func (g *DependencyGraph) findIncludes(name string) []string {
	switch r := g.repo; {
	case name == "": // An empty name includes nothing.
	case name == build.UnownedTenantFiles:
		return g.unownedTenantFiles()
	case strings.Contains(name, "*"):
		pattern := build.CompilePattern(name)
		return slices.DeleteFunc(slices.Clone(g.files()), func(file string) bool { return !pattern.MatchString(file) || isIrrelevant(file) })
	case r.Resolve(r.Original(name)) != name: // A symbolic link, or a copy in a generated Flux artifact.
		return []string{r.Resolve(r.Original(name))}
	case r.IsDir(name):
		return slices.DeleteFunc(r.FilesIn(name), isIrrelevant)
	case source.IsKustomizationFile(name):
		return kustomize.Inputs(&r.Files, name)
	case build.IsChartFile(name), path.Base(name) == "requirements.yaml":
		return g.referencesIn(name, localDependency)
	case strings.HasSuffix(name, "sonnet"): // .jsonnet or .libsonnet
		return g.referencesIn(name, jsonnetImport)
	}
	return nil
}

// referencesIn returns the files that a file imports. An import that is not relative to it may be on any search path.
func (g *DependencyGraph) referencesIn(file string, reference *regexp.Regexp) (names []string) {
	for _, match := range reference.FindAllStringSubmatch(strings.ToValidUTF8(string(g.repo.Text(file)), "?"), -1) {
		name := g.repo.Join(path.Dir(file), match[1])
		if !g.repo.Exists(name) {
			name = "*" + match[1]
		}
		names = append(names, name)
	}
	return names
}

// findDeploys returns what a file's Flux and Argo CD objects would read. For a non-manifest, it returns all its paths.
func (g *DependencyGraph) findDeploys(name string) (names []string) {
	r, objects := g.repo, g.objectsIn(name)
	for i := range objects {
		if o := &objects[i]; build.IsDeployer(o) || build.IsRelease(o) {
			names = append(names, fileReferencesOf(r, o).Names()...)
		}
	}
	if len(objects) > 0 || source.IsKustomizationFile(name) || !hasExtension(name, configExtensions) {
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
func (g *DependencyGraph) objectsIn(name string) []build.Object {
	if !manifest.IsManifest(name) || source.IsKustomizationFile(name) || g.repo.File(name).Err != nil {
		return nil
	}
	return g.repo.File(name).Objects
}

// fileHasMetapilotObjects reports whether a file has Metapilot's objects, their Namespace, or a Flux or Argo CD object
// whose manifest suggests that it fetches such objects.
func (g *DependencyGraph) fileHasMetapilotObjects(name string) bool {
	return build.HoldsMetapilot(g.repo.Text(name)) || slices.ContainsFunc(g.objectsIn(name), func(o build.Object) bool {
		isOwner := build.IsDeployer(&o) || build.IsRelease(&o)
		return o.GetKind() == "Namespace" && g.namespaces()[o.GetName()] || isOwner && build.ObjectFailure(&o, nil).FailsReview
	})
}

func (g *DependencyGraph) findNamespaces() map[string]bool {
	namespaces := map[string]bool{}
	for _, o := range rendered.Objects(g.cells()) {
		namespaces[o.Namespace] = namespaces[o.Namespace] || o.IsMetapilot()
	}
	for _, name := range g.unownedTenantFiles() {
		for _, o := range g.objectsIn(name) {
			namespaces[o.GetNamespace()] = true
		}
	}
	return namespaces
}

// findUnownedTenantFiles returns the files that define tenants, but that no known Flux or Argo CD object applies.
func (g *DependencyGraph) findUnownedTenantFiles() []string {
	r, ownerless := g.repo, map[string]bool{}
	for _, o := range rendered.Objects(g.cells()) {
		ownerless[o.File] = ownerless[o.File] || o.Owner == nil && o.Tools != rendered.Flux // Flux owns its bootstrap folder.
	}
	return slices.DeleteFunc(slices.Clone(g.files()), func(name string) bool {
		if !g.mayDefineUnownedTenants(name) || g.isRendered(name) && !ownerless[name] {
			return true
		}
		text := r.Text(name)
		return !bytes.Contains(text, []byte("TenantCluster")) || !bytes.Contains(text, []byte("metapilot.io/v"))
	})
}

// mayDefineUnownedTenants selects the configuration files to search. The fleet layout's charts always have an owner.
func (g *DependencyGraph) mayDefineUnownedTenants(name string) bool {
	r := g.repo
	return source.Within(name, ".") && hasExtension(name, configExtensions) && !source.IsHidden(name) && !r.Excludes(name, false) &&
		(!r.FleetLayout || !source.Within(name, "charts"))
}

// isRendered reports whether a file is rendered with its real values.
func (g *DependencyGraph) isRendered(name string) bool {
	return g.repo.IsBuilt(name) && g.repo.GuessedCharts[g.repo.ChartOf(name)] == ""
}
