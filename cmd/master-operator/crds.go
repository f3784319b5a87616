package main

import (
	"errors"
	"fmt"
	"strings"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// requireCRDs returns an error if a CRD that the operators need is not installed. Without this check, the manager would
// wait half an hour for its caches to sync before it failed.
func requireCRDs(mapper apimeta.RESTMapper) error {
	var missing []string
	for _, kind := range []string{
		"TenantCluster", "UpgradePolicy", "EtcdCluster", "EtcdBackup", "EtcdRestore", "EtcdInspection", "EtcdMigration",
		"EtcdMirror", "NodeOperation", "NodeGroup",
	} {
		_, err := mapper.RESTMapping(v1alpha1.GroupVersion.WithKind(kind).GroupKind(), v1alpha1.GroupVersion.Version)
		if apimeta.IsNoMatchError(err) {
			missing = append(missing, kind)
		} else if err != nil {
			return fmt.Errorf("discovering the %s CRD: %w", kind, err)
		}
	}
	if len(missing) > 0 {
		return errors.New("missing CRDs: " + strings.Join(missing, ", ") +
			"; install or upgrade the metapilot-crds chart before the metapilot chart")
	}
	return nil
}
