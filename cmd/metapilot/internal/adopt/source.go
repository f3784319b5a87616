package adopt

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/render"
)

// object is a JSON object. Manifests stay untyped, so that only the fields that were given are sent.
type object = map[string]any

// source is all that the new tenant is made of.
type source struct {
	key        client.ObjectKey
	scratchDir string
	progress   func(string)

	manifest *unstructured.Unstructured
	bundle   tenantbundle.Bundle
	// snapshots has that of the main etcd first.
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

// addSnapshot verifies a file of etcdctl snapshot save as a restore does, and keeps a copy that nobody else can change.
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
func readTenantManifest(file string) (object, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	objects, err := manifest.Decode(file, text)
	if err != nil {
		return nil, err
	}
	if len(objects) != 1 || objects[0].GetKind() != "TenantCluster" {
		return nil, fmt.Errorf("%s must hold one object of kind TenantCluster", file)
	}
	return objects[0].Object, nil
}

// setManifest merges the user's file, if there is one, over what the source gives.
func (s *source) setManifest(base object, overridesFile string) error {
	if overridesFile != "" {
		overrides, err := readTenantManifest(overridesFile)
		if err != nil {
			return err
		}
		merge(base, overrides)
	}
	given := &unstructured.Unstructured{Object: base}
	s.manifest = &unstructured.Unstructured{Object: object{"spec": base["spec"]}}
	s.manifest.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	s.manifest.SetNamespace(s.key.Namespace)
	s.manifest.SetName(s.key.Name)
	s.manifest.SetLabels(given.GetLabels())
	s.manifest.SetAnnotations(given.GetAnnotations())
	return unstructured.SetNestedField(s.manifest.Object, string(v1alpha1.InitialDataRestore), "spec", "initialData")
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
