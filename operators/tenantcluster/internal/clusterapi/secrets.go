package clusterapi

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// The type of Cluster API's Secrets, and the data key of a kubeconfig.
const secretType, kubeconfigKey = "cluster.x-k8s.io/secret", "value"

// withheldKey is a placeholder for the CA's private key, which stays in the tenant's namespace. The kubeadm bootstrap
// provider requires a non-empty key, but does not use it for a worker.
const withheldKey = "# Metapilot does not publish the key of a tenant's CA.\n"

// PublishSecrets maintains the Secrets that Cluster API looks up by the Cluster's name. The CA Secret has the
// trust bundle, whose hashes a worker needs to join. serving and admin are the tenant's own Secrets, and may be nil.
func PublishSecrets(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster, serving, admin *corev1.Secret) error {
	owner := Owner(tc)
	if owner == nil {
		return nil
	}
	var errs error
	if serving != nil {
		errs = writeSecret(ctx, c, tc, owner.Name, owner.Name+"-ca",
			map[string][]byte{corev1.TLSCertKey: serving.Data[corev1.ServiceAccountRootCAKey], corev1.TLSPrivateKeyKey: []byte(withheldKey)})
	}
	if admin != nil && owner.Name != tc.Name { // With equal names, the tenant's kubeconfig Secret already fits.
		errs = errors.Join(errs, writeSecret(ctx, c, tc, owner.Name, plan.KubeconfigSecret(owner.Name),
			map[string][]byte{kubeconfigKey: admin.Data[kubeconfigKey]}))
	}
	return errs
}

// writeSecret writes a Secret that is garbage-collected with the tenant. It never overwrites another owner's Secret.
func writeSecret(
	ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster, cluster, name string, data map[string][]byte,
) error {
	secret, key := &corev1.Secret{}, client.ObjectKey{Namespace: tc.Namespace, Name: name}
	err := c.Get(ctx, key, secret)
	if apierrors.IsNotFound(err) { // The cache has only Secrets with a tenant's labels.
		err = c.Direct.Get(ctx, key, secret)
	}
	ownedByTenant := func(o metav1.OwnerReference) bool { return o.Kind == "TenantCluster" && o.Name == tc.Name }
	switch {
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("reading Secret %s: %w", key, err)
	case err == nil && !slices.ContainsFunc(secret.OwnerReferences, ownedByTenant):
		return fmt.Errorf("the Secret %s, which Cluster %s needs, exists and is not this tenant's; "+
			"rename the Cluster, or delete the Secret if no cluster uses it",
			key, cluster)
	}
	before := secret.DeepCopy()
	secret.Namespace, secret.Name, secret.Type, secret.Data = key.Namespace, name, secretType, data
	secret.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "TenantCluster", Name: tc.Name, UID: tc.UID,
	}}
	secret.Labels = labels.Merge(secret.Labels, plan.Labels(tc))
	secret.Labels[NameLabel] = cluster
	secret.Annotations = labels.Merge(secret.Annotations, plan.KeepAnnotations())
	switch {
	case err != nil:
		err = c.Create(ctx, secret, client.FieldOwner(metacluster.Owner))
	case !equality.Semantic.DeepEqual(before, secret):
		err = c.Update(ctx, secret, client.FieldOwner(metacluster.Owner))
	}
	if status.IgnoreConflict(err) != nil {
		return fmt.Errorf("writing Secret %s: %w", key, err)
	}
	return nil
}
