package gitops

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/review"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// Cell is what one region puts into one namespace. In the fleet layout that is a product. In other repositories a
// region is a top-level kustomization, a folder of manifests, a Flux cluster or an Argo CD destination.
type Cell struct {
	// Name is REGION/NAMESPACE, such as prod/fleet. The fleet layout omits the region from the namespace, as in
	// eu-1/general, and has base/NAMESPACE and clusters/NAME for what is in no region. A region whose files cannot be
	// read is one cell with the region's name.
	Name string
	// Region is empty for objects that all regions share. The other three are set only in the fleet layout.
	Region, Product, Environment, Version string
	Namespace                             string
	// Objects are in Helm's order, each release after its HelmRelease. A rendered HelmRelease is shown without values.
	Objects []*unstructured.Unstructured
	// Err joins the errors in the cell's files. The objects that they affect are missing from Objects.
	Err error

	placement        build.Placement
	builtObjects     []build.Object // The objects with their source locations, including invalid ones.
	files            *source.Files
	applierIDs       []string       // The root folders, Kustomizations and Applications that apply its objects.
	failedApplierIDs []string       // Those appliers whose rendering failure this cell reports.
	details          *rendered.Cell // Nil for a cell that was not rendered from a repository.
}

// Details returns the cell with its owners and unrendered parts. It is for use within this module.
func (c *Cell) Details() *rendered.Cell {
	if c.details != nil {
		return c.details
	}
	return rendered.CellWithoutOwners(c.Name, c.Region, c.Namespace, c.Objects, c.Err)
}

// DetailsOf returns the Details of each cell.
func DetailsOf(cells []Cell) []*rendered.Cell {
	all := make([]*rendered.Cell, len(cells))
	for i := range cells {
		all[i] = cells[i].Details()
	}
	return all
}

// Fleet is all cells of a repository, ordered by name.
type Fleet struct {
	Cells []Cell
	// Warnings name the parts that are valid but not rendered, such as remote charts.
	Warnings []string
	// OtherFiles are the YAML and JSON files that are not manifests, and that nothing refers to.
	OtherFiles []string

	repo       *renderer
	graph      *review.DependencyGraph
	standalone *Fleet // The revision as it renders by itself. It is nil for a side of a comparison.
}

// Rendered counts the cells without errors.
func (f *Fleet) Rendered() (n int) {
	for i := range f.Cells {
		if f.Cells[i].Err == nil {
			n++
		}
	}
	return n
}

// Err joins the errors of all cells. An error in a shared file appears once.
func (f *Fleet) Err() error {
	seen := map[string]bool{}
	var all []error
	for i := range f.Cells {
		for _, err := range build.SplitErrors(f.Cells[i].Err) {
			if !seen[err.Error()] {
				seen[err.Error()] = true
				all = append(all, err)
			}
		}
	}
	return errors.Join(all...)
}

// UnknownCells returns the names of the cells that cannot be compared, because they, or something that applies objects
// to them, fail to render in one of the revisions. The value is that error.
func UnknownCells(revisions ...[]Cell) map[string]error {
	all, unknown := slices.Concat(revisions...), map[string]error{}
	for i := range all {
		failed := &all[i]
		for j := 0; failed.Err != nil && j < len(all); j++ {
			c := &all[j]
			appliesToCell := func(id string) bool { return slices.Contains(c.applierIDs, id) }
			if strings.HasPrefix(c.Name+"/", failed.Name+"/") || slices.ContainsFunc(failed.failedApplierIDs, appliesToCell) {
				unknown[c.Name] = cmp.Or(unknown[c.Name], failed.Err)
			}
		}
	}
	return unknown
}

// Locate returns the file and line that set a field of one of the cell's objects, such as spec.version. It returns the
// empty string if the cell has no such object.
func (c *Cell) Locate(object *unstructured.Unstructured, field string) string {
	for i := range c.builtObjects {
		if o := &c.builtObjects[i]; build.Identity(o.Unstructured, c.Namespace) == build.Identity(object, c.Namespace) {
			return build.Locate(c.files, o, field)
		}
	}
	return ""
}
