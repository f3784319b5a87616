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
)

// Folders of the fleet layout.
const (
	baseFolder    = "base"
	clusterFolder = "clusters"
	chartsFolder  = "charts"
	regionsFolder = "regions"
)

// hasFleetLayout distinguishes it from a kustomize base whose overlays are in a folder named regions, and from a
// repository for Argo CD.
func (r *repository) hasFleetLayout() bool {
	if !r.isDir(baseFolder) || r.isUsed(baseFolder) || r.anyObject(r.manifests, isApplication) {
		return false
	}
	return r.isDir(regionsFolder) && r.isDir(chartsFolder) || r.isDir(chartsFolder+"/region") && r.exists(baseFolder+"/metapilot.yaml")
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
	case !nested && isYAML(part):
		part = strings.TrimSuffix(part, path.Ext(part))
	}
	return folder, part
}

// partOfObject goes by the folder that was built, or by the object's own file if that folder has several regions.
func partOfObject(o *object) (folder, part string) {
	if folder, part = partOf(o.entry); folder != "" || o.entry != regionsFolder && o.entry != "." {
		return folder, part
	}
	return partOf(o.file)
}

// deployFleet follows each meta cluster's folder. Without any, it builds base and regions as Flux would.
func (r *repository) deployFleet() (deployments []*deployment) {
	s := r.withSourceIgnore("")
	folders, _ := r.list(clusterFolder) // The folder is optional.
	for _, folder := range folders {
		if r.isDir(folder) && !isHidden(folder) && !r.isUsed(folder) {
			deployments = append(deployments, r.deploy(folder, r.buildFolder(s, folder, nil)))
		}
	}
	if slices.ContainsFunc(deployments, func(d *deployment) bool { return len(d.seen) > 0 }) {
		return deployments
	}
	built := r.buildFolder(s, baseFolder, nil)
	if r.isDir(regionsFolder) {
		regions := r.buildFolder(s, regionsFolder, nil)
		built.merge(regions)
	}
	return append(deployments, r.deploy(".", built))
}

// unappliedParts returns a cluster with the regions, or the base, that no other one gets. Flux prunes those, so they
// are an error, unless a failure may be the cause.
func (r *repository) unappliedParts(clusters []*cluster) (rest *cluster, pruned bool) {
	rest, pruned = newCluster(""), true
	rest.fallback = newCluster("")
	applied := map[string]bool{}
	for _, c := range clusters {
		rest.fallback.index(c.objects)
		for i := range c.objects {
			applied[path.Join(partOfObject(&c.objects[i]))] = true
		}
		for _, f := range slices.DeleteFunc(slices.Clone(c.failures), failure.isRemote) {
			folder, part := partOf(f.entry)
			applied[cmp.Or(path.Join(folder, part), f.entry)] = true
			pruned = pruned && (folder == baseFolder || folder == regionsFolder)
		}
	}
	for _, name := range append([]string{baseFolder}, r.regionEntries()...) {
		if !applied[path.Join(partOf(name))] && !applied[path.Dir(name)] && !r.isUsed(name) {
			rest.addResult(r.buildPart(name))
		}
	}
	for _, c := range clusters {
		c.fallback = newCluster("")
		c.fallback.index(rest.objects)
	}
	return rest, pruned
}

func (r *repository) buildPart(name string) (built result) {
	s := r.withSourceIgnore("")
	if r.isDir(name) {
		return r.buildFolder(s, name, nil)
	}
	if s.exists(name) {
		built.addFile(r, name, regionsFolder)
	}
	return built
}

// regionEntries returns the folders and files in regions that may be a region.
func (r *repository) regionEntries() []string {
	names, _ := r.list(regionsFolder) // A new repository has no regions.
	return slices.DeleteFunc(names, func(name string) bool {
		return isHidden(name) || isKustomizationFile(name) || !r.isDir(name) && !isYAML(name)
	})
}

func (r *repository) prunedError(d *draft) error {
	folder := baseFolder
	if d.Region != "" {
		folder = path.Join(regionsFolder, d.Region)
	}
	if file := r.kustomizationFile(regionsFolder); file != "" && d.Region != "" {
		return fmt.Errorf("%s leaves out %s, so Flux would prune its objects; add it to resources, or delete the region", file, folder)
	}
	return fmt.Errorf("no Kustomization in %s applies %s, so Flux would prune its objects; add one with path: ./%s",
		clusterFolder, folder, folder)
}

// fleetCell returns the cell of an object by the layout. It has no name for an object from any other folder.
func fleetCell(o *object, namespace string) Cell {
	switch folder, part := partOfObject(o); folder {
	case baseFolder, regionsFolder:
		return Cell{Name: cmp.Or(part, folder) + "/" + strings.TrimPrefix(namespace, part+"-"), Region: part, Namespace: namespace}
	case clusterFolder:
		return Cell{Name: folder + "/" + part, Namespace: folder + "/" + part}
	}
	return Cell{}
}

// failedFleetCells returns the cells that stand for a failure by the layout.
func (r *repository) failedFleetCells(f failure) (cells []Cell) {
	entries := []string{f.entry}
	if f.entry == regionsFolder {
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

func withoutBase(drafts []*draft) {
	for _, d := range drafts {
		if d.Region == "" || !slices.ContainsFunc(d.written, func(o object) bool { return isRelease(&o) || isLayer(&o) }) {
			continue
		}
		if !d.bare() && d.Err == nil {
			d.fail(errNoBase)
		}
		d.written = nil
	}
}

// bare reports whether the draft has only layers of values, which make no cell.
func (d *draft) bare() bool {
	return d.Err == nil && !slices.ContainsFunc(d.written, func(o object) bool { return !isLayer(&o) })
}

// layerKinds are in the order of increasing precedence.
var layerKinds = []string{"product", "version", "environment", "region"}

func isLayer(o *object) bool { return o.GetKind() == "ConfigMap" && layerKind(o.GetName()) >= 0 }

func layerKind(name string) int {
	kind, _, _ := strings.Cut(name, "-")
	return slices.Index(layerKinds, kind)
}

// identifyLayers sets the cell's product, version and environment from the layers that its releases use.
func (d *draft) identifyLayers() {
	region := d.Region
	is := []*string{&d.Product, &d.Version, &d.Environment, &region}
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
			where, _ := o.at("spec", "valuesFrom", strconv.Itoa(i))
			switch {
			case kind < last:
				d.fail(fmt.Errorf("%s: %s would override the %s layer; list layers in the order %s",
					where, name, layerKinds[last], strings.Join(layerKinds, ", ")))
			case *is[kind] != "" && *is[kind] != value:
				d.fail(fmt.Errorf("%s: %s does not match the cell's %s, which is %s", where, name, layerKinds[kind], *is[kind]))
			}
			last, *is[kind] = kind, value
		}
	}
}

// mergeCopies keeps one of the equal cells that several meta clusters get. A copy that differs is named after its cluster.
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
			if d.Name += "@" + d.cluster.name; d.Region != "" {
				d.Region += "@" + d.cluster.name
			}
		}
		kept = append(kept, d)
	}
	return kept
}
