package tenanttrust

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Namespace returns status.namespace after verifying that it belongs to the tenant, or "" if the tenant has none. It
// reads the Namespace only if [NamespaceFollowsUID] is false.
func Namespace(ctx context.Context, c client.Reader, tc *v1alpha1.TenantCluster) (string, error) {
	name := tc.Status.Namespace
	if name == "" || NamespaceFollowsUID(tc) {
		return name, nil
	}
	var namespace corev1.Namespace
	if err := c.Get(ctx, client.ObjectKey{Name: name}, &namespace); apierrors.IsNotFound(err) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("verifying namespace %s: %w", name, err)
	}
	if err := CheckNamespace(tc, &namespace); err != nil {
		return "", err
	}
	return name, nil
}
