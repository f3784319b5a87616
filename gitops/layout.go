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

// Folders of the fleet layout, which is the repository structure that metapilot gitops init creates. In this layout the
// folder of an object decides its cell, the group of objects that one region puts into one namespace.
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

// splitLayoutPath returns the top folder of a path (base, regions or clusters) and the name of its region or cluster. A
// region may also be a single file. Both results are empty for a path outside those folders.
func splitLayoutPath(name string) (folder, subfolder string) {
	folder, rest, _ := strings.Cut(name, "/")
	subfolder, _, nested := strings.Cut(rest, "/")
	switch {
	case folder == baseFolder:
		return folder, ""
	case folder != regionsFolder && folder != clusterFolder || subfolder == "":
		return "", ""
	case !nested && source.IsYAML(subfolder):
		subfolder = strings.TrimSuffix(subfolder, path.Ext(subfolder))
	}
	return folder, subfolder
}

// layoutPathOf splits the path of the folder that produced an object, or of its file if that folder spans regions.
func layoutPathOf(o *build.Object) (folder, subfolder string) {
	folder, subfolder = splitLayoutPath(o.Entry)
	if folder != "" || o.Entry != regionsFolder && o.Entry != "." {
		return folder, subfolder
	}
	return splitLayoutPath(o.File)
}

// renderFleetLayout renders each folder in clusters/. If none applies other files, it also builds base and regions.
func (r *renderer) renderFleetLayout() (appliedRoots []*appliedRoot) {
	s := r.WithSourceIgnore("")
	folders, _ := r.List(clusterFolder) // The folder is optional.
	for _, folder := range folders {
		if r.IsDir(folder) && !source.IsHidden(folder) && !r.IsReferenced(folder) {
			appliedRoots = append(appliedRoots, r.renderFluxCluster(folder))
		}
	}
	if slices.ContainsFunc(appliedRoots, func(d *appliedRoot) bool { return len(d.seen) > 0 }) {
		return appliedRoots
	}
	built := flux.BuildFolder(r.Repository, s, baseFolder, nil)
	if r.IsDir(regionsFolder) {
		regions := flux.BuildFolder(r.Repository, s, regionsFolder, nil)
		built.Merge(regions)
	}
	return append(appliedRoots, r.newAppliedRoot(".").applyRecursively(built))
}

// unappliedFolders returns a placeholder cluster with the regions, and the base, that no meta cluster applies. pruned
// is true if Flux would prune them, and false if they may be missing only because something failed to render.
func (r *renderer) unappliedFolders(clusters []*build.Cluster) (rest *build.Cluster, pruned bool) {
	rest, pruned = build.NewCluster(""), true
	rest.Fallback = build.NewCluster("")
	applied := map[string]bool{}
	for _, c := range clusters {
		rest.Fallback.Index(c.Objects)
		for i := range c.Objects {
			applied[path.Join(layoutPathOf(&c.Objects[i]))] = true
		}
		for _, f := range slices.DeleteFunc(slices.Clone(c.Failures), r.appliesOnlyRemoteFiles) {
			folder, subfolder := splitLayoutPath(f.Entry)
			applied[cmp.Or(path.Join(folder, subfolder), f.Entry)] = true
			pruned = pruned && (folder == baseFolder || folder == regionsFolder)
		}
	}
	for _, name := range append([]string{baseFolder}, r.regionEntries()...) {
		if !applied[path.Join(splitLayoutPath(name))] && !applied[path.Dir(name)] && !r.IsReferenced(name) {
			rest.AddResult(r.buildLayoutFolder(name))
		}
	}
	for _, c := range clusters {
		c.Fallback = build.NewCluster("")
		c.Fallback.Index(rest.Objects)
	}
	return rest, pruned
}

func (r *renderer) buildLayoutFolder(name string) (built build.Result) {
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

func (r *renderer) prunedError(b *cellBuilder) error {
	folder := baseFolder
	if b.Region != "" {
		folder = path.Join(regionsFolder, b.Region)
	}
	if file := r.KustomizationFile(regionsFolder); file != "" && b.Region != "" {
		return fmt.Errorf("%s leaves out %s, so Flux would prune its objects; add it to resources, or delete the region", file, folder)
	}
	return fmt.Errorf("no Kustomization in %s applies %s, so Flux would prune its objects; add one with path: ./%s",
		clusterFolder, folder, folder)
}

// fleetCell returns an object's cell in the fleet layout. The name is empty for an object from any other folder.
func fleetCell(o *build.Object, namespace string) Cell {
	switch folder, subfolder := layoutPathOf(o); folder {
	case baseFolder, regionsFolder:
		return Cell{Name: cmp.Or(subfolder, folder) + "/" + strings.TrimPrefix(namespace, subfolder+"-"), Region: subfolder, Namespace: namespace}
	case clusterFolder:
		return Cell{Name: folder + "/" + subfolder, Namespace: folder + "/" + subfolder}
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
		switch folder, subfolder := splitLayoutPath(entry); folder {
		case baseFolder, regionsFolder:
			cells = append(cells, Cell{Name: cmp.Or(subfolder, folder), Region: subfolder})
		case clusterFolder:
			cells = append(cells, Cell{Name: folder + "/" + subfolder, Namespace: folder + "/" + subfolder})
		}
	}
	return cells
}

// errNoBase is the error of the regions if the Helm values in base are unknown.
var errNoBase = fmt.Errorf("%s cannot be read", baseFolder)

// failWithoutBase fails and empties the regions' cells that need Helm values from base, which could not be read.
func failWithoutBase(builders []*cellBuilder) {
	for _, b := range builders {
		if b.Region == "" || !slices.ContainsFunc(b.manifests, func(o build.Object) bool { return build.IsRelease(&o) || isValuesConfigMap(&o) }) {
			continue
		}
		if !b.hasOnlyValuesConfigMaps() && b.Err == nil {
			b.failCell(errNoBase)
		}
		b.manifests = nil
	}
}

// hasOnlyValuesConfigMaps reports whether the builder has only ConfigMaps with Helm values, which do not form a cell.
func (b *cellBuilder) hasOnlyValuesConfigMaps() bool {
	return b.Err == nil && !slices.ContainsFunc(b.manifests, func(o build.Object) bool { return !isValuesConfigMap(&o) })
}

// layerKinds are the name prefixes of the ConfigMaps that hold Helm values, in the order of increasing precedence.
var layerKinds = []string{"product", "version", "environment", "region"}

func isValuesConfigMap(o *build.Object) bool {
	return o.GetKind() == "ConfigMap" && layerKind(o.GetName()) >= 0
}

func layerKind(name string) int {
	kind, _, _ := strings.Cut(name, "-")
	return slices.Index(layerKinds, kind)
}

// identifyFromValues sets the cell's product, version and environment from the ConfigMap names in the valuesFrom of its
// HelmReleases, such as product-general. It fails the cell if they are out of order or contradict each other.
func (b *cellBuilder) identifyFromValues() {
	region := b.Region
	identity := []*string{&b.Product, &b.Version, &b.Environment, &region}
	for _, o := range b.manifests {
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
				b.failCell(fmt.Errorf("%s: %s would override the %s layer; list layers in the order %s",
					where, name, layerKinds[last], strings.Join(layerKinds, ", ")))
			case *identity[kind] != "" && *identity[kind] != value:
				b.failCell(fmt.Errorf("%s: %s does not match the cell's %s, which is %s", where, name, layerKinds[kind], *identity[kind]))
			}
			last, *identity[kind] = kind, value
		}
	}
}

// mergeCopies merges equal cells that several meta clusters apply. A copy that differs is renamed to NAME@CLUSTER.
func mergeCopies(builders []*cellBuilder) (kept []*cellBuilder) {
	first := map[string]*cellBuilder{}
	for _, b := range builders {
		other := first[b.Name]
		switch {
		case other == nil:
			first[b.Name] = b
		case fmt.Sprint(other.Err) == fmt.Sprint(b.Err) && reflect.DeepEqual(other.Objects, b.Objects):
			other.details.Objects = append(other.details.Objects, b.details.Objects...)
			other.details.Gaps = append(other.details.Gaps, b.details.Gaps...)
			other.applierIDs = append(other.applierIDs, b.applierIDs...)
			other.failedApplierIDs = append(other.failedApplierIDs, b.failedApplierIDs...)
			continue
		default:
			b.Name += "@" + b.cluster.Name
			if b.Region != "" {
				b.Region += "@" + b.cluster.Name
			}
		}
		kept = append(kept, b)
	}
	return kept
}

// appliesOnlyRemoteFiles reports whether a failure is a Flux or Argo CD object whose files are all in other places.
func (r *renderer) appliesOnlyRemoteFiles(f build.Failure) bool {
	review.TraceFailure(r.Repository, &f)
	mayBeLocal := func(name string) bool { return r.Exists(name) || strings.Contains(name, "*") }
	return !f.HasInvalidFiles() && f.Entry == "" && !slices.ContainsFunc(f.Evidence, mayBeLocal)
}
