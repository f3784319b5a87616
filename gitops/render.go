package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"slices"
	"sync"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/review"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// ErrNoManifests is returned together with an empty fleet.
var ErrNoManifests = errors.New("found no Kubernetes manifests, kustomizations or Helm charts; " +
	"check the directory, or create a repository with metapilot gitops init")

// Render computes the objects of a repository, grouped into cells, one for each region and namespace. The returned
// error is for the repository as a whole; each cell has its own.
func Render(tree fs.FS) (*Fleet, error) {
	builds := &sync.Map{}
	if t, ok := tree.(*Tree); ok {
		builds = cmp.Or(t.Options.Builds, builds)
	}
	return renderSource(sourceFor(tree), builds, assumptions{})
}

// RenderAfter renders a revision as [Diff] compares it with an earlier one, without the kustomize bases that are no
// longer used. Calling it is optional: Diff gives the same result for the output of [Render].
func RenderAfter(tree fs.FS, previous *Fleet) (*Fleet, error) {
	f, err := Render(tree)
	if err != nil {
		return f, err
	}
	after := *f.CompareWith(previous).After
	after.standalone = f
	return &after, nil
}

// renderer renders one revision. It finds the roots, which are the folders that nothing else refers to, follows the
// Flux and Argo CD objects in them, and groups the resulting objects into cells.
type renderer struct {
	*build.Repository
	assumed assumptions

	kustomizeReferenced map[string]bool     // Names that any kustomization refers to, even an unapplied one.
	candidates          map[string]bool     // The folders and files of all possible roots, rendered or not.
	roots               map[string][]string // The same for the roots that are rendered, by folder.
	kubeconfigUsers     map[string]string   // For each kubeconfig name, a Flux cluster that uses it.
	kubeconfigNameClash bool                // Several Flux clusters have a kubeconfig of the same name.
	warnings            []string
}

func newRenderer(repo *build.Repository, assumed assumptions) *renderer {
	if assumed.excludes != nil {
		repo.Excludes = assumed.excludes
	}
	return &renderer{
		Repository: repo, assumed: assumed, kustomizeReferenced: map[string]bool{}, candidates: map[string]bool{},
		roots: map[string][]string{}, kubeconfigUsers: map[string]string{},
	}
}

func renderSource(s source.Files, builds *sync.Map, assumed assumptions) (*Fleet, error) {
	r := newRenderer(build.NewRepository(s, builds), assumed)
	if err := r.Scan(); err != nil {
		return nil, err
	}
	r.findOwnURLs()
	roots := r.findRoots()
	var appliedRoots []*appliedRoot
	r.FleetLayout = r.hasFleetLayout()
	if r.FleetLayout {
		appliedRoots = r.renderFleetLayout()
	} else {
		appliedRoots = r.renderAllRoots(roots)
	}
	for _, d := range appliedRoots {
		r.roots[d.folder] = d.entries
	}
	f := r.buildFleet(r.clustersOf(appliedRoots))
	if r.kubeconfigNameClash && !assumed.qualifyClusterNames {
		assumed.qualifyClusterNames = true
		return renderSource(s, builds, assumed)
	}
	f.standalone = f
	if len(r.Manifests)+len(r.Kustomizations)+len(r.ChartFolders) == 0 {
		return f, ErrNoManifests
	}
	return f, nil
}

// buildFleet groups the clusters' objects into cells, renders their HelmReleases and validates the result.
func (r *renderer) buildFleet(clusters []*build.Cluster) *Fleet {
	var builders [][]*cellBuilder
	clusters = r.withReleaseTargets(clusters)
	for _, c := range clusters {
		c.ConfigsComplete = true
		c.Bootstrapped = c.Bootstrapped || r.FleetLayout
		builders = append(builders, r.newCellBuilders(c))
	}
	if r.FleetLayout {
		rest, pruned := r.unappliedFolders(clusters)
		unapplied := r.newCellBuilders(rest)
		for _, b := range unapplied {
			if pruned && !b.hasOnlyValuesConfigMaps() {
				b.failCell(r.prunedError(b))
			}
		}
		clusters = append(clusters, rest)
		builders = append(builders, unapplied)
	}
	r.renderCells(slices.Concat(builders...))
	for _, ofCluster := range builders {
		slices.SortFunc(ofCluster, func(x, y *cellBuilder) int { return cmp.Compare(x.Name, y.Name) })
		checkReleaseConflicts(ofCluster)
		collectObjects(ofCluster)
	}
	r.warnOfUnapplied(clusters)
	return r.fleetOf(mergeCopies(slices.Concat(builders...)))
}

// renderCells runs the builders concurrently, which is safe because they do not modify what they share.
func (r *renderer) renderCells(builders []*cellBuilder) {
	var all sync.WaitGroup
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	for _, b := range builders {
		slots <- struct{}{}
		all.Go(func() {
			b.render(r)
			<-slots
		})
	}
	all.Wait()
}

// fleetOf assembles the result. Failures that are not caused by invalid files become warnings. A cell without objects
// or errors is dropped, and the first cell with content takes over its unrendered parts (Gaps).
func (r *renderer) fleetOf(builders []*cellBuilder) *Fleet {
	f := &Fleet{Warnings: append(r.warnings, r.unsetVariablesWarning()...), repo: r}
	f.graph = review.NewDependencyGraph(r.Repository, func() []*rendered.Cell { return DetailsOf(f.Cells) })
	hasContent := func(b *cellBuilder) bool { return len(b.Objects) > 0 || b.Err != nil }
	first := max(0, slices.IndexFunc(builders, hasContent))
	for i, b := range builders {
		for _, part := range b.details.Gaps {
			if part.Class != rendered.InvalidFiles {
				f.Warnings = append(f.Warnings, build.Messages(part.Err)...)
			}
		}
		if !hasContent(b) && i != first {
			builders[first].details.Gaps = append(builders[first].details.Gaps, b.details.Gaps...)
			b.details.Gaps = nil
		}
	}
	for _, b := range builders {
		if hasContent(b) || len(b.details.Gaps) > 0 {
			b.details.Exists, b.details.MayHold = r.Exists, f.graph.MayHold
			b.Cell.details = &b.details
			f.Cells = append(f.Cells, b.Cell)
		}
	}
	slices.SortFunc(f.Cells, func(a, b Cell) int { return cmp.Compare(a.Name, b.Name) })
	slices.Sort(f.Warnings)
	f.Warnings = slices.Compact(f.Warnings)
	f.OtherFiles = slices.DeleteFunc(slices.Clone(r.OtherFiles), r.IsReferenced)
	return f
}

func (r *renderer) unsetVariablesWarning() []string {
	if len(r.UnsetVariables) == 0 {
		return nil
	}
	slices.Sort(r.UnsetVariables)
	all := slices.Compact(slices.Clone(r.UnsetVariables))
	warning := all[0] + "; Flux substitutes an empty string before 2.9, and fails since"
	if len(all) > 1 {
		warning += fmt.Sprintf(" (and %d more)", len(all)-1)
	}
	return []string{warning}
}
