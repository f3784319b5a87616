package flux

import (
	"cmp"
	"fmt"
	"path"
	"reflect"
	"slices"

	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/kustomize"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// fluxKustomization has the fields of a Flux Kustomization's spec that affect what it applies.
type fluxKustomization struct {
	Path      string    `json:"path"`
	SourceRef sourceRef `json:"sourceRef"`
	fluxTransforms
	IgnoreMissingComponents bool            `json:"ignoreMissingComponents"`
	CommonMetadata          *commonMetadata `json:"commonMetadata"`
	PostBuild               *postBuild      `json:"postBuild"`
}

// fluxTransforms are the fields that Flux adds to the folder's kustomization.
type fluxTransforms struct {
	TargetNamespace string        `json:"targetNamespace"`
	NamePrefix      string        `json:"namePrefix"`
	NameSuffix      string        `json:"nameSuffix"`
	Patches         []types.Patch `json:"patches"`
	Images          []types.Image `json:"images"`
	Components      []string      `json:"components"`
}

type sourceRef struct {
	Kind      string `json:"kind"`
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
}

type commonMetadata struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
}

// overlay converts the transforms to a change of the kustomization. It returns nil if there are none.
func (t *fluxTransforms) overlay(file string) *kustomize.Overlay {
	if reflect.ValueOf(*t).IsZero() {
		return nil
	}
	return &kustomize.Overlay{File: file, Apply: func(k *types.Kustomization) {
		k.Namespace = cmp.Or(t.TargetNamespace, k.Namespace)
		k.NamePrefix, k.NameSuffix = cmp.Or(t.NamePrefix, k.NamePrefix), cmp.Or(t.NameSuffix, k.NameSuffix)
		for _, p := range t.Patches {
			k.Patches = append(k.Patches, types.Patch{Patch: p.Patch, Target: p.Target})
		}
		k.Images, k.Components = append(k.Images, t.Images...), append(k.Components, t.Components...)
	}}
}

// Apply builds what a Flux Kustomization applies.
func Apply(r *build.Repository, c *build.Cluster, o *build.Object) (built build.Result, err error) {
	var spec fluxKustomization
	if err := cmp.Or(checkFluxFields(o), o.DecodeSpec(&spec)); err != nil {
		return built, err
	}
	if isFragment(o) {
		return built, o.ErrorAt("spec", "spec.sourceRef is required; if this file is a patch, list it in %s", source.ExclusionFile)
	}
	s, err := filesOf(r, c, o, "spec.sourceRef", spec.SourceRef)
	if err != nil {
		return built, err
	}
	vars, err := variablesOf(r, c, o, spec.PostBuild)
	if err != nil {
		return built, err
	}
	folder, branch := s.FromRoot(spec.Path), branchOf(r, c, o, spec.SourceRef)
	if !s.IsDir(folder) {
		return built, fmt.Errorf("%w%s", o.MissingFolder("spec.path", spec.Path, branch), s.ExclusionNote(folder))
	}
	if spec.IgnoreMissingComponents {
		spec.Components = slices.DeleteFunc(spec.Components, func(name string) bool { return !s.Exists(s.Join(folder, name)) })
	}
	built = BuildFolder(r, s, folder, spec.overlay(o.File))
	built.SetSource(folder, branch)
	substitute(r, vars, o, &built)
	spec.CommonMetadata.apply(built.Objects, o.File)
	return built, nil
}

// isFragment reports whether a Kustomization names neither a source nor a path, as in a patch. The API server would
// reject it, so its empty path must not be read as the top of the repository.
func isFragment(o *build.Object) bool {
	spec, _ := o.Object["spec"].(map[string]any)
	return build.IsFluxKustomization(o) && len(spec) > 0 && spec["sourceRef"] == nil && spec["path"] == nil
}

// BuildFolder builds a folder as Flux does: without a kustomization, it consists of all YAML files and kustomizations
// below it. Those are built separately, so that one invalid file does not hide the rest.
func BuildFolder(r *build.Repository, s *source.Files, folder string, change *kustomize.Overlay) (built build.Result) {
	r.MarkUsed(folder)
	if s.KustomizationFile(folder) != "" {
		return kustomize.Build(r, s, folder, change)
	}
	err := s.Walk(folder, func(name string, isDir bool) bool { return buildEntry(r, s, name, isDir, &built) })
	built.Add(folder, nil, err)
	if change != nil {
		objects, err := kustomize.Transform(r, s, folder, built.Objects, change)
		built.Objects = nil
		built.Add(folder, objects, err)
	}
	return built
}

// buildEntry builds one file or folder into the result. It returns true for a plain folder that must be walked.
func buildEntry(r *build.Repository, s *source.Files, name string, isDir bool, built *build.Result) bool {
	switch {
	case isDir && s.KustomizationFile(name) == "":
		return true
	case isDir:
		r.MarkUsed(name)
		built.Merge(kustomize.Build(r, s, name, nil))
	case source.IsYAML(name) && (!source.IsHidden(name) || r.File(name).IsManifest):
		r.MarkUsed(name)
		if _, err := s.ReadText(name); err != nil {
			built.Add(s.Original(name), nil, err)
		} else {
			built.AddFile(r, name, path.Dir(name))
		}
	}
	return false
}

func (m *commonMetadata) apply(objects []build.Object, file string) {
	if m == nil {
		return
	}
	for i := range objects {
		o := &objects[i]
		o.Unstructured = o.DeepCopy()
		o.Patches = append(slices.Clip(o.Patches), file)
		if len(m.Labels) > 0 {
			o.SetLabels(build.Merged(o.GetLabels(), m.Labels))
		}
		if len(m.Annotations) > 0 {
			o.SetAnnotations(build.Merged(o.GetAnnotations(), m.Annotations))
		}
	}
}
