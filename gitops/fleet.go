package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Folders of a repository.
const (
	baseFolder    = "base"
	clusterFolder = "clusters"
	chartsFolder  = "charts"
	regionsFolder = "regions"
)

// Cell is a product in a region: all that comes to its namespace.
type Cell struct {
	// Name is that of the region, and what the namespace has after it: eu-1/general of eu-1-general. That of what all regions share begins with base, and of a
	// region whose files cannot be read there is one cell of its name.
	Name string
	// Empty for what all regions share.
	Region, Product, Environment, Version string
	Namespace                             string
	// Objects in the order in which Helm makes them, and the HelmReleases that bring them, without their values.
	Objects []*unstructured.Unstructured
	// Err is all that is wrong with the cell. It has no objects then.
	Err error
}

// Fleet is all cells of a repository by their names.
type Fleet struct{ Cells []Cell }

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

// Render every cell of a repository. The error is of what no cell can do without; what is wrong with one cell is said there.
func Render(tree fs.FS) (*Fleet, error) {
	r := &repository{tree: tree}
	for _, folder := range []string{baseFolder, regionsFolder} {
		if _, err := fs.Stat(tree, folder); err != nil {
			return nil, fmt.Errorf("not a fleet repository (expected directories %s, %s and %s): %w", baseFolder, regionsFolder, chartsFolder, err)
		}
	}
	regions, err := fs.ReadDir(tree, regionsFolder)
	if err != nil {
		return nil, err
	}
	clusters := r.clusters()
	base, broken := r.objects(baseFolder)
	drafts := draftsOf("", base)
	if broken != nil {
		drafts = []*draft{{Cell: Cell{Name: baseFolder, Err: broken}}}
	}
	spread(drafts, baseFolder, clusters)
	for _, region := range regions {
		some := r.region(region.Name())
		spread(some, path.Join(regionsFolder, region.Name()), clusters)
		if broken != nil { // and with it all layers of values
			withoutBase(some)
		}
		drafts = append(drafts, some...)
	}
	return finish(r, append(drafts, clusters...)), nil
}

// errNoBase is what is wrong with all regions then.
var errNoBase = fmt.Errorf("%s cannot be read", baseFolder)

func withoutBase(drafts []*draft) {
	for _, d := range drafts {
		if !d.bare() {
			d.Err = cmp.Or(d.Err, errNoBase)
		}
		d.written = nil
	}
}

// region by the name of its folder or file.
func (r *repository) region(file string) []*draft {
	name := strings.TrimSuffix(file, ".yaml")
	objects, err := r.objects(path.Join(regionsFolder, file))
	if err != nil { // nobody knows which cells it has
		return []*draft{{Cell: Cell{Name: name, Region: name, Err: err}}}
	}
	return draftsOf(name, objects)
}

// finish drafts side by side: they share nothing but what is read.
func finish(r *repository, drafts []*draft) *Fleet {
	shared := layersOf(drafts)
	var all sync.WaitGroup
	for _, d := range drafts {
		all.Go(func() { d.render(r, shared) })
	}
	all.Wait()
	slices.SortFunc(drafts, func(a, b *draft) int { return cmp.Compare(a.Name, b.Name) })
	apart(drafts)
	claim(drafts)
	f := &Fleet{}
	for _, d := range drafts {
		if len(d.Objects) > 0 || d.Err != nil { // and not layers alone
			f.Cells = append(f.Cells, d.Cell)
		}
	}
	return f
}
