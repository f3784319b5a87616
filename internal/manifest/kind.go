package manifest

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

//go:embed kinds
var definitions embed.FS

// kind has the validators of one of Metapilot's CRDs.
type kind struct {
	goType    reflect.Type
	hasStatus bool // Whether status is a subresource, which applying a manifest does not write.
	schema    *schema.Structural
	values    validation.SchemaValidator
	rules     *cel.Validator
}

var kindName = regexp.MustCompile(`(?m)^    kind: (\w+)\r?$`)

// kinds maps names to loaders. A CRD is compiled on first use, because its CEL rules are expensive to compile.
var kinds = sync.OnceValues(func() (map[string]func() (*kind, error), error) {
	files, err := fs.Glob(definitions, "kinds/*.yaml")
	if err != nil {
		return nil, err
	}
	loaders := map[string]func() (*kind, error){}
	for _, file := range files {
		text, err := definitions.ReadFile(file)
		if err != nil {
			return nil, err
		}
		name := kindName.FindSubmatch(text)
		if name == nil {
			return nil, fmt.Errorf("the embedded CRD %s has no kind", file)
		}
		loaders[string(name[1])] = sync.OnceValues(func() (*kind, error) { return compile(text) })
	}
	return loaders, nil
})

// kindOf returns nil if no CRD of Metapilot defines the object's apiVersion and kind.
func kindOf(object *unstructured.Unstructured) (*kind, error) {
	loaders, err := kinds()
	load := loaders[object.GetKind()]
	if load == nil || object.GetAPIVersion() != v1alpha1.GroupVersion.String() {
		return nil, err
	}
	k, err := load()
	if err != nil {
		return nil, fmt.Errorf("reading the embedded CRD of %s: %w", object.GetKind(), err)
	}
	return k, nil
}

func compile(text []byte) (*kind, error) {
	var crd apiextensionsv1.CustomResourceDefinition
	if err := yaml.Unmarshal(text, &crd); err != nil {
		return nil, err
	}
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return nil, err
	}
	version := &crd.Spec.Versions[0]
	k := &kind{
		goType:    scheme.KnownTypes(v1alpha1.GroupVersion)[crd.Spec.Names.Kind],
		hasStatus: version.Subresources != nil && version.Subresources.Status != nil,
	}
	var props apiextensions.JSONSchemaProps
	err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(version.Schema.OpenAPIV3Schema, &props, nil)
	if err != nil {
		return nil, err
	}
	if k.schema, err = schema.NewStructural(&props); err != nil {
		return nil, err
	}
	k.rules = cel.NewValidator(k.schema, true, celconfig.PerCallLimit)
	if k.hasStatus { // Rules may refer to the status, but a manifest cannot set it.
		k.schema = k.schema.DeepCopy()
		delete(k.schema.Properties, "status")
	}
	k.values, _, err = validation.NewSchemaValidator(&props)
	return k, err
}

// normalize changes an object to what the API server would store, and returns the paths of unknown fields.
func (k *kind) normalize(object map[string]any) (unknown []string) {
	if k.hasStatus {
		delete(object, "status")
	}
	unknown = pruning.PruneWithOptions(object, k.schema, true, schema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})
	defaulting.PruneNonNullableNullsWithoutDefaults(object, k.schema)
	defaulting.Default(object, k.schema)
	return unknown
}

// validate normalizes an object and checks it. old is nil for a new object, and otherwise normalized.
func (k *kind) validate(object map[string]any, old any) (errs field.ErrorList) {
	for _, path := range k.normalize(object) {
		if valid := k.siblingsOf(path); len(valid) > 0 { // Otherwise the parent is not an object, which is the mistake.
			errs = append(errs, field.Forbidden(field.NewPath(path), "unknown field; valid fields: "+strings.Join(valid, ", ")))
		}
	}
	invalid := validation.ValidateCustomResource(nil, object, k.values)
	invalid = append(invalid, listtype.ValidateListSetsAndMaps(nil, k.schema, object)...)
	if len(invalid) == 0 { // CEL rules assume that values have the right types.
		invalid, _ = k.rules.Validate(context.Background(), nil, k.schema, object, old, celconfig.RuntimeCELCostBudget)
	}
	formats := checkFormats(field.NewPath("spec"), object["spec"], jsonFields(k.goType)["spec"])
	return slices.Concat(errs, formats, withoutConsequences(invalid, formats))
}

// withoutConsequences removes the errors that only follow from one of causes or from another error.
func withoutConsequences(errs, causes field.ErrorList) field.ErrorList {
	explained, mistyped := map[string]bool{}, map[string]bool{}
	for _, cause := range causes {
		explained[cause.Field] = true
	}
	for _, e := range errs {
		mistyped[e.Field] = mistyped[e.Field] || e.Type == field.ErrorTypeTypeInvalid
	}
	hasOther := len(causes) > 0 || slices.ContainsFunc(errs, func(e *field.Error) bool { return !isSummary(e) })
	return slices.DeleteFunc(errs, func(e *field.Error) bool {
		return explained[e.Field] || hasOther && isSummary(e) ||
			mistyped[e.Field] && e.Type != field.ErrorTypeTypeInvalid ||
			len(causes) > 0 && strings.Contains(e.Detail, "evaluating rule")
	})
}

// isSummary reports whether an error is the schema validator's note that no alternative of an anyOf matched.
func isSummary(e *field.Error) bool {
	return (e.Field == "" || e.Field == rootField) && strings.Contains(e.Detail, "must validate") ||
		strings.HasPrefix(e.Detail, "Checked value must be of type")
}

// siblingsOf returns the fields that the schema allows next to the one at path.
func (k *kind) siblingsOf(path string) []string {
	at := k.schema
	steps := SplitPath(path)
	for _, step := range steps[:max(len(steps)-1, 0)] {
		next, known := at.Properties[step]
		switch {
		case known:
			at = &next
		case at.Items != nil:
			at = at.Items
		}
	}
	return slices.Sorted(maps.Keys(at.Properties))
}
