package adopt

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
)

// The files of an export, beside its snapshots.
const (
	manifestFile = "tenantcluster.yaml"
	bundleFile   = "credentials.json"
)

func snapshotFile(resource v1alpha1.DedicatedResource) string {
	if resource == "" {
		return "etcd.db"
	}
	return resource.ClusterName("etcd") + ".db"
}

func parseBundle(raw []byte) (bundle tenantbundle.Bundle, _ error) {
	if json.Unmarshal(raw, &bundle) != nil || bundle.Version != tenantbundle.Version {
		return bundle, fmt.Errorf("the credentials are not a bundle of version %d", tenantbundle.Version)
	}
	return bundle, nil
}

// storedResources returns "" for the main etcd, followed by each resource that is stored in a dedicated etcd.
func storedResources(bundle tenantbundle.Bundle) []v1alpha1.DedicatedResource {
	resources := []v1alpha1.DedicatedResource{""}
	for _, dedicated := range bundle.DedicatedEtcds {
		if dedicated.Routed || dedicated.Moved { // This dedicated etcd holds the resource's data.
			resources = append(resources, dedicated.Resource)
		}
	}
	return resources
}

// readExport reads and checks what metapilot export has written.
func (a *options) readExport(ctx context.Context, s *source) error {
	files, err := readFiles(a.exportDir, manifestFile, bundleFile)
	if err != nil {
		return err
	}
	if s.bundle, err = parseBundle(files[bundleFile]); err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(a.exportDir, bundleFile), err)
	}
	for _, resource := range storedResources(s.bundle) {
		if err := s.addSnapshot(ctx, filepath.Join(a.exportDir, snapshotFile(resource)), resource); err != nil {
			return err
		}
	}
	if err := s.setManifest(object{}, filepath.Join(a.exportDir, manifestFile), a.overrides); err != nil {
		return err
	}
	spec, err := s.spec()
	if err != nil {
		return err
	}
	if err := a.readExportedEncryption(s, spec); err != nil {
		return err
	}
	exported := &cluster{KubernetesVersion: s.bundle.KubernetesVersion}
	exported.Networking.ServiceSubnet = s.bundle.ServiceCIDRs
	if err := exported.checkVersion(spec); err != nil {
		return err
	}
	return exported.checkNetwork(spec)
}

// ownEncryptionConfig returns the Secret with the user's own EncryptionConfiguration; nil if the spec has none.
func ownEncryptionConfig(spec v1alpha1.TenantClusterSpec) *v1alpha1.FileKeyRef {
	paths := extraArgs(spec.APIServer.ExtraArgs).values(encryptionFlag)
	for _, file := range spec.APIServer.Files {
		if slices.Contains(paths, file.Path) {
			return file.Secret
		}
	}
	return nil
}

// readExportedEncryption loads the export's EncryptionConfiguration. It fails if the export has one but the spec does
// not refer to it, because the data cannot be read without its keys.
func (a *options) readExportedEncryption(s *source, spec v1alpha1.TenantClusterSpec) error {
	ref := ownEncryptionConfig(spec)
	if ref == nil {
		if _, err := os.Stat(filepath.Join(a.exportDir, encryptionKey)); err == nil {
			return fmt.Errorf("the data needs --%s and its file from a Secret; keep both in spec.apiServer", encryptionFlag)
		}
		return nil
	}
	files, err := readFiles(a.exportDir, encryptionKey)
	s.encryptionConfig, s.encryptionRef = files[encryptionKey], *ref
	return err
}
