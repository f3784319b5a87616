package adopt

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// checkCanStart returns an error for a spec that the CRD accepts but that could not start, such as one that refers to a
// missing Secret. Otherwise the tenant would stall when the source has already been stopped.
func (in *installer) checkCanStart(ctx context.Context, tc *v1alpha1.TenantCluster) error {
	if _, err := tenantplan.Replacements(tc, tc); err != nil {
		return fmt.Errorf("the tenant would not start: %w; nothing was created", err)
	}
	for _, file := range tenantplan.FileObjects(tc) {
		var holder client.Object = &corev1.ConfigMap{}
		if file.Secret {
			holder = &corev1.Secret{}
		}
		if file.Secret && in.encryptionConfig != nil && file.Name == in.encryptionRef.Name {
			continue // The adoption creates it.
		}
		if err := in.client.Get(ctx, client.ObjectKey{Namespace: in.key.Namespace, Name: file.Name}, holder); err != nil {
			return fmt.Errorf("the tenant would not start: its spec names %s: %w; nothing was created", file, err)
		}
	}
	return nil
}
