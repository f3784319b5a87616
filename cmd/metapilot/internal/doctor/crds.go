package doctor

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// checkCRDs compares the installed schemas with this build's Go types. It does not rely on the Helm release version,
// because CRDs outlive their release and can be applied without Helm.
func (c *cluster) checkCRDs(ctx context.Context) (Result, error) {
	kinds := c.kinds()
	var problems []string
	missing := 0
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		resource, _ := apimeta.UnsafeGuessKindToResource(v1alpha1.GroupVersion.WithKind(kind))
		name := resource.GroupResource().String()
		var crd apiextensionsv1.CustomResourceDefinition
		switch err := c.client.Get(ctx, client.ObjectKey{Name: name}, &crd); {
		case apierrors.IsNotFound(err):
			missing++
			problems = append(problems, name+" is missing")
		case err != nil:
			return Result{}, err
		default:
			if problem := crdProblem(&crd, kinds[kind]); problem != "" {
				problems = append(problems, name+" "+problem)
			}
		}
	}
	if len(problems) == 0 {
		return pass("all %d CRDs are established and current", len(kinds)), nil
	}
	if deployments, err := c.deployments(); missing == len(kinds) && len(deployments) == 0 {
		return warn("not installed yet", "install the metapilot-crds chart (docs/getting-started/install.md)"), err
	}
	return fail(summarize(problems, "; "), "install or upgrade the metapilot-crds chart to the version of this CLI"), nil
}

// kinds returns the Go type of each of Metapilot's kinds.
func (c *cluster) kinds() map[string]reflect.Type {
	kinds := maps.Clone(c.client.Scheme().KnownTypes(v1alpha1.GroupVersion))
	maps.DeleteFunc(kinds, func(_ string, t reflect.Type) bool {
		return !reflect.PointerTo(t).Implements(reflect.TypeFor[metav1.Object]())
	})
	return kinds
}

func crdProblem(crd *apiextensionsv1.CustomResourceDefinition, t reflect.Type) string {
	established := slices.ContainsFunc(crd.Status.Conditions, func(c apiextensionsv1.CustomResourceDefinitionCondition) bool {
		return c.Type == apiextensionsv1.Established && c.Status == apiextensionsv1.ConditionTrue
	})
	if !established {
		return "is not established"
	}
	if crd.DeletionTimestamp != nil {
		return "is being deleted"
	}
	for _, version := range crd.Spec.Versions {
		if version.Name != v1alpha1.GroupVersion.Version || !version.Served || version.Schema == nil {
			continue
		}
		if fields := prunedFields(t, version.Schema.OpenAPIV3Schema, ""); len(fields) > 0 {
			return "is outdated: it lacks " + summarize(fields, ", ")
		}
		return ""
	}
	return "does not serve " + v1alpha1.GroupVersion.Version
}

// prunedFields returns the paths of the type's JSON fields that the schema lacks, and the API server would drop.
func prunedFields(t reflect.Type, schema *apiextensionsv1.JSONSchemaProps, path string) []string {
	if isOpaque(t, schema) {
		return nil
	}
	switch kind := t.Kind(); {
	case kind == reflect.Pointer:
		return prunedFields(t.Elem(), schema, path)
	case kind == reflect.Slice && schema.Items != nil:
		return prunedFields(t.Elem(), schema.Items.Schema, path+"[]")
	case kind == reflect.Map && schema.AdditionalProperties != nil:
		return prunedFields(t.Elem(), schema.AdditionalProperties.Schema, path+".*")
	case kind == reflect.Struct:
		return prunedStructFields(t, schema, path)
	}
	return nil
}

// isOpaque reports whether there are no fields to compare, as for a Quantity or for metadata.
func isOpaque(t reflect.Type, schema *apiextensionsv1.JSONSchemaProps) bool {
	return schema == nil || schema.XPreserveUnknownFields != nil || t == reflect.TypeFor[metav1.ObjectMeta]() ||
		reflect.PointerTo(t).Implements(reflect.TypeFor[json.Marshaler]())
}

func prunedStructFields(t reflect.Type, schema *apiextensionsv1.JSONSchemaProps, path string) []string {
	var pruned []string
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		property, known := schema.Properties[name]
		switch {
		case name == "" && field.Anonymous:
			pruned = append(pruned, prunedFields(field.Type, schema, path)...)
		case known:
			pruned = append(pruned, prunedFields(field.Type, &property, path+"."+name)...)
		case name != "" && name != "-":
			pruned = append(pruned, path+"."+name)
		}
	}
	return pruned
}
