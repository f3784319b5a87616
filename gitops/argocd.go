package gitops

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gobwas/glob"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/internal/manifest"
)

// application has the fields of an Argo CD Application's spec that affect what it applies.
type application struct {
	Source      *argoSource  `json:"source"`
	Sources     []argoSource `json:"sources"`
	Destination struct {
		Name      string `json:"name"`
		Server    string `json:"server"`
		Namespace string `json:"namespace"`
	} `json:"destination"`
}

type argoSource struct {
	RepoURL        string         `json:"repoURL"`
	TargetRevision string         `json:"targetRevision"`
	Path           string         `json:"path"`
	Chart          string         `json:"chart"`
	Ref            string         `json:"ref"`
	Plugin         map[string]any `json:"plugin"`
	Helm           *argoHelm      `json:"helm"`
	Kustomize      *argoKustomize `json:"kustomize"`
	Directory      *argoDirectory `json:"directory"`

	field []string // Its path in the Application.
	files *source  // Its repository.
}

type argoDirectory struct {
	Recurse bool   `json:"recurse"`
	Include string `json:"include"`
	Exclude string `json:"exclude"`
}

type argoHelm struct {
	ReleaseName             string         `json:"releaseName"`
	Namespace               string         `json:"namespace"`
	ValueFiles              []string       `json:"valueFiles"`
	IgnoreMissingValueFiles bool           `json:"ignoreMissingValueFiles"`
	Values                  string         `json:"values"`
	ValuesObject            map[string]any `json:"valuesObject"`
	SkipCRDs                bool           `json:"skipCrds"`
	SkipSchemaValidation    bool           `json:"skipSchemaValidation"`
	Parameters              []struct {
		Name        string `json:"name"`
		Value       string `json:"value"`
		ForceString bool   `json:"forceString"`
	} `json:"parameters"`
	FileParameters []struct {
		Name string `json:"name"`
		Path string `json:"path"`
	} `json:"fileParameters"`
}

type argoKustomize struct {
	NamePrefix              string            `json:"namePrefix"`
	NameSuffix              string            `json:"nameSuffix"`
	Namespace               string            `json:"namespace"`
	Images                  []string          `json:"images"`
	CommonLabels            map[string]string `json:"commonLabels"`
	LabelWithoutSelector    bool              `json:"labelWithoutSelector"`
	LabelIncludeTemplates   bool              `json:"labelIncludeTemplates"`
	CommonAnnotations       map[string]string `json:"commonAnnotations"`
	Patches                 []types.Patch     `json:"patches"`
	Components              []string          `json:"components"`
	IgnoreMissingComponents bool              `json:"ignoreMissingComponents"`
	Replicas                []struct {
		Name  string      `json:"name"`
		Count json.Number `json:"count"`
	} `json:"replicas"`
}

func isApplication(o *object) bool { return o.is("argoproj.io", "Application") }

// sources returns spec.sources, or else spec.source.
func (a *application) sources() []argoSource {
	if len(a.Sources) == 0 && a.Source != nil {
		a.Source.field = []string{"spec", "source"}
		return []argoSource{*a.Source}
	}
	for i := range a.Sources {
		a.Sources[i].field = []string{"spec", "sources", strconv.Itoa(i)}
	}
	return a.Sources
}

// cluster returns the name of the destination, which is empty for Argo CD's own cluster.
func (a *application) cluster() string {
	name := a.Destination.Name
	if server, err := url.Parse(a.Destination.Server); name == "" && err == nil {
		name = strings.ReplaceAll(server.Host, ":", "-")
	}
	if name == "in-cluster" || strings.HasPrefix(name, "kubernetes.default") {
		return ""
	}
	return strings.ReplaceAll(name, "/", "-")
}

// argoBuild is the rendering of one Application.
type argoBuild struct {
	*repository
	owner *object
	spec  application
}

// applyArgo builds what an Argo CD Application applies, and returns the cluster that it goes to.
func (r *repository) applyArgo(o *object) (built result, destination string, err error) {
	b := argoBuild{repository: r, owner: o}
	if err := o.decodeSpec(&b.spec); err != nil {
		return built, "", err
	}
	sources := b.spec.sources()
	if len(sources) == 0 {
		return built, "", o.errorAt("spec", "Application %s has neither source nor sources", o.GetName())
	}
	for i := range sources {
		own := b.buildSource(&sources[i])
		objects := own.objects
		b.setNamespace(objects)
		// An object of a later source replaces the same object of an earlier one.
		later := map[string]bool{}
		for j := range objects {
			later[identity(objects[j].Unstructured, "")] = true
		}
		built.objects = slices.DeleteFunc(built.objects, func(earlier object) bool { return later[identity(earlier.Unstructured, "")] })
		built.merge(own)
	}
	return built, b.spec.cluster(), nil
}

// buildSource gives each failure the inputs of its own source.
func (b *argoBuild) buildSource(s *argoSource) result {
	built, err := b.build(s)
	if err != nil {
		f := newFailure(err)
		f.Paths = b.localFiles(s)
		built = result{failures: []failure{f}}
	}
	written, _, _ := unstructured.NestedFieldNoCopy(b.owner.Object, s.field[:2]...)
	if all, isList := written.([]any); isList {
		index, _ := strconv.Atoi(s.field[2])
		written = all[index]
	}
	for i := range built.failures {
		f := &built.failures[i]
		if f.Key += " " + strings.Join(s.field, "."); f.Inputs == "" && f.entry == "" {
			f.Evidence = append([]string{}, f.Paths...)
			if s.Chart == "" && s.files == nil && path.Clean(s.Path) != "." {
				f.Evidence = append(f.Evidence, b.fromRoot(s.Path))
			}
			f.setInputs(map[string]any{"name": b.owner.GetName(), "source": written, "destination": b.spec.Destination})
		}
		if s.Chart != "" {
			f.Namespace = b.spec.Destination.Namespace
		}
	}
	return built
}

// localFiles returns the files of this repository that a source which is not rendered would read.
func (b *argoBuild) localFiles(s *argoSource) (names []string) {
	if s.files != nil && s.Path != "" {
		names = append(names, s.files.fromRoot(s.Path))
	}
	for _, reference := range cmp.Or(s.Helm, &argoHelm{}).ValueFiles {
		if name, err := b.valueFile(s, "", reference); err == nil && strings.HasPrefix(reference, "$") {
			names = append(names, name)
			b.use(name)
		}
	}
	return names
}

func (b *argoBuild) setNamespace(objects []object) {
	for i := range objects {
		if o := &objects[i]; o.GetNamespace() == "" && !unnamespaced[o.GetKind()] && b.spec.Destination.Namespace != "" {
			o.Unstructured, o.patches = o.DeepCopy(), append(slices.Clip(o.patches), b.owner.file)
			o.SetNamespace(b.spec.Destination.Namespace)
		}
	}
}

func (b *argoBuild) errorAt(s *argoSource, field, format string, args ...any) error {
	return b.owner.errorAt(strings.Join(s.field, ".")+"."+field, "Application %s: %w", b.owner.GetName(), fmt.Errorf(format, args...))
}

// pinnedRevision matches commit hashes, versions and version ranges, but not branch names.
var pinnedRevision = regexp.MustCompile(`^([0-9a-f]{7,40}$|refs/tags/|[v<>=~^ ]*\d+\.[\d*x])`)

func (b *argoBuild) opaqueAt(s *argoSource, field, format string, args ...any) error {
	return b.owner.opaqueAt(strings.Join(s.field, ".")+"."+field, format, args...)
}

func (r *repository) isOwnURL(url string) bool {
	return slices.Contains(r.ownURLs, normalURL(url)) || len(r.ownURLs)+len(r.remotes) == 0
}

// repositoryOf returns the files of a Git source.
func (b *argoBuild) repositoryOf(s *argoSource) (*source, error) {
	field, reason := "targetRevision", "it is pinned to revision "+s.TargetRevision
	if !b.isOwnURL(s.RepoURL) {
		field, reason = "repoURL", "its source is another repository, "+withoutCredentials(s.RepoURL)
	} else if !pinnedRevision.MatchString(s.TargetRevision) {
		return &b.source, nil
	}
	files, err := b.remoteRepository(s.RepoURL, s.TargetRevision)
	if err != nil {
		return nil, b.opaqueAt(s, field, "%s%s", reason, remoteNote(err))
	}
	return files, nil
}

func (b *argoBuild) build(s *argoSource) (built result, err error) {
	if s.Chart != "" {
		return b.buildRemoteChart(s)
	}
	if s.Ref != "" && s.Path == "" {
		return built, nil
	}
	if s.files, err = b.repositoryOf(s); err != nil {
		return built, err
	}
	folder, branch := s.files.fromRoot(s.Path), otherBranch(s.TargetRevision)
	if !b.isDir(folder) {
		return built, b.owner.missingFolder(strings.Join(s.field, ".")+".path", s.Path, branch)
	}
	if err := b.applyOverrides(s, folder); err != nil {
		return built, err
	}
	built, err = b.buildLocal(s, folder)
	built.setSource(folder, branch)
	return built, err
}

// buildLocal chooses the tool for a folder as Argo CD does.
func (b *argoBuild) buildLocal(s *argoSource, folder string) (result, error) {
	if s.Plugin != nil {
		return result{}, b.opaqueAt(s, "plugin", "it uses a plugin, and rendering executes no programs")
	}
	b.use(folder)
	switch {
	case s.Directory != nil:
	case s.Helm != nil || s.Kustomize == nil && b.exists(path.Join(folder, "Chart.yaml")):
		return b.buildChart(s, folder)
	case b.kustomizationFile(folder) != "":
		return b.kustomize(&b.source, folder, s.Kustomize.overlay(&b.source, folder, b.owner.file)), nil
	case s.Kustomize != nil:
		return result{}, b.errorAt(s, "path", "%s has no kustomization.yaml", s.Path)
	}
	return b.buildDirectory(s, folder)
}

// applyOverrides merges the parameter files that Argo CD reads from a source's folder.
func (b *argoBuild) applyOverrides(s *argoSource, folder string) error {
	for _, base := range []string{".argocd-source.yaml", ".argocd-source-" + b.owner.GetName() + ".yaml"} {
		name := path.Join(folder, base)
		if !b.exists(name) {
			continue
		}
		l, err := b.fileLayer(name)
		if err != nil {
			return err
		}
		if err := convert(l.values, s); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (b *argoBuild) buildDirectory(s *argoSource, folder string) (built result, err error) {
	options := cmp.Or(s.Directory, &argoDirectory{})
	include, includeErr := glob.Compile(cmp.Or(options.Include, "*"))
	exclude, excludeErr := glob.Compile(options.Exclude)
	if err := errors.Join(includeErr, excludeErr); err != nil {
		return built, b.errorAt(s, "directory", "invalid include or exclude pattern: %w", err)
	}
	err = b.walk(folder, func(name string, isDir bool) bool {
		if inside := strings.TrimPrefix(name, folder+"/"); !isDir && include.Match(inside) && !exclude.Match(inside) {
			b.addDirectoryFile(name, folder, &built)
		}
		return options.Recurse
	})
	return built, err
}

func (b *argoBuild) addDirectoryFile(name, folder string, built *result) {
	switch {
	case path.Ext(name) == ".jsonnet":
		built.add(name, nil, opaque(fmt.Errorf("%s: Jsonnet is not rendered", name)))
		b.use(name)
	case !manifest.IsManifest(name) || b.skipsRendering(name):
	case isKustomizationFile(name) && len(b.file(name).objects) > 0:
		built.add(name, nil, fmt.Errorf("%s: Application %s would apply this kustomization as an object; "+
			"remove its directory options, or exclude the file", name, b.owner.GetName()))
	case b.file(name).isManifest:
		b.use(name)
		built.addFile(b.repository, name, folder)
	}
}

func (a *argoKustomize) overlay(s *source, folder, file string) *overlay {
	if a == nil {
		return nil
	}
	return &overlay{file: file, apply: func(k *types.Kustomization) {
		k.Namespace = cmp.Or(a.Namespace, k.Namespace)
		k.NamePrefix, k.NameSuffix = cmp.Or(a.NamePrefix, k.NamePrefix), cmp.Or(a.NameSuffix, k.NameSuffix)
		k.CommonAnnotations = merged(k.CommonAnnotations, a.CommonAnnotations)
		k.Patches = append(k.Patches, a.Patches...)
		if len(a.CommonLabels) > 0 {
			k.Labels = append(k.Labels,
				types.Label{Pairs: a.CommonLabels, IncludeSelectors: !a.LabelWithoutSelector, IncludeTemplates: a.LabelIncludeTemplates})
		}
		for _, component := range a.Components {
			if !a.IgnoreMissingComponents || s.exists(s.join(folder, component)) {
				k.Components = append(k.Components, component)
			}
		}
		for _, image := range a.Images {
			k.Images = append(k.Images, parseImage(image))
		}
		for _, r := range a.Replicas {
			count, _ := r.Count.Int64() // Decoding has checked that it is a number.
			k.Replicas = append(k.Replicas, types.Replica{Name: r.Name, Count: count})
		}
	}}
}

// parseImage reads [OLD=]NAME[:TAG][@DIGEST].
func parseImage(text string) (image types.Image) {
	old, name, renamed := strings.Cut(text, "=")
	if !renamed {
		name = old
	}
	name, image.Digest, _ = strings.Cut(name, "@")
	if colon := strings.LastIndex(name, ":"); colon > strings.LastIndex(name, "/") {
		name, image.NewTag = name[:colon], name[colon+1:]
	}
	if image.Name = name; renamed {
		image.Name, image.NewName = old, name
	}
	return image
}

func (b *argoBuild) skipsRendering(name string) bool {
	text, _ := b.readBytes(name) // The error is reported when the file is parsed.
	return strings.Contains(string(text), "+argocd:skip-file-rendering")
}
