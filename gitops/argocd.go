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
		objects, failed := b.build(&sources[i])
		err = errors.Join(err, failed)
		b.setNamespace(objects)
		// An object of a later source replaces the same object of an earlier one.
		later := map[string]bool{}
		for j := range objects {
			later[identity(objects[j].Unstructured, "")] = true
		}
		built.objects = slices.DeleteFunc(built.objects, func(earlier object) bool { return later[identity(earlier.Unstructured, "")] })
		built.objects = append(built.objects, objects...)
	}
	return built, b.spec.cluster(), err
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

// checkLocal returns an error unless the source is the revision that is rendered, and needs no other program.
func (b *argoBuild) checkLocal(s *argoSource) error {
	var field, reason string
	switch {
	case s.Chart != "":
		field, reason = "chart", "the chart "+s.Chart+" is in a remote repository"
	case !slices.Contains(b.ownURLs, normalURL(s.RepoURL)) && (len(b.ownURLs) > 0 || len(b.remotes) > 0):
		field, reason = "repoURL", "its source is another repository, "+withoutCredentials(s.RepoURL)
	case pinnedRevision.MatchString(s.TargetRevision):
		field, reason = "targetRevision", "it is pinned to revision "+s.TargetRevision
	case s.Plugin != nil:
		field, reason = "plugin", "it uses a plugin, and rendering executes no programs"
	default:
		return nil
	}
	return b.errorAt(s, field, "cannot be rendered, because %s; commit its manifests to this repository, %s", reason, skipRemedy)
}

func (b *argoBuild) build(s *argoSource) ([]object, error) {
	if err := b.checkLocal(s); err != nil || s.Ref != "" && s.Path == "" {
		return nil, err
	}
	folder := b.fromRoot(s.Path)
	if !b.isDir(folder) {
		return nil, b.errorAt(s, "path", "%s is not a directory in this repository", s.Path)
	}
	if err := b.applyOverrides(s, folder); err != nil {
		return nil, err
	}
	b.use(folder)
	switch {
	case s.Directory != nil:
	case s.Helm != nil || s.Kustomize == nil && b.exists(path.Join(folder, "Chart.yaml")):
		return b.buildChart(s, folder)
	case b.kustomizationFile(folder) != "":
		return b.kustomize(&b.source, folder, s.Kustomize.overlay(&b.source, folder, b.owner.file))
	case s.Kustomize != nil:
		return nil, b.errorAt(s, "path", "%s has no kustomization.yaml", s.Path)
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
	return b.checkLocal(s)
}

func (b *argoBuild) buildDirectory(s *argoSource, folder string) ([]object, error) {
	options := cmp.Or(s.Directory, &argoDirectory{})
	include, includeErr := glob.Compile(cmp.Or(options.Include, "*"))
	exclude, excludeErr := glob.Compile(options.Exclude)
	if err := errors.Join(includeErr, excludeErr); err != nil {
		return nil, b.errorAt(s, "directory", "invalid include or exclude pattern: %w", err)
	}
	var built result
	err := b.walk(folder, func(name string, isDir bool) bool {
		if inside := strings.TrimPrefix(name, folder+"/"); !isDir && include.Match(inside) && !exclude.Match(inside) {
			b.addDirectoryFile(name, folder, &built)
		}
		return options.Recurse
	})
	return built.objects, errors.Join(err, built.err())
}

func (b *argoBuild) addDirectoryFile(name, folder string, built *result) {
	switch {
	case path.Ext(name) == ".jsonnet":
		built.add(name, nil, fmt.Errorf("%s: Jsonnet is not rendered; commit its output, or exclude the file", name))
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
