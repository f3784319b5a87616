package gitops

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/metapilot/metapilot/internal/manifest"
)

// repository is the state of one rendering. Only charts and used may be changed concurrently.
type repository struct {
	source
	fleetLayout bool
	files       map[string]*parsedFile
	charts      sync.Map  // Functions that load a chart once, by folder.
	used        *sync.Map // Files and folders that a kustomization, Flux or Argo CD refers to.

	// The results of scan.
	manifests, kustomizations, chartFolders, otherFiles []string

	ownURLs         []string // The repository URLs in manifests that mean this repository.
	gitRepositories []object
	warnings        []string
}

// parsedFile is a file that may hold manifests.
type parsedFile struct {
	objects []object
	err     error
	// isManifest is false for a file that is evidently something else, such as Helm values.
	isManifest bool
}

var (
	topLevelType = regexp.MustCompile(`(?m)^(apiVersion|kind)\s*:|\A\s*[{\[][\s\S]*"apiVersion"`)
	knownGroup   = regexp.MustCompile(`metapilot\.io|toolkit\.fluxcd\.io|argoproj\.io|kind"?\s*:\s*"?(TenantCluster|ClusterScaler|ScalingPolicy)`)
)

// file parses a file once. Callers must not modify the objects.
func (r *repository) file(name string) *parsedFile {
	if f := r.files[name]; f != nil {
		return f
	}
	f := &parsedFile{isManifest: true}
	r.files[name] = f
	text, err := r.readBytes(name)
	if err == nil {
		text, err = manifest.UTF8(text)
		if err != nil {
			err = located(name, 0, err)
		}
	}
	if f.err = err; err != nil {
		f.isManifest = isYAML(name) || !r.exists(name) // JSON that is too large is data.
		return f
	}
	if f.err = unfinished(name, text); f.err == nil {
		f.objects, f.err = parse(name, text)
	}
	// Configuration files of other tools have an apiVersion and a kind too, but no name.
	named := slices.ContainsFunc(f.objects, func(o object) bool { return o.Object["metadata"] != nil })
	f.isManifest = named || topLevelType.Match(text) && (knownGroup.Match(text) || len(f.objects) == 0 && !isChartFile(name))
	return f
}

// toolGroups are the API groups of configuration files that have a name, but are never applied to a cluster.
var toolGroups = []string{"backstage.io", "scaffolder.backstage.io", "skaffold", "k3d.io", "eksctl.io", "kind.x-k8s.io"}

func (f *parsedFile) configuresTool() bool {
	return len(f.objects) > 0 && f.err == nil && !slices.ContainsFunc(f.objects, func(o object) bool {
		return !slices.Contains(toolGroups, o.GroupVersionKind().Group)
	})
}

func isChartFile(name string) bool { return path.Base(name) == "Chart.yaml" }

// scan finds the manifests, kustomizations and charts in the folder that is rendered.
func (r *repository) scan() error {
	visit := func(name string, isDir bool) bool {
		switch {
		case isHidden(name), r.gitIgnored[r.full(name)]:
			return false
		case isDir:
			return r.scanFolder(name)
		case !manifest.IsManifest(name) || isKustomizationFile(name):
		case r.file(name).isManifest && !r.file(name).configuresTool():
			r.manifests = append(r.manifests, name)
		default:
			r.otherFiles = append(r.otherFiles, name)
		}
		return false
	}
	if !r.scanFolder(".") {
		return nil
	}
	return r.walk(".", visit)
}

// scanFolder reports whether the folder's files may be manifests.
func (r *repository) scanFolder(folder string) bool {
	if target := r.resolve(folder); target != folder && within(target, ".") && !isHidden(target) {
		return false // It is scanned under its own name.
	}
	if r.exists(path.Join(folder, "Chart.yaml")) {
		r.chartFolders = append(r.chartFolders, folder)
		return false
	}
	if r.kustomizationFile(folder) != "" {
		r.kustomizations = append(r.kustomizations, folder)
	}
	return true
}

// use records that files or folders are referred to, so they are not applied by themselves.
func (r *repository) use(names ...string) {
	for _, name := range names {
		r.used.Store(name, true)
		r.used.Store(r.resolve(name), true)
	}
}

func (r *repository) isUsed(name string) bool {
	_, used := r.used.Load(name)
	return used
}

// failure is a part of a repository whose objects are unknown.
type failure struct {
	entry string // The file or folder that cannot be built, if that is the cause.
	scope string // What cannot be applied as a result. It is empty if the entry's name identifies the cells.
	name  string // Distinguishes the failure's cell from the others of its region.
	err   error
}

// result is the outcome of building files or folders.
type result struct {
	objects  []object
	failures []failure
}

func (b *result) add(entry string, objects []object, err error) {
	if err != nil {
		b.failures = append(b.failures, failure{entry: entry, err: err})
		return
	}
	b.objects = append(b.objects, objects...)
}

func (b *result) err() (err error) {
	for _, f := range b.failures {
		err = errors.Join(err, f.err)
	}
	return err
}

// addFile adds the objects of a file, for which new files belong in the given folder.
func (b *result) addFile(r *repository, name, folder string) {
	f := r.file(name)
	objects := slices.Clone(f.objects)
	for i := range objects {
		objects[i].homes = []Home{{Folder: folder}}
	}
	b.add(name, objects, f.err)
}

// containers are folder names that group environments and so do not identify one.
var containers = []string{".", "..", "overlays", "overlay", "clusters", "environments", "envs", "regions"}

// regionName turns the path of a root folder into a name, such as shop-prod for shop/overlays/prod.
func regionName(folder string) string {
	steps := slices.DeleteFunc(strings.Split(folder, "/"), func(step string) bool { return slices.Contains(containers, step) })
	switch {
	case len(steps) > 0:
		return strings.Join(steps, "-")
	case folder == ".":
		return "main"
	}
	return path.Base(folder)
}
