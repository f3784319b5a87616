package tenantworkers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/operators/internal/tenantfiles"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

// readSource returns the manifests of an add-on. Any error leaves the add-on as it is in the tenant.
func (r *Reconciler) readSource(ctx context.Context, namespace string, ref v1alpha1.Addon) plan.Source {
	source := tenantplan.FileObject{Secret: ref.Secret != "", Name: cmp.Or(ref.Secret, ref.ConfigMap)}
	files, err := tenantfiles.Read(ctx, prober.Shared(r.Direct), namespace, source, r.RequireSecretLabel)
	if files.Unusable != "" {
		return plan.Source{Error: fmt.Sprintf("%s %s", source, files.Unusable)}
	}
	var objects []plan.Object
	if err == nil {
		objects, err = decodeFiles(files.Data, source.Secret)
	}
	if err != nil {
		return plan.Source{Error: fmt.Sprintf("reading %s: %v", source, err)}
	}
	return plan.Source{Objects: objects}
}

// decodeFiles returns the objects of all files in the order of their names. Errors about secret files quote no content.
func decodeFiles(files map[string][]byte, secret bool) (all []plan.Object, err error) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		objects, err := manifest.Decode(name, files[name])
		if located, ok := errors.AsType[*manifest.Error](err); ok && secret {
			return nil, &manifest.Error{File: name, Line: located.Line, Message: "not a valid Kubernetes manifest"}
		}
		if err != nil {
			return nil, err
		}
		for _, object := range objects {
			if err := checkMetadata(object); err != nil {
				return nil, err
			}
			all = append(all, object.Object)
		}
	}
	if len(all) == 0 {
		return nil, errors.New("it has no objects; to delete the add-on's objects, remove it from spec.workers.addons")
	}
	return all, nil
}

// checkMetadata rejects metadata of the wrong type, which unstructured.Unstructured would silently drop.
func checkMetadata(object manifest.Object) error {
	invalid := func(message string) error {
		return &manifest.Error{File: object.File, Line: object.Line, Message: message}
	}
	if object.GetName() == "" {
		return invalid("metadata.name is required, and must be a string")
	}
	metadata, _ := object.Object["metadata"].(map[string]any)
	if namespace := metadata["namespace"]; namespace != nil && namespace != object.GetNamespace() {
		return invalid("metadata.namespace must be a string")
	}
	for field, parsed := range map[string]map[string]string{"labels": object.GetLabels(), "annotations": object.GetAnnotations()} {
		if metadata[field] != nil && parsed == nil {
			return invalid("the values of metadata." + field + " must be strings; quote numbers and booleans")
		}
	}
	return nil
}
