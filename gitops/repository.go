package gitops

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/metapilot/metapilot/internal/manifest"
)

// repository is the state of one rendering. Only its sync.Maps may be changed concurrently.
type repository struct {
	source
	fleetLayout bool
	files       map[string]*parsedFile
	builds      map[string][]object // The results of kustomize, by digest. A revision starts with those of the one before.
	charts      sync.Map            // Functions that load a chart once, by folder.
	used        *sync.Map           // Files and folders that a kustomization, Flux or Argo CD refers to.
	read        sync.Map            // Those of them that rendering has built.
	inputs      sync.Map            // Functions that describe what each owner is rendered from, by scope.
	usedSecrets sync.Map            // The Secrets that values or variables come from.
	stateless   *sync.Map           // The Helm releases that render alike as an install and as an upgrade.
	installed   *sync.Map           // Those of the previous revision.
	referred    map[string]bool     // Files and folders that any kustomization refers to, whether or not it is applied.
	unskipped   map[string]bool     // The scopes of owners whose skip annotation is ignored.
	excludes    func(name string, isDir bool) bool
	unaccounted func() []string // See findUnaccounted. It must not be called before rendering has ended.
	guessed     []string        // Charts that are rendered with their default values, because nothing installs them.

	// The results of scan.
	manifests, kustomizations, chartFolders, otherFiles []string

	ownURLs         []string // The repository URLs in manifests that mean this repository.
	gitRepositories []object
	warnings        []string
	unsetVariables  []string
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
	name = r.original(name)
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
		case isHidden(name), r.gitIgnored[r.full(name)], r.excludes(name, isDir):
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

// use records that files or folders are built, so they are not applied by themselves.
func (r *repository) use(names ...string) {
	for _, name := range names {
		for _, alias := range []string{name, r.resolve(name), r.original(name)} {
			r.used.Store(alias, true)
			r.read.Store(alias, true)
		}
	}
}

func (r *repository) isRead(name string) bool {
	_, read := r.read.Load(name)
	return read
}

func (r *repository) isUsed(name string) bool {
	_, used := r.used.Load(name)
	return used
}

// addFile adds the objects of a file, for which new files belong in the given folder.
func (b *result) addFile(r *repository, name, folder string) {
	f := r.file(name)
	objects := slices.Clone(f.objects)
	if original := r.original(name); original != name {
		folder = path.Dir(original)
	}
	for i := range objects {
		objects[i].homes = []Home{{Folder: folder}}
	}
	b.add(r.original(name), objects, f.err)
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
