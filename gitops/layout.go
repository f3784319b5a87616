package gitops

import (
	"cmp"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
	"github.com/metapilot/metapilot/gitops/internal/review"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// Folders of the fleet layout.
const (
	baseFolder    = "base"
	clusterFolder = "clusters"
	chartsFolder  = "charts"
	regionsFolder = "regions"
)

// hasFleetLayout reports whether the repository has the fleet layout, as opposed to a kustomize base whose overlays are
// in a folder named regions, or a repository for Argo CD.
func (r *renderer) hasFleetLayout() bool {
	if !r.IsDir(baseFolder) || r.IsReferenced(baseFolder) || r.AnyObject(r.Manifests, build.IsApplication) {
		return false
	}
	return r.IsDir(regionsFolder) && r.IsDir(chartsFolder) || r.IsDir(chartsFolder+"/region") && r.Exists(baseFolder+"/metapilot.yaml")
}

// partOf returns the folder of the layout that a file or folder belongs to: base, regions/NAME or clusters/NAME. A
// region may also be a single file.
func partOf(name string) (folder, part string) {
	folder, rest, _ := strings.Cut(name, "/")
	part, _, nested := strings.Cut(rest, "/")
	switch {
	case folder == baseFolder:
		return folder, ""
	case folder != regionsFolder && folder != clusterFolder || part == "":
		return "", ""
	case !nested && source.IsYAML(part):
		part = strings.TrimSuffix(part, path.Ext(part))
	}
	return folder, part
}

// partOfObject is partOf for the folder that produced an object, or for its file if that folder has several regions.
func partOfObject(o *build.Object) (folder, part string) {
	folder, part = partOf(o.Entry)
	if folder != "" || o.Entry != regionsFolder && o.Entry != "." {
		return folder, part
	}
	return partOf(o.File)
}

// deployFleet renders each folder in clusters/. If none has a deployer, it builds base and regions as Flux would.
func (r *renderer) deployFleet() (deployments []*deployment) {
	s := r.WithSourceIgnore("")
	folders, _ := r.List(clusterFolder) // The folder is optional.
	for _, folder := range folders {
		if r.IsDir(folder) && !source.IsHidden(folder) && !r.IsReferenced(folder) {
			deployments = append(deployments, r.deployCluster(folder))
		}
	}
	if slices.ContainsFunc(deployments, func(d *deployment) bool { return len(d.seen) > 0 }) {
		return deployments
	}
	built := flux.BuildFolder(r.Repository, s, baseFolder, nil)
	if r.IsDir(regionsFolder) {
		regions := flux.BuildFolder(r.Repository, s, regionsFolder, nil)
		built.Merge(regions)
	}
	return append(deployments, r.newDeployment(".").applyRecursively(built))
}

// unappliedParts returns a placeholder cluster with the regions, and the base, that no meta cluster applies. pruned is
// true if Flux would prune them, and false if they may be missing only because something failed to render.
func (r *renderer) unappliedParts(clusters []*build.Cluster) (rest *build.Cluster, pruned bool) {
	rest, pruned = build.NewCluster(""), true
	rest.Fallback = build.NewCluster("")
	applied := map[string]bool{}
	for _, c := range clusters {
		rest.Fallback.Index(c.Objects)
		for i := range c.Objects {
			applied[path.Join(partOfObject(&c.Objects[i]))] = true
		}
		for _, f := range slices.DeleteFunc(slices.Clone(c.Failures), r.appliesNothingHere) {
			folder, part := partOf(f.Entry)
			applied[cmp.Or(path.Join(folder, part), f.Entry)] = true
			pruned = pruned && (folder == baseFolder || folder == regionsFolder)
		}
	}
	for _, name := range append([]string{baseFolder}, r.regionEntries()...) {
		if !applied[path.Join(partOf(name))] && !applied[path.Dir(name)] && !r.IsReferenced(name) {
			rest.AddResult(r.buildPart(name))
		}
	}
	for _, c := range clusters {
		c.Fallback = build.NewCluster("")
		c.Fallback.Index(rest.Objects)
	}
	return rest, pruned
}

func (r *renderer) buildPart(name string) (built build.Result) {
	s := r.WithSourceIgnore("")
	if r.IsDir(name) {
		return flux.BuildFolder(r.Repository, s, name, nil)
	}
	if s.Exists(name) {
		built.AddFile(r.Repository, name, regionsFolder)
	}
	return built
}

// regionEntries returns the folders and files in regions that may be a region.
func (r *renderer) regionEntries() []string {
	names, _ := r.List(regionsFolder) // A new repository has no regions.
	return slices.DeleteFunc(names, func(name string) bool {
		return source.IsHidden(name) || source.IsKustomizationFile(name) || !r.IsDir(name) && !source.IsYAML(name)
	})
}

func (r *renderer) prunedError(d *draft) error {
	folder := baseFolder
	if d.Region != "" {
		folder = path.Join(regionsFolder, d.Region)
	}
	if file := r.KustomizationFile(regionsFolder); file != "" && d.Region != "" {
		return fmt.Errorf("%s leaves out %s, so Flux would prune its objects; add it to resources, or delete the region", file, folder)
	}
	return fmt.Errorf("no Kustomization in %s applies %s, so Flux would prune its objects; add one with path: ./%s",
		clusterFolder, folder, folder)
}

// fleetCell returns an object's cell in the fleet layout. The name is empty for an object from any other folder.
func fleetCell(o *build.Object, namespace string) Cell {
	switch folder, part := partOfObject(o); folder {
	case baseFolder, regionsFolder:
		return Cell{Name: cmp.Or(part, folder) + "/" + strings.TrimPrefix(namespace, part+"-"), Region: part, Namespace: namespace}
	case clusterFolder:
		return Cell{Name: folder + "/" + part, Namespace: folder + "/" + part}
	}
	return Cell{}
}

// failedFleetCells returns the cells of the fleet layout that report a failure.
func (r *renderer) failedFleetCells(f build.Failure) (cells []Cell) {
	entries := []string{f.Entry}
	if f.Entry == regionsFolder {
		entries = r.regionEntries()
	}
	for _, entry := range entries {
		switch folder, part := partOf(entry); folder {
		case baseFolder, regionsFolder:
			cells = append(cells, Cell{Name: cmp.Or(part, folder), Region: part})
		case clusterFolder:
			cells = append(cells, Cell{Name: folder + "/" + part, Namespace: folder + "/" + part})
		}
	}
	return cells
}

// errNoBase is the error of all regions if their layers of values are unknown.
var errNoBase = fmt.Errorf("%s cannot be read", baseFolder)

// failWithoutBase fails and empties the regions' cells that need Helm values from base, which could not be read.
func failWithoutBase(drafts []*draft) {
	for _, d := range drafts {
		if d.Region == "" || !slices.ContainsFunc(d.written, func(o build.Object) bool { return build.IsRelease(&o) || isLayer(&o) }) {
			continue
		}
		if !d.hasOnlyLayers() && d.Err == nil {
			d.fail(errNoBase)
		}
		d.written = nil
	}
}

// hasOnlyLayers reports whether the draft holds only ConfigMaps with Helm values, which do not form a cell.
func (d *draft) hasOnlyLayers() bool {
	return d.Err == nil && !slices.ContainsFunc(d.written, func(o build.Object) bool { return !isLayer(&o) })
}

// layerKinds are the name prefixes of the ConfigMaps that hold Helm values, in the order of increasing precedence.
var layerKinds = []string{"product", "version", "environment", "region"}

func isLayer(o *build.Object) bool { return o.GetKind() == "ConfigMap" && layerKind(o.GetName()) >= 0 }

func layerKind(name string) int {
	kind, _, _ := strings.Cut(name, "-")
	return slices.Index(layerKinds, kind)
}

// identifyLayers sets the cell's product, version and environment from the layers that its releases use.
func (d *draft) identifyLayers() {
	region := d.Region
	identity := []*string{&d.Product, &d.Version, &d.Environment, &region}
	for _, o := range d.written {
		refs, _, _ := unstructured.NestedSlice(o.Object, "spec", "valuesFrom")
		last := 0
		for i, ref := range refs {
			m, _ := ref.(map[string]any)
			name, _ := m["name"].(string)
			kind := layerKind(name)
			if kind < 0 {
				continue
			}
			_, value, _ := strings.Cut(name, "-")
			where, _ := o.At("spec", "valuesFrom", strconv.Itoa(i))
			switch {
			case kind < last:
				d.fail(fmt.Errorf("%s: %s would override the %s layer; list layers in the order %s",
					where, name, layerKinds[last], strings.Join(layerKinds, ", ")))
			case *identity[kind] != "" && *identity[kind] != value:
				d.fail(fmt.Errorf("%s: %s does not match the cell's %s, which is %s", where, name, layerKinds[kind], *identity[kind]))
			}
			last, *identity[kind] = kind, value
		}
	}
}

// mergeCopies merges equal cells that several meta clusters apply. A copy that differs is renamed to NAME@CLUSTER.
func mergeCopies(drafts []*draft) (kept []*draft) {
	first := map[string]*draft{}
	for _, d := range drafts {
		other := first[d.Name]
		switch {
		case other == nil:
			first[d.Name] = d
		case fmt.Sprint(other.Err) == fmt.Sprint(d.Err) && reflect.DeepEqual(other.Objects, d.Objects):
			other.details.Objects, other.details.Gaps = append(other.details.Objects, d.details.Objects...), append(other.details.Gaps, d.details.Gaps...)
			other.scopes, other.failedScopes = append(other.scopes, d.scopes...), append(other.failedScopes, d.failedScopes...)
			continue
		default:
			d.Name += "@" + d.cluster.Name
			if d.Region != "" {
				d.Region += "@" + d.cluster.Name
			}
		}
		kept = append(kept, d)
	}
	return kept
}

// appliesNothingHere reports whether a failure is an owner whose files are all outside this repository.
func (r *renderer) appliesNothingHere(f build.Failure) bool {
	review.TraceFailure(r.Repository, &f)
	return !f.IsMistake() && f.Entry == "" &&
		!slices.ContainsFunc(f.Evidence, func(name string) bool { return r.Exists(name) || strings.Contains(name, "*") })
}
