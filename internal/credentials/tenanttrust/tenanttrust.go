// Package tenanttrust verifies the references in a TenantCluster, whose author is not trusted. Call it before following
// a reference with more permissions than the author has. For the admin kubeconfig, see userconfig.ReadAdmin.
package tenanttrust

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ErrForeignNamespace means that status.namespace names a namespace that is not the tenant's.
var ErrForeignNamespace = errors.New("lacks the tenant's labels")

// CheckNamespace verifies that status.namespace belongs to the tenant. evidence is that Namespace or an object in it,
// whose labels the tenant's author cannot write.
func CheckNamespace(tc *v1alpha1.TenantCluster, evidence metav1.Object) error {
	if l := evidence.GetLabels(); l[v1alpha1.TenantLabel] != tc.Name || l[v1alpha1.FleetLabel] != tc.Namespace {
		return fmt.Errorf("namespace %s %w", tc.Status.Namespace, ErrForeignNamespace)
	}
	return nil
}

// Pods lists the pods in status.namespace, for a caller that may not read Namespaces. It fails if there are pods but
// none has the tenant's labels.
func Pods(ctx context.Context, c client.Reader, tc *v1alpha1.TenantCluster, options ...client.ListOption) (corev1.PodList, error) {
	var pods corev1.PodList
	if tc.Status.Namespace == "" {
		return pods, nil
	}
	err := c.List(ctx, &pods, append(options, client.InNamespace(tc.Status.Namespace))...)
	for i := range pods.Items {
		if err = CheckNamespace(tc, &pods.Items[i]); err == nil {
			return pods, nil
		}
	}
	return corev1.PodList{}, err
}

// NamespaceFollowsUID reports whether status.namespace is derived from this TenantCluster's name and UID. That proves
// ownership, because an author cannot choose the UID.
func NamespaceFollowsUID(tc *v1alpha1.TenantCluster) bool {
	return tc.Status.Namespace == fmt.Sprintf("tc-%s-%.8s", tc.Name, tc.UID)
}

// CheckSecret returns why a Secret that a spec names must not be revealed to the spec's author.
func CheckSecret(s *corev1.Secret, requireLabel bool) error {
	switch {
	case s.Labels[v1alpha1.TenantLabel] != "" || s.Labels[v1alpha1.EtcdClusterLabel] != "" || s.Type == corev1.SecretTypeServiceAccountToken:
		return errors.New("it holds credentials that Metapilot or Kubernetes manages; use a Secret of your own")
	case requireLabel && s.Labels[v1alpha1.TenantReadableLabel] != "true":
		return fmt.Errorf("it lacks the label %s=true; add that if the authors of the namespace's tenants may read it", v1alpha1.TenantReadableLabel)
	}
	return nil
}
