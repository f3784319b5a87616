package tenantcluster

import (
	"context"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// adoptSecret repairs a Secret that the cache misses because it has lost its labels. A CA or signing key keeps its content.
func (r *Reconciler) adoptSecret(ctx context.Context, v *vault, wanted *corev1.Secret, request plan.Request) error {
	have := &corev1.Secret{}
	if err := r.Direct.Get(ctx, client.ObjectKeyFromObject(wanted), have); err != nil {
		return err
	}
	if _, ours := have.Annotations[requestAnnotation]; !ours && request.Name == plan.Admin {
		return fmt.Errorf("the Secret %s already exists and is not managed by Metapilot; rename the TenantCluster, or delete the Secret if nothing uses it",
			client.ObjectKeyFromObject(have))
	}
	if request.Kind == plan.Leaf {
		have.Data = wanted.Data
	}
	identify(have, wanted)
	if err := r.Client.Update(ctx, have, client.FieldOwner(Owner)); err != nil {
		return fmt.Errorf("adopting Secret %s: %w", client.ObjectKeyFromObject(have), err)
	}
	v.secrets[request.Name] = have
	delete(v.authorities, request.Name) // discard the CA that was just generated
	return nil
}

// identify adds the wanted labels, annotations and finalizers, and reports whether any were missing.
func identify(have, wanted *corev1.Secret) (changed bool) {
	for _, field := range []struct {
		have   *map[string]string
		wanted map[string]string
	}{
		{&have.Labels, wanted.Labels}, {&have.Annotations, wanted.Annotations},
	} {
		for key, value := range field.wanted {
			if (*field.have)[key] != value {
				changed = true
				if *field.have == nil {
					*field.have = map[string]string{}
				}
				(*field.have)[key] = value
			}
		}
	}
	for _, f := range wanted.Finalizers {
		changed = controllerutil.AddFinalizer(have, f) || changed
	}
	return changed
}

// repairMetadata repairs the metadata of CAs and signing keys. That of a certificate is repaired when it is reissued.
func (r *Reconciler) repairMetadata(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault) (changed bool, err error) {
	for _, request := range plan.Requests(tc) {
		s := v.secrets[request.Name]
		if s == nil || request.Kind == plan.Leaf || !s.DeletionTimestamp.IsZero() {
			continue
		}
		have := s.DeepCopy()
		if !identify(have, r.secret(tc, request)) {
			continue
		}
		// The cache can show a Secret without its finalizer that a rotation has replaced since.
		if err := status.IgnoreConflict(client.IgnoreNotFound(r.Client.Update(ctx, have, client.FieldOwner(Owner)))); err != nil {
			return changed, fmt.Errorf("restoring the metadata of Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
		changed = true
	}
	return changed, nil
}

// drop removes a Secret's finalizer and deletes it.
func (r *Reconciler) drop(ctx context.Context, s *corev1.Secret) error {
	s = s.DeepCopy()
	if controllerutil.RemoveFinalizer(s, keepFinalizer) {
		if err := r.Client.Update(ctx, s); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	return client.IgnoreNotFound(r.Client.Delete(ctx, s, client.Preconditions{UID: &s.UID})) // not its replacement
}

// recreateDeleted restores CAs and signing keys that are being deleted. Each reconcile takes one step, so a crash loses
// nothing: copy the Secret, let the original go, recreate it from the copy, delete the copy.
func (r *Reconciler) recreateDeleted(ctx context.Context, _ *v1alpha1.TenantCluster, v *vault) (changed bool, err error) {
	for name, s := range v.secrets {
		kept := v.secrets[name+keptSuffix]
		switch {
		case !controllerutil.ContainsFinalizer(s, keepFinalizer):
			continue
		case s.DeletionTimestamp.IsZero() && kept == nil:
			continue
		case s.DeletionTimestamp.IsZero(): // The Secret has been recreated.
			err = client.IgnoreNotFound(r.Client.Delete(ctx, kept))
		case kept == nil:
			err = client.IgnoreAlreadyExists(r.Client.Create(ctx, copyOf(s)))
		default:
			err = r.drop(ctx, s)
		}
		changed = true
		if err != nil {
			return changed, fmt.Errorf("recreating Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
	}
	return changed, nil
}

// deleteProtectedSecrets deletes all Secrets that have keepFinalizer.
func (r *Reconciler) deleteProtectedSecrets(ctx context.Context, v *vault) error {
	for _, s := range v.secrets {
		if controllerutil.ContainsFinalizer(s, keepFinalizer) {
			if err := r.drop(ctx, s); err != nil {
				return fmt.Errorf("removing the finalizer from Secret %s: %w", client.ObjectKeyFromObject(s), err)
			}
		}
	}
	return nil
}

func copyOf(s *corev1.Secret) *corev1.Secret {
	kept := &corev1.Secret{Type: s.Type, Data: maps.Clone(s.Data), Immutable: s.Immutable} // s is shared with the cache
	kept.Name, kept.Namespace, kept.Labels = s.Name+keptSuffix, s.Namespace, maps.Clone(s.Labels)
	kept.Annotations = plan.KeepAnnotations()
	return kept
}
