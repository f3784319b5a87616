package adopt

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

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

// storedResources are the resources that have an etcd of their own, after "" for the main etcd.
func storedResources(bundle tenantbundle.Bundle) []v1alpha1.DedicatedResource {
	resources := []v1alpha1.DedicatedResource{""}
	for _, dedicated := range bundle.DedicatedEtcds {
		if dedicated.Routed || dedicated.Moved {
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
	base, err := readTenantManifest(filepath.Join(a.exportDir, manifestFile))
	if err != nil {
		return err
	}
	if err := s.setManifest(base, a.overrides); err != nil {
		return err
	}
	spec, err := s.spec()
	if err != nil {
		return err
	}
	exported := &cluster{KubernetesVersion: s.bundle.KubernetesVersion}
	exported.Networking.ServiceSubnet = s.bundle.ServiceCIDRs
	if err := exported.checkVersion(spec); err != nil {
		return err
	}
	return exported.checkNetwork(spec)
}
