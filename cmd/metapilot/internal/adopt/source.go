package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/manifest"
)

// object is a JSON object. Manifests stay untyped, so that only the fields that were given are sent.
type object = map[string]any

// source holds everything that the new tenant is created from.
type source struct {
	key        client.ObjectKey
	scratchDir string
	progress   func(string)

	manifest *unstructured.Unstructured
	bundle   tenantbundle.Bundle
	// snapshots has one entry for each etcd, starting with the main etcd.
	snapshots []snapshot
	// encryptionConfig is the user's own file for the API servers, if any. The tenant reads it from encryptionRef.
	encryptionConfig []byte
	encryptionRef    v1alpha1.FileKeyRef
}

// snapshot is a verified, private copy of an etcd's data.
type snapshot struct {
	restore.Result
	path string
	// resource is empty for the main etcd.
	resource v1alpha1.DedicatedResource
}

func (s *source) warn(format string, args ...any) {
	s.progress("Warning: " + render.Sanitize(fmt.Sprintf(format, args...)))
}

// addSnapshot verifies a file written by etcdctl snapshot save, as a restore would, and keeps a private copy of it.
func (s *source) addSnapshot(ctx context.Context, file string, resource v1alpha1.DedicatedResource) error {
	absolute, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	if info, err := os.Stat(file); err != nil {
		return fmt.Errorf("reading the snapshot: %w", err)
	} else if !info.Mode().IsRegular() {
		return fmt.Errorf("the snapshot %s is not a file", file)
	}
	dir, err := os.MkdirTemp(s.scratchDir, "")
	if err == nil {
		err = os.Symlink(absolute, filepath.Join(dir, agentapi.StockSnapshotName))
	}
	if err != nil {
		return err
	}
	backup, err := restore.Open(restore.Storage{Dir: dir})
	if err != nil {
		return err
	}
	verified := snapshot{path: filepath.Join(dir, "verified.db"), resource: resource}
	if verified.Result, err = backup.Export(ctx, restore.Request{}, verified.path); err != nil {
		return fmt.Errorf("verifying %s: %w", file, err)
	}
	s.snapshots = append(s.snapshots, verified)
	return nil
}

// readTenantManifest reads a file with one TenantCluster, which may be incomplete.
func readTenantManifest(file string) (*manifest.Object, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	objects, err := manifest.Decode(file, text)
	if err != nil {
		return nil, err
	}
	if len(objects) != 1 || objects[0].GroupVersionKind() != tenantKind {
		return nil, fmt.Errorf("%s must hold one object with apiVersion %s and kind TenantCluster", file, v1alpha1.GroupVersion)
	}
	return &objects[0], nil
}

// checkOverrides reports the mistakes in -f that do not depend on the source: syntax, unknown fields and wrong types.
func checkOverrides(file string) error {
	if info, err := os.Stat(file); file == "" || err == nil && !info.Mode().IsRegular() { // A pipe can be read only once.
		return nil
	}
	layer, err := readTenantManifest(file)
	if err != nil {
		return err
	}
	problems, err := manifest.Validate(layer.Unstructured, nil)
	for _, p := range problems {
		if strings.HasPrefix(p.Message, "unknown field") || strings.HasPrefix(p.Message, "expected ") {
			err = errors.Join(err, &manifest.Error{File: file, Line: layer.LineOf(p.Field), Message: p.String()})
		}
	}
	return err
}

var tenantKind = v1alpha1.GroupVersion.WithKind("TenantCluster")

// setManifest merges the files over base in order, validates the result and stores it. Empty file names are skipped.
func (s *source) setManifest(base object, files ...string) error {
	var layers []*manifest.Object
	for _, file := range files {
		if file == "" {
			continue
		}
		layer, err := readTenantManifest(file)
		if err != nil {
			return err
		}
		merge(base, layer.Object)
		layers = append(layers, layer)
	}
	given := &unstructured.Unstructured{Object: base}
	s.manifest = &unstructured.Unstructured{Object: object{"spec": base["spec"]}}
	for _, o := range []*unstructured.Unstructured{given, s.manifest} {
		o.SetGroupVersionKind(tenantKind)
		o.SetNamespace(s.key.Namespace)
		o.SetName(s.key.Name)
	}
	s.manifest.SetLabels(given.GetLabels())
	s.manifest.SetAnnotations(given.GetAnnotations())
	err := unstructured.SetNestedField(s.manifest.Object, string(v1alpha1.InitialDataRestore), "spec", "initialData")
	return cmp.Or(validateLayers(given, layers), err)
}

// validateLayers reports each field that the API server would reject, at its line in the last file that sets it. Values
// from the source cluster are checked later, with more specific advice.
func validateLayers(merged *unstructured.Unstructured, layers []*manifest.Object) error {
	problems, err := manifest.Validate(merged, nil)
	for _, p := range problems {
		for _, layer := range slices.Backward(layers) {
			if layer.Sets(p.Field) {
				err = errors.Join(err, &manifest.Error{File: layer.File, Line: layer.LineOf(p.Field), Message: p.String()})
				break
			}
		}
	}
	return err
}

// merge applies a JSON merge patch: objects are merged, null removes a field, and anything else replaces it.
func merge(base, patch object) {
	for name, value := range patch {
		into, intoObject := base[name].(object)
		from, fromObject := value.(object)
		switch {
		case value == nil:
			delete(base, name)
		case intoObject && fromObject:
			merge(into, from)
		default:
			base[name] = value
		}
	}
}

// spec returns the manifest's spec with its defaults.
func (s *source) spec() (v1alpha1.TenantClusterSpec, error) {
	var tc v1alpha1.TenantCluster
	defaulted := s.manifest.DeepCopy()
	err := manifest.Default(defaulted)
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(defaulted.Object, &tc)
	}
	if err != nil {
		return tc.Spec, fmt.Errorf("the TenantCluster is invalid: %w", err)
	}
	return tc.Spec, nil
}
