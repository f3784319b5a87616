package manifest

import (
	"context"
	"embed"
	"fmt"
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
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"
)

//go:embed kinds
var definitions embed.FS

// kind is one of ours, with all that its definition checks.
type kind struct {
	name, version string // version with its group
	schema        *schema.Structural
	values        validation.SchemaValidator
	rules         *cel.Validator
}

// kinds are read when the first file is.
var kinds = sync.OnceValues(func() ([]kind, error) {
	files, err := definitions.ReadDir("kinds")
	if err != nil {
		return nil, fmt.Errorf("reading the embedded CRDs: %w", err)
	}
	all := make([]kind, len(files))
	for i, f := range files {
		text, err := definitions.ReadFile("kinds/" + f.Name())
		if err == nil {
			all[i], err = define(text)
		}
		if err != nil {
			return nil, fmt.Errorf("reading the embedded CRD %s: %w", f.Name(), err)
		}
	}
	return all, nil
})

func define(text []byte) (k kind, err error) {
	var crd apiextensionsv1.CustomResourceDefinition
	if err := yaml.Unmarshal(text, &crd); err != nil {
		return k, err
	}
	version := &crd.Spec.Versions[0]
	k.name, k.version = crd.Spec.Names.Kind, crd.Spec.Group+"/"+version.Name
	var props apiextensions.JSONSchemaProps
	if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(version.Schema.OpenAPIV3Schema, &props, nil); err != nil {
		return k, err
	}
	if k.schema, err = schema.NewStructural(&props); err != nil {
		return k, err
	}
	k.rules = cel.NewValidator(k.schema, true, celconfig.PerCallLimit)
	k.values, _, err = validation.NewSchemaValidator(&props)
	return k, err
}

// Check an object as an API server does when it is made. Of kinds that are not ours nothing is known, and nothing said.
func Check(object *unstructured.Unstructured) (field.ErrorList, error) {
	all, err := kinds()
	if err != nil {
		return nil, err
	}
	for i := range all {
		if all[i].name == object.GetKind() && all[i].version == object.GetAPIVersion() {
			return all[i].check(object.DeepCopy().Object), nil
		}
	}
	return nil, nil
}

// names of the kinds, for people.
func names(all []kind) string {
	var some []string
	for i := range all {
		some = append(some, all[i].name)
	}
	return strings.Join(some, " or ")
}

// check an object as an API server does when it is made: unknown fields, defaults, values, rules.
func (k *kind) check(object map[string]any) (all field.ErrorList) {
	unknown := pruning.PruneWithOptions(object, k.schema, true, schema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})
	for _, path := range unknown {
		all = append(all, field.Forbidden(field.NewPath(path), "unknown field; valid fields: "+strings.Join(k.fieldsBeside(path), ", ")))
	}
	defaulting.Default(object, k.schema)
	wrong := validation.ValidateCustomResource(nil, object, k.values)
	wrong = append(wrong, listtype.ValidateListSetsAndMaps(nil, k.schema, object)...)
	if len(wrong) == 0 { // rules are for objects whose values have the right types
		wrong, _ = k.rules.Validate(context.Background(), nil, k.schema, object, nil, celconfig.RuntimeCELCostBudget)
	}
	return append(all, wrong...)
}

// fieldsBeside the one at a path are those that there are.
func (k *kind) fieldsBeside(path string) (all []string) {
	at := k.schema
	steps := steps(path)
	for _, s := range steps[:max(len(steps)-1, 0)] {
		next, known := at.Properties[s]
		switch {
		case known:
			at = &next
		case at.Items != nil:
			at = at.Items
		default:
			return nil
		}
	}
	for name := range at.Properties {
		all = append(all, name)
	}
	slices.Sort(all)
	return all
}

// steps of a path such as spec.components[0].mode.
func steps(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '.' || r == '[' || r == ']' })
}
