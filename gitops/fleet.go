package gitops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/internal/private"
	"github.com/metapilot/metapilot/internal/rendered"
)

// Cell is what one region puts into one namespace. In the fleet layout that is a product. In other repositories a
// region is a top-level kustomization, a folder of manifests, a Flux cluster or an Argo CD destination.
type Cell struct {
	// Name is REGION/NAMESPACE, such as prod/fleet. The fleet layout omits the region from the namespace, as in
	// eu-1/general, and has base/NAMESPACE and clusters/NAME for what is in no region. A region whose files cannot be
	// read is one cell with the region's name.
	Name string
	// Region is empty for what all regions share. The others are set only in the fleet layout.
	Region, Product, Environment, Version string
	Namespace                             string
	// Objects in the order in which Helm makes them, and the HelmReleases that bring them. Those that are rendered
	// have no values.
	Objects []*unstructured.Unstructured
	// Err joins the mistakes in the cell. Objects lacks those that they affect.
	Err error

	placement    placement
	origins      []object
	files        *source
	scopes       []string // The root folders, Kustomizations and Applications that apply its objects.
	failedScopes []string // Those whose failure it stands for.
	cellField             //nolint:unused // private.Of reads it.
}

// cellField has the owners and gaps of a cell. It is nil for a cell that was not rendered from a repository.
type cellField = private.Field[*rendered.Cell] //nolint:unused // private.Of reads it.

func (c *Cell) described() *rendered.Cell {
	if described := *private.Of(c); described != nil {
		return described
	}
	return rendered.Plain(c.Name, c.Region, c.Namespace, c.Objects, c.Err)
}

func describeAll(cells []Cell) []*rendered.Cell {
	all := make([]*rendered.Cell, len(cells))
	for i := range cells {
		all[i] = cells[i].described()
	}
	return all
}

// Fleet is all cells of a repository, ordered by name.
type Fleet struct {
	Cells []Cell
	// Warnings name what is not rendered although it has no mistake, such as remote charts.
	Warnings []string
	// OtherFiles are the YAML and JSON files that are no manifests, and that nothing refers to.
	OtherFiles []string

	used, roots map[string]bool
	repo        *repository
	fleetField  //nolint:unused // private.Of reads it.
}

// fleetField reviews the change from an earlier revision.
type fleetField = private.Field[func(ctx context.Context, before *Fleet) (*review, error)] //nolint:unused // private.Of reads it.

// Rendered is how many cells have nothing wrong with them.
func (f *Fleet) Rendered() (n int) {
	for i := range f.Cells {
		if f.Cells[i].Err == nil {
			n++
		}
	}
	return n
}

// Err is all that is wrong, each once: what many cells share is wrong in all of them.
func (f *Fleet) Err() error {
	said := map[string]bool{}
	var all []error
	for i := range f.Cells {
		for _, err := range split(f.Cells[i].Err) {
			if !said[err.Error()] {
				said[err.Error()] = true
				all = append(all, err)
			}
		}
	}
	return errors.Join(all...)
}

func split(err error) (all []error) {
	many, joined := err.(interface{ Unwrap() []error }) // only what is joined at the top
	switch {
	case err == nil:
		return nil
	case !joined:
		return []error{err}
	}
	for _, one := range many.Unwrap() {
		all = append(all, split(one)...)
	}
	return all
}

// ErrNoManifests is returned together with an empty fleet.
var ErrNoManifests = errors.New("found no Kubernetes manifests, kustomizations or Helm charts; " +
	"check the directory, or create a repository with metapilot gitops init")

// Render renders every cell of a repository. The error is for the repository as a whole; each cell has its own.
func Render(tree fs.FS) (*Fleet, error) { return RenderAfter(tree, &Fleet{}) }

// RenderAfter renders a later revision of a repository. Unlike Render, it can tell a base that is no longer used,
// whose objects are removed, from a folder that is applied by itself.
func RenderAfter(tree fs.FS, previous *Fleet) (*Fleet, error) {
	return renderSource(newSource(tree), previous)
}

func newRepository(s source) *repository {
	r := &repository{
		source: s, files: map[string]*parsedFile{}, used: &sync.Map{}, stateless: &sync.Map{}, installed: &sync.Map{},
		builds: map[string][]object{}, referred: map[string]bool{}, excludes: s.exclusions(),
	}
	r.unaccounted = sync.OnceValue(r.findUnaccounted)
	return r
}

func renderSource(s source, previous *Fleet) (*Fleet, error) {
	return newRepository(s).renderAfter(previous)
}

func (r *repository) renderAfter(previous *Fleet) (*Fleet, error) {
	if previous.repo != nil {
		r.builds, r.installed = maps.Clone(previous.repo.builds), previous.repo.stateless
	}
	if err := r.scan(); err != nil {
		return nil, err
	}
	r.findOwnURLs()
	roots := r.findRoots(previous)
	var deployments []*deployment
	if r.fleetLayout = r.hasFleetLayout(); r.fleetLayout {
		deployments = r.deployFleet()
	} else {
		deployments = r.deployAll(roots)
	}
	f := r.finish(append(r.clustersOf(deployments), r.newlyExcluded(previous)))
	for _, d := range deployments {
		f.roots[d.folder] = true
	}
	*private.Of(f) = f.review
	if len(r.manifests)+len(r.kustomizations)+len(r.chartFolders) == 0 {
		return f, ErrNoManifests
	}
	return f, nil
}

// finish turns clusters into cells.
func (r *repository) finish(clusters []*cluster) *Fleet {
	var drafts [][]*draft
	for _, c := range clusters {
		c.settled, c.bootstrapped = true, c.bootstrapped || r.fleetLayout
		drafts = append(drafts, r.draftsOf(c))
	}
	if r.fleetLayout {
		rest, pruned := r.unappliedParts(clusters)
		unapplied := r.draftsOf(rest)
		for _, d := range unapplied {
			if pruned && !d.bare() {
				d.fail(r.prunedError(d))
			}
		}
		clusters, drafts = append(clusters, rest), append(drafts, unapplied)
	}
	r.renderDrafts(slices.Concat(drafts...))
	for _, some := range drafts {
		slices.SortFunc(some, func(a, b *draft) int { return cmp.Compare(a.Name, b.Name) })
		claimReleases(some)
		claimObjects(some)
	}
	r.warnOfUnapplied(clusters)
	return r.fleetOf(mergeCopies(slices.Concat(drafts...)))
}

// renderDrafts works concurrently. Drafts share only what they read.
func (r *repository) renderDrafts(drafts []*draft) {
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

func (r *repository) fleetOf(drafts []*draft) *Fleet {
	f := &Fleet{Warnings: append(r.warnings, r.unsetWarning()...), used: map[string]bool{}, roots: map[string]bool{}, repo: r}
	hasContent := func(d *draft) bool { return len(d.Objects) > 0 || d.Err != nil }
	first := max(0, slices.IndexFunc(drafts, hasContent))
	for i, d := range drafts {
		for _, g := range d.details.Gaps {
			if g.Class != rendered.Mistake {
				f.Warnings = append(f.Warnings, messages(g.Err)...)
			}
		}
		if !hasContent(d) && i != first { // Gaps or layers of values alone are no cell, unless there is no other.
			drafts[first].details.Gaps = append(drafts[first].details.Gaps, d.details.Gaps...)
			d.details.Gaps = nil
		}
	}
	for _, d := range drafts {
		if hasContent(d) || len(d.details.Gaps) > 0 {
			d.details.Exists, d.details.MayHold, *private.Of(&d.Cell) = r.exists, r.mayHold, &d.details
			f.Cells = append(f.Cells, d.Cell)
		}
	}
	slices.SortFunc(f.Cells, func(a, b Cell) int { return cmp.Compare(a.Name, b.Name) })
	slices.Sort(f.Warnings)
	f.Warnings, f.OtherFiles = slices.Compact(f.Warnings), slices.DeleteFunc(slices.Clone(r.otherFiles), r.isUsed)
	r.used.Range(func(name, _ any) bool {
		f.used[name.(string)] = true
		return true
	})
	return f
}

func (r *repository) unsetWarning() []string {
	if len(r.unsetVariables) == 0 {
		return nil
	}
	slices.Sort(r.unsetVariables)
	all := slices.Compact(slices.Clone(r.unsetVariables))
	warning := all[0] + "; Flux substitutes an empty string before 2.9, and fails since"
	if len(all) > 1 {
		warning += fmt.Sprintf(" (and %d more)", len(all)-1)
	}
	return []string{warning}
}

func messages(err error) (all []string) {
	for _, one := range split(err) {
		all = append(all, one.Error())
	}
	return all
}

// UnknownCells returns the names of the cells that cannot be compared, because they, or something that applies objects
// to them, fail to render in one of the revisions. The value is that error.
func UnknownCells(revisions ...[]Cell) map[string]error {
	all, unknown := slices.Concat(revisions...), map[string]error{}
	for i := range all {
		failed := &all[i]
		for j := 0; failed.Err != nil && j < len(all); j++ {
			c := &all[j]
			if strings.HasPrefix(c.Name+"/", failed.Name+"/") ||
				slices.ContainsFunc(failed.failedScopes, func(scope string) bool { return slices.Contains(c.scopes, scope) }) {
				unknown[c.Name] = cmp.Or(unknown[c.Name], failed.Err)
			}
		}
	}
	return unknown
}
