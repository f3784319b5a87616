// Package appset expands Argo CD ApplicationSets whose generators need only a Git repository.
package appset

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// ErrUnsupported marks a generator that needs more than the repository.
var ErrUnsupported = errors.New("only list, git and matrix generators are expanded")

// Repository gives a Git generator its files. Names start at the top of the repository.
type Repository interface {
	// List returns the sorted names of all files, or of all folders that are not hidden.
	List(url, revision string, folders bool) ([]string, error)
	Read(name string) ([]byte, error)
}

type spec struct {
	GoTemplate        bool             `json:"goTemplate"`
	GoTemplateOptions []string         `json:"goTemplateOptions"`
	Generators        []map[string]any `json:"generators"`
	Template          map[string]any   `json:"template"`
	TemplatePatch     string           `json:"templatePatch"`
	SyncPolicy        struct {
		PreserveResourcesOnDeletion bool `json:"preserveResourcesOnDeletion"`
	} `json:"syncPolicy"`
}

type params = map[string]any

type expansion struct {
	spec
	repository Repository
}

// Expand returns the Applications of a set. If some generators fail, it returns those of the others with the error.
func Expand(set *unstructured.Unstructured, repository Repository) (applications []*unstructured.Unstructured, err error) {
	e := &expansion{repository: repository}
	if err := decode(set.Object["spec"], &e.spec); err != nil {
		return nil, err
	}
	for _, generator := range e.Generators {
		paramSets, generatorErr := e.generate(generator)
		generatorTemplate, _, _ := unstructured.NestedMap(generator, typeOf(generator), "template")
		for i := 0; generatorErr == nil && i < len(paramSets); i++ {
			var application *unstructured.Unstructured
			application, generatorErr = e.application(withDefaults(generatorTemplate, e.Template), paramSets[i])
			if generatorErr == nil {
				application.SetNamespace(set.GetNamespace())
				applications = append(applications, application)
			}
		}
		err = errors.Join(err, generatorErr)
	}
	return applications, err
}

func decode(value, into any) error {
	text, err := yaml.Marshal(value)
	if err != nil {
		return err
	}
	return yaml.Unmarshal(text, into)
}

func typeOf(generator map[string]any) string {
	for _, key := range slices.Sorted(maps.Keys(generator)) {
		if key != "selector" {
			return key
		}
	}
	return "empty"
}

// generate returns the parameters of a generator that its selector accepts.
func (e *expansion) generate(generator map[string]any) (all []params, err error) {
	switch kind := typeOf(generator); kind {
	case "list":
		all, err = e.list(generator[kind])
	case "git":
		all, err = e.git(generator[kind])
	case "matrix":
		all, err = e.matrix(generator[kind])
	default:
		err = fmt.Errorf("it has a %s generator, and %w", kind, ErrUnsupported)
	}
	var given metav1.LabelSelector
	if err = errors.Join(err, decode(generator["selector"], &given)); err != nil {
		return nil, err
	}
	selector, err := metav1.LabelSelectorAsSelector(&given)
	if err != nil {
		return nil, fmt.Errorf("invalid selector: %w", err)
	}
	return slices.DeleteFunc(all, func(p params) bool { return !selector.Matches(labels.Set(flatten(p))) }), nil
}

func (e *expansion) list(config any) ([]params, error) {
	var list struct {
		Elements     []params `json:"elements"`
		ElementsYAML string   `json:"elementsYaml"`
	}
	var more []params
	if err := decode(config, &list); err != nil {
		return nil, fmt.Errorf("list generator: %w", err)
	}
	if err := yaml.Unmarshal([]byte(list.ElementsYAML), &more); err != nil {
		return nil, fmt.Errorf("elementsYaml: %w", err)
	}
	return append(list.Elements, more...), nil
}

// matrix combines two generators. The second may use the parameters of the first, which also take precedence.
func (e *expansion) matrix(config any) (all []params, err error) {
	var matrix struct {
		Generators []map[string]any `json:"generators"`
	}
	if err := decode(config, &matrix); err != nil || len(matrix.Generators) != 2 {
		return nil, errors.New("a matrix generator must have exactly two generators")
	}
	firsts, err := e.generate(matrix.Generators[0])
	if err != nil {
		return nil, err
	}
	for _, first := range firsts {
		generator, err := e.interpolate(matrix.Generators[1], first)
		if err != nil {
			return nil, err
		}
		seconds, err := e.generate(generator)
		if err != nil {
			return nil, err
		}
		for _, second := range seconds {
			all = append(all, build.MergePatch(second, first))
		}
	}
	return all, nil
}

// interpolate fills parameters into a generator, except into Git values, which may use that generator's own parameters.
func (e *expansion) interpolate(generator map[string]any, p params) (map[string]any, error) {
	generator = runtime.DeepCopyJSON(generator)
	git, _ := generator["git"].(map[string]any)
	values := git["values"]
	delete(git, "values")
	result, err := e.renderFields(generator, p)
	git, _ = result["git"].(map[string]any)
	if git != nil {
		git["values"], git["inherited"] = values, p
	}
	return result, err
}

func (e *expansion) application(template map[string]any, p params) (*unstructured.Unstructured, error) {
	fields, err := e.renderFields(template, p)
	if err != nil {
		return nil, err
	}
	application := &unstructured.Unstructured{Object: fields}
	if len(application.GetFinalizers()) == 0 && !e.SyncPolicy.PreserveResourcesOnDeletion {
		application.SetFinalizers([]string{rendered.ArgoFinalizer})
	}
	var patch map[string]any
	text, err := e.render(e.TemplatePatch, p)
	if err == nil {
		err = yaml.Unmarshal([]byte(text), &patch)
	}
	if err != nil {
		return nil, fmt.Errorf("templatePatch: %w", err)
	}
	finalizers := application.GetFinalizers()
	application.Object = build.MergePatch(application.Object, patch)
	if patched := application.GetFinalizers(); patched != nil && !slices.Equal(patched, finalizers) { // Keep both.
		application.SetFinalizers(slices.Compact(slices.Sorted(slices.Values(slices.Concat(finalizers, patched)))))
	}
	application.SetAPIVersion("argoproj.io/v1alpha1")
	application.SetKind("Application")
	return application, nil
}

// withDefaults fills a generator's template from that of its ApplicationSet. Argo CD treats an empty value as a missing
// one, so prune: false does not override prune: true.
func withDefaults(overrides, defaults map[string]any) map[string]any {
	merged := build.Merged(overrides, nil)
	for key, fallback := range defaults {
		inner, isMap := overrides[key].(map[string]any)
		list, isList := overrides[key].([]any)
		switch {
		case isMap:
			innerDefaults, _ := fallback.(map[string]any)
			merged[key] = withDefaults(inner, innerDefaults)
		case overrides[key] == nil, overrides[key] == "", overrides[key] == false, isList && len(list) == 0:
			merged[key] = fallback
		}
	}
	return merged
}
