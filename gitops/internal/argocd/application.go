package argocd

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/gobwas/glob"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/helm"
	"github.com/metapilot/metapilot/gitops/internal/kustomize"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// argoBuild is the rendering of one Application.
type argoBuild struct {
	*build.Repository
	owner *build.Object
	spec  application
}

// Apply builds what an Argo CD Application applies, and returns the cluster that it goes to.
func Apply(r *build.Repository, o *build.Object) (built build.Result, destination string, err error) {
	b := argoBuild{Repository: r, owner: o}
	if err := o.DecodeSpec(&b.spec); err != nil {
		return built, "", err
	}
	sources := b.spec.sources()
	if len(sources) == 0 {
		return built, "", o.ErrorAt("spec", "Application %s has neither source nor sources", o.GetName())
	}
	for i := range sources {
		own := b.buildSource(&sources[i])
		objects := own.Objects
		b.setNamespace(objects)
		// An object of a later source replaces the same object of an earlier one.
		later := map[string]bool{}
		for j := range objects {
			later[build.Identity(objects[j].Unstructured, "")] = true
		}
		built.Objects = slices.DeleteFunc(built.Objects, func(earlier build.Object) bool { return later[build.Identity(earlier.Unstructured, "")] })
		built.Merge(own)
	}
	return built, b.spec.cluster(), nil
}

// buildSource builds one source of the Application, and records on each failure what that source depends on.
func (b *argoBuild) buildSource(s *argoSource) build.Result {
	built, err := b.build(s)
	if err != nil {
		built = build.Result{Failures: []build.Failure{build.NewFailure(err)}}
	}
	for i := range built.Failures {
		f := &built.Failures[i]
		f.Key += " " + strings.Join(s.field, ".")
		if f.Inputs == "" && f.Entry == "" { // The source failed as a whole, not one of its files or dependencies.
			p := b.sourceReferences(s)
			b.MarkUsed(p.Reads...)
			f.Evidence = f.Paths
			f.AddFileReferences(p)
			f.SetInputs(b.sourceInputs(s))
		}
		if s.Chart != "" {
			f.Namespace = b.spec.Destination.Namespace
		}
	}
	return built
}

func (b *argoBuild) setNamespace(objects []build.Object) {
	for i := range objects {
		if o := &objects[i]; o.GetNamespace() == "" && !build.ClusterScoped[o.GetKind()] && b.spec.Destination.Namespace != "" {
			o.Unstructured = o.DeepCopy()
			o.Patches = append(slices.Clip(o.Patches), b.owner.File)
			o.SetNamespace(b.spec.Destination.Namespace)
		}
	}
}

func (b *argoBuild) errorAt(s *argoSource, field, format string, args ...any) error {
	return b.owner.ErrorAt(strings.Join(s.field, ".")+"."+field, "Application %s: %w", b.owner.GetName(), fmt.Errorf(format, args...))
}

// pinnedRevision matches commit hashes, versions and version ranges, but not branch names.
var pinnedRevision = regexp.MustCompile(`^([0-9a-f]{7,40}$|refs/tags/|[v<>=~^ ]*\d+\.[\d*x])`)

func (b *argoBuild) notRenderableAt(remedy rendered.Remedy, s *argoSource, field, format string, args ...any) error {
	return b.owner.NotRenderableAt(remedy, strings.Join(s.field, ".")+"."+field, format, args...)
}

// repositoryOf returns the files of a Git source.
func (b *argoBuild) repositoryOf(s *argoSource) (*source.Files, error) {
	field, reason := "targetRevision", "it is pinned to revision "+s.TargetRevision
	if !b.IsOwnURL(s.RepoURL) {
		field, reason = "repoURL", "its source is another repository, "+source.WithoutCredentials(s.RepoURL)
	} else if !pinnedRevision.MatchString(s.TargetRevision) {
		return &b.Files, nil
	}
	files, err := b.RemoteRepository(s.RepoURL, s.TargetRevision)
	if err != nil {
		return nil, b.notRenderableAt(build.FetchRemote, s, field, "%s%s", reason, source.RemoteNote(err))
	}
	return files, nil
}

func (b *argoBuild) build(s *argoSource) (built build.Result, err error) {
	if s.Chart != "" {
		return b.buildRemoteChart(s)
	}
	if s.Ref != "" && s.Path == "" {
		return built, nil
	}
	if s.files, err = b.repositoryOf(s); err != nil {
		return built, err
	}
	folder, branch := s.files.FromRoot(s.Path), source.NonDefaultBranch(s.TargetRevision)
	if !b.IsDir(folder) {
		return built, b.owner.MissingFolder(strings.Join(s.field, ".")+".path", s.Path, branch)
	}
	s.Helm, s.Kustomize, s.Directory = unlessEmpty(s.Helm), unlessEmpty(s.Kustomize), unlessEmpty(s.Directory)
	if err := b.applyOverrides(s, folder); err != nil {
		return built, err
	}
	built, err = b.buildLocal(s, folder)
	built.SetSource(folder, branch)
	return built, err
}

// buildLocal chooses the tool for a folder as Argo CD does.
func (b *argoBuild) buildLocal(s *argoSource, folder string) (build.Result, error) {
	if tools := s.tools(); len(tools) > 1 {
		return build.Result{}, b.errorAt(s, tools[1], "its source has options for %s, and Argo CD accepts only one tool", strings.Join(tools, " and "))
	}
	if s.Plugin != nil {
		return build.Result{}, b.notRenderableAt(build.CommitOutput, s, "plugin", "it uses a plugin, and rendering executes no programs")
	}
	b.MarkUsed(folder)
	switch {
	case s.Directory != nil: // Directory options rule out Helm and kustomize.
	case s.Helm == nil && b.KustomizationFile(folder) != "":
		return kustomize.Build(b.Repository, &b.Files, folder, s.Kustomize.overlay(&b.Files, folder, b.owner.File)), nil
	case s.Kustomize != nil:
		return build.Result{}, b.errorAt(s, "path", "%s has no kustomization.yaml", s.Path)
	case s.Helm != nil || b.Exists(path.Join(folder, "Chart.yaml")):
		return b.buildChart(s, folder)
	}
	return b.buildDirectory(s, folder)
}

// applyOverrides merges the parameter files that Argo CD reads from a source's folder.
func (b *argoBuild) applyOverrides(s *argoSource, folder string) error {
	for _, base := range []string{".argocd-source.yaml", ".argocd-source-" + b.owner.GetName() + ".yaml"} {
		name := path.Join(folder, base)
		if !b.Exists(name) {
			continue
		}
		l, err := helm.FileLayer(b.Repository, name)
		if err != nil {
			return err
		}
		var options map[string]any
		var merged argoSource
		err = build.Convert(s, &options)
		if err = cmp.Or(err, build.Convert(build.MergePatch(options, l.Values), &merged)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		s.Helm, s.Kustomize, s.Directory, s.Plugin = merged.Helm, merged.Kustomize, merged.Directory, merged.Plugin
	}
	return nil
}

// manifestExtension is case-sensitive, as in Argo CD.
var manifestExtension = regexp.MustCompile(`\.(yaml|yml|json|jsonnet)$`)

func (b *argoBuild) buildDirectory(s *argoSource, folder string) (built build.Result, err error) {
	options := cmp.Or(s.Directory, &argoDirectory{})
	include, includeErr := glob.Compile(cmp.Or(options.Include, "*"))
	exclude, excludeErr := glob.Compile(options.Exclude)
	if err := errors.Join(includeErr, excludeErr); err != nil {
		return built, b.errorAt(s, "directory", "invalid include or exclude pattern: %w", err)
	}
	err = b.Walk(folder, func(name string, isDir bool) bool {
		if inside := strings.TrimPrefix(name, folder+"/"); !isDir && include.Match(inside) && !exclude.Match(inside) &&
			(options.DisableExtensionFilter || manifestExtension.MatchString(name)) {
			b.addDirectoryFile(name, folder, &built)
		}
		return options.Recurse
	})
	return built, err
}

func (b *argoBuild) addDirectoryFile(name, folder string, built *build.Result) {
	switch {
	case path.Ext(name) == ".jsonnet":
		built.Add(name, nil, build.NotRenderable(build.CommitOutput, fmt.Errorf("%s: Jsonnet is not rendered", name)))
		b.MarkUsed(name)
	case b.skipsRendering(name): // Argo CD ignores the file.
	case source.IsKustomizationFile(name) && len(b.File(name).Objects) > 0:
		built.Add(name, nil, fmt.Errorf("%s: Application %s would apply this kustomization as an object; "+
			"remove its directory options, or exclude the file", name, b.owner.GetName()))
	case b.File(name).IsManifest:
		b.MarkUsed(name)
		built.AddFile(b.Repository, name, folder)
	}
}

func (a *argoKustomize) overlay(s *source.Files, folder, file string) *kustomize.Overlay {
	if a == nil {
		return nil
	}
	return &kustomize.Overlay{File: file, Apply: func(k *types.Kustomization) {
		k.Namespace = cmp.Or(a.Namespace, k.Namespace)
		k.NamePrefix, k.NameSuffix = cmp.Or(a.NamePrefix, k.NamePrefix), cmp.Or(a.NameSuffix, k.NameSuffix)
		k.CommonAnnotations = build.Merged(k.CommonAnnotations, a.CommonAnnotations)
		k.Patches = append(k.Patches, a.Patches...)
		if len(a.CommonLabels) > 0 {
			k.Labels = append(k.Labels,
				types.Label{Pairs: a.CommonLabels, IncludeSelectors: !a.LabelWithoutSelector, IncludeTemplates: a.LabelIncludeTemplates})
		}
		for _, component := range a.Components {
			if !a.IgnoreMissingComponents || s.Exists(s.Join(folder, component)) {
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
	image.Name = name
	if renamed {
		image.Name, image.NewName = old, name
	}
	return image
}

func (b *argoBuild) skipsRendering(name string) bool {
	text, _ := b.ReadBytes(name) // The error is reported when the file is parsed.
	return strings.Contains(string(text), "+argocd:skip-file-rendering")
}
