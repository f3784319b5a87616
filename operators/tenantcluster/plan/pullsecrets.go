package plan

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// PullSecretLabel marks the copies of image pull secrets in a tenant's namespace.
const PullSecretLabel = "metapilot.io/pull-secret"

// PullSecret is an image pull secret that is copied into the tenant's namespace.
type PullSecret struct {
	Source types.NamespacedName
	Name   string // of the copy
}

// PullSecrets lists the image pull secrets of a tenant: its own, then the operator's.
func PullSecrets(t *v1alpha1.TenantCluster, c Config) (all []PullSecret) {
	for _, ref := range t.Spec.ImagePullSecrets {
		all = append(all, PullSecret{types.NamespacedName{Namespace: t.Namespace, Name: ref.Name}, "pull-tenant-" + ref.Name})
	}
	for _, source := range c.PullSecrets {
		all = append(all, PullSecret{source, "pull-operator-" + source.Namespace + "." + source.Name})
	}
	return all
}

func pullSecretRefs(t *v1alpha1.TenantCluster, c Config) (refs []corev1.LocalObjectReference) {
	for _, s := range PullSecrets(t, c) {
		refs = append(refs, corev1.LocalObjectReference{Name: s.Name})
	}
	return refs
}

// pullSecretCopies renders the copies. Only registry credentials are copied; the copy of a missing source is kept.
func pullSecretCopies(o Observed, c Config) (copies []metav1.Object, wrong tenant.Fault) {
	for _, s := range PullSecrets(o.Tenant, c) {
		switch source := o.PullSecrets[s.Name]; {
		case source == nil:
			wrong = tenant.Stall(v1alpha1.PullSecretInvalidReason, fmt.Sprintf(
				"image pull secret %s does not exist; create it, or remove the reference to it", s.Source))
		case source.Type != corev1.SecretTypeDockerConfigJson && source.Type != corev1.SecretTypeDockercfg:
			wrong = tenant.Stall(v1alpha1.PullSecretInvalidReason, fmt.Sprintf(
				"image pull secret %s has type %s; recreate it with kubectl create secret docker-registry", s.Source, source.Type))
		default:
			secret := pullSecretCopy(o.Tenant, s.Name)
			secret.Type, secret.Data = source.Type, source.Data
			copies = append(copies, secret)
		}
	}
	return copies, wrong
}

func pullSecretCopy(t *v1alpha1.TenantCluster, name string) *corev1.Secret {
	secret := &corev1.Secret{TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(t, name, "")}
	secret.Labels[PullSecretLabel] = "true"
	return secret
}

// unwantedPullSecrets are the copies that neither the configuration nor any pod refers to.
func unwantedPullSecrets(o Observed, c Config) (all []metav1.Object) {
	for _, name := range o.UnusedPullSecrets {
		if !slices.ContainsFunc(PullSecrets(o.Tenant, c), func(s PullSecret) bool { return s.Name == name }) {
			all = append(all, pullSecretCopy(o.Tenant, name))
		}
	}
	return all
}
