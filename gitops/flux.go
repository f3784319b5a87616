package gitops

import (
	"cmp"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/fluxcd/pkg/sourceignore"
	"github.com/fluxcd/pkg/sourceignore/gitignore"
	"sigs.k8s.io/kustomize/api/types"
)

// fluxKustomization has the fields of a Flux Kustomization's spec that affect what it applies.
type fluxKustomization struct {
	Path      string    `json:"path"`
	SourceRef sourceRef `json:"sourceRef"`
	fluxTransforms
	IgnoreMissingComponents bool            `json:"ignoreMissingComponents"`
	CommonMetadata          *commonMetadata `json:"commonMetadata"`
	PostBuild               *postBuild      `json:"postBuild"`
	KubeConfig              struct {
		SecretRef    sourceRef `json:"secretRef"`
		ConfigMapRef sourceRef `json:"configMapRef"`
	} `json:"kubeConfig"`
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

func isFluxKustomization(o *object) bool { return o.is("kustomize.toolkit.fluxcd.io", "Kustomization") }

// overlay returns nil if there is nothing to change.
func (t *fluxTransforms) overlay(file string) *overlay {
	if reflect.ValueOf(*t).IsZero() {
		return nil
	}
	return &overlay{file: file, apply: func(k *types.Kustomization) {
		k.Namespace = cmp.Or(t.TargetNamespace, k.Namespace)
		k.NamePrefix, k.NameSuffix = cmp.Or(t.NamePrefix, k.NamePrefix), cmp.Or(t.NameSuffix, k.NameSuffix)
		for _, p := range t.Patches {
			k.Patches = append(k.Patches, types.Patch{Patch: p.Patch, Target: p.Target})
		}
		k.Images, k.Components = append(k.Images, t.Images...), append(k.Components, t.Components...)
	}}
}

// applyFlux builds what a Flux Kustomization applies, and returns the cluster that it goes to.
func (r *repository) applyFlux(c *cluster, o *object) (built result, destination string, err error) {
	var spec fluxKustomization
	if err := cmp.Or(checkFluxFields(o), o.decodeSpec(&spec)); err != nil {
		return built, "", err
	}
	s, err := r.fluxSource(c, o, "spec.sourceRef", spec.SourceRef)
	if err != nil {
		return built, "", err
	}
	vars, err := r.variables(c, o, spec.PostBuild)
	if err != nil {
		return built, "", err
	}
	folder, branch := s.fromRoot(spec.Path), r.fluxBranch(c, o, spec.SourceRef)
	if !s.isDir(folder) {
		return built, "", o.missingFolder("spec.path", spec.Path, branch)
	}
	if spec.IgnoreMissingComponents {
		spec.Components = slices.DeleteFunc(spec.Components, func(name string) bool { return !s.exists(s.join(folder, name)) })
	}
	built = r.buildFolder(s, folder, spec.overlay(o.file))
	built.setSource(folder, branch)
	r.substitute(vars, o, &built)
	spec.CommonMetadata.apply(built.objects, o.file)
	return built, cmp.Or(spec.KubeConfig.SecretRef.Name, spec.KubeConfig.ConfigMapRef.Name), nil
}

// buildFolder builds a folder as Flux does: without a kustomization, it consists of all YAML files and kustomizations
// below it. Those are built separately, so that one mistake does not hide the rest.
func (r *repository) buildFolder(s *source, folder string, change *overlay) (built result) {
	r.use(folder)
	if s.kustomizationFile(folder) != "" {
		return r.kustomize(s, folder, change)
	}
	err := s.walk(folder, func(name string, isDir bool) bool { return r.buildEntry(s, name, isDir, &built) })
	built.add(folder, nil, err)
	if change != nil {
		objects, err := r.transform(s, folder, built.objects, change)
		built.objects = nil
		built.add(folder, objects, err)
	}
	return built
}

// buildEntry reports whether the entry is a folder whose own entries have to be built.
func (r *repository) buildEntry(s *source, name string, isDir bool, built *result) bool {
	switch {
	case isDir && s.kustomizationFile(name) == "":
		return true
	case isDir:
		r.use(name)
		built.merge(r.kustomize(s, name, nil))
	case isYAML(name) && (!isHidden(name) || r.file(name).isManifest):
		r.use(name)
		if _, err := s.readText(name); err != nil {
			built.add(s.original(name), nil, err)
		} else {
			built.addFile(r, name, path.Dir(name))
		}
	}
	return false
}

// withSourceIgnore hides the files that Flux leaves out of a GitRepository's artifact. Rules is its spec.ignore.
func (s *source) withSourceIgnore(rules string) *source {
	patterns := map[string][]gitignore.Pattern{}
	patternsOf := func(domain []string) []gitignore.Pattern {
		folder := path.Join(domain...)
		if _, known := patterns[folder]; !known {
			text, _ := s.readBytes(s.relative(path.Join(folder, sourceignore.IgnoreFile))) // Most folders have none.
			patterns[folder] = sourceignore.ReadPatterns(strings.NewReader(string(text)), domain)
		}
		return patterns[folder]
	}
	defaults := append(sourceignore.VCSPatterns(nil), sourceignore.DefaultPatterns(nil)...)
	own := sourceignore.ReadPatterns(strings.NewReader(rules), nil)
	filtered := *s
	filtered.ignored = func(name string, isDir bool) bool {
		if isDir { // A later rule may include a file below an excluded folder.
			return false
		}
		steps := strings.Split(s.full(name), "/")
		all := slices.Clone(defaults)
		for i := range steps {
			all = append(all, patternsOf(steps[:i:i])...)
		}
		return sourceignore.NewMatcher(append(all, own...)).Match(steps, false)
	}
	return &filtered
}

func (m *commonMetadata) apply(objects []object, file string) {
	if m == nil {
		return
	}
	for i := range objects {
		o := &objects[i]
		o.Unstructured, o.patches = o.DeepCopy(), append(slices.Clip(o.patches), file)
		if len(m.Labels) > 0 {
			o.SetLabels(merged(o.GetLabels(), m.Labels))
		}
		if len(m.Annotations) > 0 {
			o.SetAnnotations(merged(o.GetAnnotations(), m.Annotations))
		}
	}
}
