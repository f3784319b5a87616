package gitops

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/fluxcd/pkg/envsubst"
	"github.com/fluxcd/pkg/sourceignore"
	"github.com/fluxcd/pkg/sourceignore/gitignore"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/yaml"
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

type postBuild struct {
	Substitute     map[string]string `json:"substitute"`
	Strategy       string            `json:"substituteStrategy"`
	SubstituteFrom []struct {
		Kind     string `json:"kind"`
		Name     string `json:"name"`
		Optional bool   `json:"optional"`
	} `json:"substituteFrom"`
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
	folder := s.fromRoot(spec.Path)
	if !s.isDir(folder) {
		return built, "", o.errorAt("spec.path", "Kustomization %s: %s is not a directory in this repository", o.GetName(), spec.Path)
	}
	if spec.IgnoreMissingComponents {
		spec.Components = slices.DeleteFunc(spec.Components, func(name string) bool { return !s.exists(s.join(folder, name)) })
	}
	built = r.buildFolder(s, folder, spec.overlay(o.file))
	if spec.PostBuild != nil {
		if err := spec.PostBuild.substitute(c, o, built.objects); err != nil {
			return result{}, "", err
		}
	}
	spec.CommonMetadata.apply(built.objects, o.file)
	return built, cmp.Or(spec.KubeConfig.SecretRef.Name, spec.KubeConfig.ConfigMapRef.Name), nil
}

// buildFolder builds a folder as Flux does: without a kustomization, it consists of all YAML files and kustomizations
// below it. Those are built separately, so that one mistake does not hide the rest.
func (r *repository) buildFolder(s *source, folder string, change *overlay) (built result) {
	r.use(folder)
	if s.kustomizationFile(folder) != "" {
		objects, err := r.kustomize(s, folder, change)
		built.add(folder, objects, err)
		return built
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
		objects, err := r.kustomize(s, name, nil)
		built.add(name, objects, err)
	case isYAML(name) && (!isHidden(name) || r.file(name).isManifest):
		r.use(name)
		if _, err := s.readText(name); err != nil {
			built.add(name, nil, err)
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

// errNotAppliedYet marks a missing ConfigMap or Secret that another Kustomization may still apply.
var errNotAppliedYet = errors.New("add it to this repository, or set the variables in postBuild.substitute")

// variables also returns the files that define them.
func (p *postBuild) variables(c *cluster, owner *object) (vars map[string]string, files []string, err error) {
	for i, from := range p.SubstituteFrom {
		field := fmt.Sprintf("spec.postBuild.substituteFrom[%d]", i)
		config, found := c.config(from.Kind, owner.GetNamespace(), from.Name)
		if !found && from.Optional && c.settled {
			continue
		}
		if !found {
			return nil, nil, owner.errorAt(field, "Kustomization %s: %s %s not found; %w", owner.GetName(), from.Kind, from.Name, errNotAppliedYet)
		}
		data, err := dataOf(&config)
		if err != nil {
			return nil, nil, owner.errorAt(field, "Kustomization %s: %w", owner.GetName(), err)
		}
		vars, files = merged(vars, data), append(files, config.file)
	}
	return merged(vars, p.Substitute), append(files, owner.file), nil
}

// substitute replaces variables in objects. As in Flux, one that has neither a value nor a default is an error.
func (p *postBuild) substitute(c *cluster, owner *object, objects []object) error {
	const optOut = "kustomize.toolkit.fluxcd.io/substitute"
	vars, files, err := p.variables(c, owner)
	if err != nil || len(vars) == 0 && p.Strategy != "Always" {
		return err
	}
	for i := range objects {
		o := &objects[i]
		if o.GetLabels()[optOut] == "disabled" || o.GetAnnotations()[optOut] == "disabled" {
			continue
		}
		substituted, failed := substituteIn(o.Unstructured, vars)
		if failed != nil {
			err = errors.Join(err, o.errorAt("", "%s %s: postBuild of Kustomization %s: %w", o.GetKind(), o.GetName(), owner.GetName(), failed))
			continue
		}
		o.Unstructured, o.patches = substituted, slices.Concat(o.patches, files)
	}
	return err
}

func substituteIn(o *unstructured.Unstructured, vars map[string]string) (*unstructured.Unstructured, error) {
	raw, err := yaml.Marshal(o.Object)
	if err != nil {
		return nil, err
	}
	text, err := envsubst.Eval(string(raw), func(name string) (string, bool) {
		value, defined := vars[name]
		return strings.ReplaceAll(value, "\n", ""), defined
	})
	if err != nil {
		return nil, err
	}
	if raw, err = yaml.YAMLToJSON([]byte(text)); err != nil {
		return nil, err
	}
	substituted := &unstructured.Unstructured{}
	return substituted, substituted.UnmarshalJSON(raw)
}

// dataOf returns the keys of a ConfigMap or a Secret.
func dataOf(o *object) (map[string]string, error) {
	if o.Object["sops"] != nil {
		return nil, fmt.Errorf("%s %s is encrypted, so its values cannot be rendered", o.GetKind(), o.GetName())
	}
	var fields struct{ Data, StringData map[string]string }
	if err := convert(o.Object, &fields); err != nil {
		return nil, fmt.Errorf("%s %s has data that is not a string; quote it", o.GetKind(), o.GetName())
	}
	if o.GetKind() != "Secret" {
		return fields.Data, nil
	}
	for key, encoded := range fields.Data {
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, fmt.Errorf("key %s of Secret %s is not valid base64", key, o.GetName())
		}
		fields.Data[key] = string(value)
	}
	return merged(fields.Data, fields.StringData), nil
}
