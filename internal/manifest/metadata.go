package manifest

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta"
	"k8s.io/apimachinery/pkg/api/validate/content"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// These replace the validation library's messages, which quote regular expressions and are several for one value.
const (
	alphanumericEnds = ", and start and end with a letter or digit"
	dnsLabelRule     = "must have at most 63 lowercase letters, digits or '-'" + alphanumericEnds
	dnsSubdomainRule = "must have at most 253 lowercase letters, digits, '-' or '.'" + alphanumericEnds
	labelValueRule   = "must have at most 63 letters, digits, '-', '_' or '.'" + alphanumericEnds
	keyRule          = "a key " + labelValueRule + "; a DNS prefix such as example.org/ is optional"
	quoteRule        = "must be a string; quote the value"
)

// checkMetadata validates the name, namespace, labels and annotations of an object of any kind.
func checkMetadata(object *unstructured.Unstructured) field.ErrorList {
	path := field.NewPath("metadata")
	metadata, _ := object.Object["metadata"].(map[string]any)
	errs := slices.Concat(
		checkName(path.Child("name"), metadata["name"], object),
		checkString(path.Child("namespace"), metadata["namespace"], validation.IsDNS1123Label, dnsLabelRule),
		checkStringMap(path.Child("labels"), metadata["labels"], true),
		checkStringMap(path.Child("annotations"), metadata["annotations"], false),
	)
	if len(errs) > 0 {
		return errs
	}
	meta, _, unknown, err := objectmeta.GetObjectMetaWithOptions(object.Object,
		objectmeta.ObjectMetaOptions{ReturnUnknownFieldPaths: true})
	if err != nil {
		return field.ErrorList{field.Forbidden(path, err.Error())}
	}
	for _, name := range unknown {
		errs = append(errs, field.Forbidden(field.NewPath(name), "unknown field"))
	}
	if err := apivalidation.ValidateAnnotationsSize(meta.Annotations); err != nil {
		errs = append(errs, field.Forbidden(path.Child("annotations"), err.Error()))
	}
	return append(errs, apivalidation.ValidateFinalizers(meta.Finalizers, path.Child("finalizers"))...)
}

func checkName(path *field.Path, name any, object *unstructured.Unstructured) field.ErrorList {
	gvk := object.GroupVersionKind()
	switch {
	case name == nil && isGeneratedHook(object):
		return nil
	case name == nil || name == "":
		return field.ErrorList{field.Required(path, "")}
	case gvk.Group == "" && (gvk.Kind == "Namespace" || gvk.Kind == "Service"):
		return checkString(path, name, validation.IsDNS1123Label, dnsLabelRule)
	case allowsPathSegmentNames(gvk.Group):
		return checkString(path, name, content.IsPathSegmentName, "must not be '.' or '..', or contain '/' or '%'")
	}
	return checkString(path, name, validation.IsDNS1123Subdomain, dnsSubdomainRule)
}

// isGeneratedHook reports whether Argo CD or Helm create the object under a new name each time.
func isGeneratedHook(object *unstructured.Unstructured) bool {
	annotations := object.GetAnnotations()
	return object.GetGenerateName() != "" && (annotations["argocd.argoproj.io/hook"] != "" || annotations["helm.sh/hook"] != "")
}

// allowsPathSegmentNames reports whether a group is built in. Some of those allow more than DNS names, as RBAC does.
func allowsPathSegmentNames(group string) bool {
	return strings.HasSuffix(group, ".k8s.io") || strings.HasSuffix(group, ".openshift.io") || group == "policy"
}

// checkString accepts an absent or empty value.
func checkString(path *field.Path, value any, check func(string) []string, rule string) field.ErrorList {
	switch text, isString := value.(string); {
	case value != nil && !isString:
		return field.ErrorList{field.Invalid(path, value, quoteRule)}
	case text != "" && check != nil && len(check(text)) > 0:
		return field.ErrorList{field.Invalid(path, value, rule)}
	}
	return nil
}

// checkStringMap validates labels or annotations.
func checkStringMap(path *field.Path, value any, isLabels bool) (errs field.ErrorList) {
	entries, isMap := value.(map[string]any)
	if value != nil && !isMap {
		return field.ErrorList{field.Invalid(path, value, "must be a map of keys to strings")}
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		name, checkValue := key, validation.IsValidLabelValue
		if !isLabels {
			name, checkValue = strings.ToLower(key), nil
		}
		if len(validation.IsQualifiedName(name)) > 0 {
			errs = append(errs, field.Invalid(path.Key(key), key, keyRule))
			continue
		}
		errs = append(errs, checkString(path.Key(key), entries[key], checkValue, labelValueRule)...)
	}
	return errs
}
