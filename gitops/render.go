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

// Render renders every cell of a repository. The error is for the repository as a whole; each cell has its own.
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

// renderer finds the roots of one revision, follows their owners, and groups the objects into cells.
type renderer struct {
	*build.Repository
	assumed assumptions

	kustomizeReferenced map[string]bool     // Names that any kustomization refers to, even an unapplied one.
	candidates          map[string]bool     // The entries of all possible roots, whether or not they are rendered.
	roots               map[string][]string // The entries of the roots that are rendered, by folder.
	hubs                map[string]string   // For each kubeconfig name, a Flux cluster that uses it.
	ambiguous           bool                // Several Flux clusters have a kubeconfig of the same name.
	warnings            []string
}

func newRenderer(repo *build.Repository, assumed assumptions) *renderer {
	if assumed.excludes != nil {
		repo.Excludes = assumed.excludes
	}
	return &renderer{
		Repository: repo, assumed: assumed, kustomizeReferenced: map[string]bool{}, candidates: map[string]bool{},
		roots: map[string][]string{}, hubs: map[string]string{},
	}
}

func renderSource(s source.Files, builds *sync.Map, assumed assumptions) (*Fleet, error) {
	r := newRenderer(build.NewRepository(s, builds), assumed)
	if err := r.Scan(); err != nil {
		return nil, err
	}
	r.findOwnURLs()
	roots := r.findRoots()
	var deployments []*deployment
	r.FleetLayout = r.hasFleetLayout()
	if r.FleetLayout {
		deployments = r.deployFleet()
	} else {
		deployments = r.deployAll(roots)
	}
	for _, d := range deployments {
		r.roots[d.folder] = d.entries
	}
	f := r.finish(r.clustersOf(deployments))
	if r.ambiguous && !assumed.qualifyClusterNames {
		assumed.qualifyClusterNames = true
		return renderSource(s, builds, assumed)
	}
	f.standalone = f
	if len(r.Manifests)+len(r.Kustomizations)+len(r.ChartFolders) == 0 {
		return f, ErrNoManifests
	}
	return f, nil
}

// finish groups the clusters' objects into cells, renders their HelmReleases and validates the result.
func (r *renderer) finish(clusters []*build.Cluster) *Fleet {
	var drafts [][]*draft
	clusters = r.withReleaseTargets(clusters)
	for _, c := range clusters {
		c.Settled, c.Bootstrapped = true, c.Bootstrapped || r.FleetLayout
		drafts = append(drafts, r.draftsOf(c))
	}
	if r.FleetLayout {
		rest, pruned := r.unappliedParts(clusters)
		unapplied := r.draftsOf(rest)
		for _, d := range unapplied {
			if pruned && !d.hasOnlyLayers() {
				d.fail(r.prunedError(d))
			}
		}
		clusters, drafts = append(clusters, rest), append(drafts, unapplied)
	}
	r.renderDrafts(slices.Concat(drafts...))
	for _, some := range drafts {
		slices.SortFunc(some, func(a, b *draft) int { return cmp.Compare(a.Name, b.Name) })
		checkReleaseConflicts(some)
		collectObjects(some)
	}
	r.warnOfUnapplied(clusters)
	return r.fleetOf(mergeCopies(slices.Concat(drafts...)))
}

// renderDrafts renders the drafts concurrently, which is safe because they do not modify what they share.
func (r *renderer) renderDrafts(drafts []*draft) {
	var all sync.WaitGroup
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	for _, d := range drafts {
		slots <- struct{}{}
		all.Go(func() {
			d.render(r)
			<-slots
		})
	}
	all.Wait()
}

func (r *renderer) fleetOf(drafts []*draft) *Fleet {
	f := &Fleet{Warnings: append(r.warnings, r.unsetWarning()...), repo: r}
	f.reach = review.NewReach(r.Repository, func() []*rendered.Cell { return describeAll(f.Cells) })
	hasContent := func(d *draft) bool { return len(d.Objects) > 0 || d.Err != nil }
	first := max(0, slices.IndexFunc(drafts, hasContent))
	for i, d := range drafts {
		for _, g := range d.details.Gaps {
			if g.Class != rendered.Mistake {
				f.Warnings = append(f.Warnings, build.Messages(g.Err)...)
			}
		}
		if !hasContent(d) && i != first { // A draft without objects or errors passes its gaps to another cell.
			drafts[first].details.Gaps = append(drafts[first].details.Gaps, d.details.Gaps...)
			d.details.Gaps = nil
		}
	}
	for _, d := range drafts {
		if hasContent(d) || len(d.details.Gaps) > 0 {
			d.details.Exists, d.details.MayHold, d.Cell.details = r.Exists, f.reach.MayHold, &d.details
			f.Cells = append(f.Cells, d.Cell)
		}
	}
	slices.SortFunc(f.Cells, func(a, b Cell) int { return cmp.Compare(a.Name, b.Name) })
	slices.Sort(f.Warnings)
	f.Warnings, f.OtherFiles = slices.Compact(f.Warnings), slices.DeleteFunc(slices.Clone(r.OtherFiles), r.IsReferenced)
	return f
}

func (r *renderer) unsetWarning() []string {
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
