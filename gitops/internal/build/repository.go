package build

import (
	"path"
	"regexp"
	"slices"
	"sync"

	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/manifest"
)

// Repository has the files of one revision, and records what rendering reads. Only its sync.Maps may be changed
// concurrently.
type Repository struct {
	source.Files
	FleetLayout bool
	Excludes    func(name string, isDir bool) bool
	files       map[string]*ParsedFile
	Builds      *sync.Map // The results of kustomize, Helm and validation, by a digest of all their inputs.
	Charts      sync.Map  // Functions that load a chart once, by folder and filter.

	Used        *sync.Map         // Files and folders that a kustomization, Flux or Argo CD refers to.
	Read        sync.Map          // Those of them that rendering has built.
	UsedSecrets sync.Map          // The Secrets and ConfigMaps that values or variables come from.
	Guessed     map[string]string // The output of each chart whose values are guessed, because nothing installs it.

	// The results of Scan.
	Manifests, Kustomizations, ChartFolders, OtherFiles []string

	OwnURLs         []string // The repository URLs in manifests that mean this repository.
	GitRepositories []Object
	UnsetVariables  []string
}

// NewRepository returns a repository of which nothing has been read. Revisions may share their builds.
func NewRepository(s source.Files, builds *sync.Map) *Repository {
	return &Repository{
		Files: s, Excludes: s.Exclusions(), files: map[string]*ParsedFile{}, Builds: builds, Used: &sync.Map{},
		Guessed: map[string]string{},
	}
}

// Fork returns a repository for rendering more of the same revision, with its own record of what is read.
func (r *Repository) Fork() *Repository {
	other := NewRepository(r.Files, r.Builds)
	other.files, other.Excludes, other.OwnURLs, other.GitRepositories = r.files, r.Excludes, r.OwnURLs, r.GitRepositories
	other.ChartFolders = r.ChartFolders
	return other
}

// ParsedFile is a file that may hold manifests.
type ParsedFile struct {
	Objects []Object
	Err     error
	// IsManifest is false for a file that is evidently something else, such as Helm values.
	IsManifest bool
}

var (
	topLevelType = regexp.MustCompile(`(?m)^(apiVersion|kind)\s*:|\A\s*[{\[][\s\S]*"apiVersion"`)
	knownGroup   = regexp.MustCompile(`metapilot\.io|toolkit\.fluxcd\.io|argoproj\.io|kind"?\s*:\s*"?(TenantCluster|ClusterScaler|ScalingPolicy)`)
)

// File parses a file once. Callers must not modify the objects.
func (r *Repository) File(name string) *ParsedFile {
	name = r.Original(name)
	if f := r.files[name]; f != nil {
		return f
	}
	f := &ParsedFile{IsManifest: true}
	r.files[name] = f
	text, err := r.ReadBytes(name)
	if err == nil {
		text, err = manifest.UTF8(text)
		if err != nil {
			err = Located(name, 0, err)
		}
	}
	f.Err = err
	if err != nil {
		f.IsManifest = source.IsYAML(name) || !r.Exists(name) // JSON that is too large is data.
		return f
	}
	f.Err = source.Unfinished(name, text)
	if f.Err == nil {
		f.Objects, f.Err = Parse(name, text)
	}
	// Configuration files of other tools have an apiVersion and a kind too, but no name.
	named := slices.ContainsFunc(f.Objects, func(o Object) bool { return o.Object["metadata"] != nil })
	f.IsManifest = named || topLevelType.Match(text) && (knownGroup.Match(text) || len(f.Objects) == 0 && !IsChartFile(name))
	return f
}

// toolGroups are the API groups of configuration files that have a name, but are never applied to a cluster.
var toolGroups = []string{"backstage.io", "scaffolder.backstage.io", "skaffold", "k3d.io", "eksctl.io", "kind.x-k8s.io"}

func (f *ParsedFile) configuresTool() bool {
	return len(f.Objects) > 0 && f.Err == nil && !slices.ContainsFunc(f.Objects, func(o Object) bool {
		return !slices.Contains(toolGroups, o.GroupVersionKind().Group)
	})
}

// IsChartFile reports whether a file makes its folder a chart.
func IsChartFile(name string) bool { return path.Base(name) == "Chart.yaml" }

// Scan finds the manifests, kustomizations and charts in the folder that is rendered.
func (r *Repository) Scan() error {
	visit := func(name string, isDir bool) bool {
		switch {
		case source.IsHidden(name), r.GitIgnored[r.Full(name)], r.Excludes(name, isDir):
			return false
		case isDir:
			return r.scanFolder(name)
		case !manifest.IsManifest(name) || source.IsKustomizationFile(name):
		case r.File(name).IsManifest && !r.File(name).configuresTool():
			r.Manifests = append(r.Manifests, name)
		default:
			r.OtherFiles = append(r.OtherFiles, name)
		}
		return false
	}
	if !r.scanFolder(".") {
		return nil
	}
	return r.Walk(".", visit)
}

// scanFolder reports whether the folder's files may be manifests.
func (r *Repository) scanFolder(folder string) bool {
	if target := r.Resolve(folder); target != folder && source.Within(target, ".") && !source.IsHidden(target) {
		return false // It is scanned under its own name.
	}
	if r.Exists(path.Join(folder, "Chart.yaml")) {
		r.ChartFolders = append(r.ChartFolders, folder)
		return false
	}
	if r.KustomizationFile(folder) != "" {
		r.Kustomizations = append(r.Kustomizations, folder)
	}
	return true
}

// Use records that files or folders are built, so they are not applied by themselves.
func (r *Repository) Use(names ...string) {
	for _, name := range names {
		for _, alias := range []string{name, r.Resolve(name), r.Original(name)} {
			r.Used.Store(alias, true)
			r.Read.Store(alias, true)
		}
	}
}

// IsRead reports whether a file or folder has been built.
func (r *Repository) IsRead(name string) bool {
	_, read := r.Read.Load(name)
	return read
}

// IsUsed reports whether anything refers to a file or folder.
func (r *Repository) IsUsed(name string) bool {
	_, used := r.Used.Load(name)
	return used
}

// AddFile adds the objects of a file, for which new files belong in the given folder.
func (b *Result) AddFile(r *Repository, name, folder string) {
	f := r.File(name)
	objects := slices.Clone(f.Objects)
	if original := r.Original(name); original != name {
		folder = path.Dir(original)
	}
	for i := range objects {
		objects[i].Homes = []Home{{Folder: folder}}
	}
	b.Add(r.Original(name), objects, f.Err)
}

// IsExcluded is for a name that may be a file or a folder.
func (r *Repository) IsExcluded(name string) bool { return r.Excludes(name, r.IsDir(name)) }

// ChartOf returns the chart that a file belongs to, or the empty string.
func (r *Repository) ChartOf(name string) string {
	if i := slices.IndexFunc(r.ChartFolders, func(folder string) bool { return source.Within(name, folder) }); i >= 0 {
		return r.ChartFolders[i]
	}
	return ""
}

// IsOwnURL reports whether a URL means this repository. Any does if none is known.
func (r *Repository) IsOwnURL(url string) bool {
	return slices.Contains(r.OwnURLs, source.NormalURL(url)) || len(r.OwnURLs)+len(r.Remotes) == 0
}

// AnyObject reports whether an object in the files matches.
func (r *Repository) AnyObject(files []string, matches func(*Object) bool) bool {
	return slices.ContainsFunc(files, func(name string) bool {
		return slices.ContainsFunc(r.File(name).Objects, func(o Object) bool { return matches(&o) })
	})
}
