package secrets

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/util/keyutil"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// adoptSecret repairs a Secret that the cache misses because it has lost its labels. A CA or signing key keeps its content.
func (v *Vault) adoptSecret(ctx context.Context, wanted *corev1.Secret, request plan.Request) error {
	have := &corev1.Secret{}
	if err := v.client.Direct.Get(ctx, client.ObjectKeyFromObject(wanted), have); err != nil {
		return err
	}
	if _, ours := have.Annotations[requestAnnotation]; !ours && request.Name == plan.Admin {
		return fmt.Errorf("the Secret %s already exists and is not managed by Metapilot; rename the TenantCluster, or delete the Secret if nothing uses it",
			client.ObjectKeyFromObject(have))
	}
	if request.Kind == plan.Leaf {
		have.Data = wanted.Data
	}
	addMetadata(have, wanted)
	if err := v.client.Update(ctx, have, client.FieldOwner(metacluster.Owner)); err != nil {
		return fmt.Errorf("adopting Secret %s: %w", client.ObjectKeyFromObject(have), err)
	}
	v.secrets[request.Name] = have
	delete(v.authorities, request.Name) // discard the CA that was just generated
	return nil
}

// addMetadata adds the wanted labels, annotations and finalizers, and reports whether any were missing.
func addMetadata(have, wanted *corev1.Secret) (changed bool) {
	before := have.ObjectMeta
	have.Labels = labels.Merge(have.Labels, wanted.Labels)
	have.Annotations = labels.Merge(have.Annotations, wanted.Annotations)
	for _, f := range wanted.Finalizers {
		changed = controllerutil.AddFinalizer(have, f) || changed
	}
	return changed || !maps.Equal(before.Labels, have.Labels) || !maps.Equal(before.Annotations, have.Annotations)
}

// RepairMetadata repairs the metadata of CAs and signing keys. That of a certificate is repaired when it is reissued.
func (v *Vault) RepairMetadata(ctx context.Context) (changed bool, err error) {
	for _, request := range plan.Requests(v.tenant) {
		s := v.secrets[request.Name]
		if s == nil || request.Kind == plan.Leaf || !s.DeletionTimestamp.IsZero() {
			continue
		}
		have := s.DeepCopy()
		if !addMetadata(have, v.secret(request)) {
			continue
		}
		// The cache can show a Secret without its finalizer that a rotation has replaced since.
		if err := status.IgnoreConflict(client.IgnoreNotFound(v.client.Update(ctx, have, client.FieldOwner(metacluster.Owner)))); err != nil {
			return changed, fmt.Errorf("restoring the metadata of Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
		changed = true
	}
	return changed, nil
}

// Delete removes a Secret's finalizer and deletes it.
func Delete(ctx context.Context, c client.Client, s *corev1.Secret) error {
	s = s.DeepCopy()
	if controllerutil.RemoveFinalizer(s, keepFinalizer) {
		if err := c.Update(ctx, s); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	return client.IgnoreNotFound(c.Delete(ctx, s, client.Preconditions{UID: &s.UID})) // not its replacement
}

// RecreateDeleted restores CAs and signing keys that are being deleted. Each reconcile takes one step, so a crash loses
// nothing: copy the Secret, let the original go, recreate it from the copy, delete the copy.
func (v *Vault) RecreateDeleted(ctx context.Context) (changed bool, err error) {
	for name, s := range v.secrets {
		kept := v.secrets[name+keptSuffix]
		switch {
		case !controllerutil.ContainsFinalizer(s, keepFinalizer), s.DeletionTimestamp.IsZero() && kept == nil:
			continue
		case s.DeletionTimestamp.IsZero(): // The Secret has been recreated.
			err = client.IgnoreNotFound(v.client.Delete(ctx, kept))
		case kept == nil:
			err = client.IgnoreAlreadyExists(v.client.Create(ctx, copyOf(s)))
		default:
			err = Delete(ctx, v.client, s)
		}
		changed = true
		if err != nil {
			return changed, fmt.Errorf("recreating Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
	}
	return changed, nil
}

func copyOf(s *corev1.Secret) *corev1.Secret {
	kept := &corev1.Secret{Type: s.Type, Data: maps.Clone(s.Data), Immutable: s.Immutable} // s is shared with the cache
	kept.Name, kept.Namespace, kept.Labels = s.Name+keptSuffix, s.Namespace, maps.Clone(s.Labels)
	kept.Annotations = plan.KeepAnnotations()
	return kept
}

// Unprotect removes keepFinalizer from a namespace's Secrets, so that it can be deleted without the operator.
func Unprotect(ctx context.Context, c metacluster.Client, namespace string) error {
	var secrets corev1.SecretList
	if err := c.Direct.List(ctx, &secrets, client.InNamespace(namespace)); err != nil {
		return err
	}
	for i := range secrets.Items {
		if s := &secrets.Items[i]; controllerutil.RemoveFinalizer(s, keepFinalizer) {
			if err := c.Update(ctx, s); client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("removing the finalizer from Secret %s: %w", client.ObjectKeyFromObject(s), err)
			}
		}
	}
	return nil
}

// OwnKubeconfig reads the admin kubeconfig Secret; nil if there is none that the operator has written.
func OwnKubeconfig(ctx context.Context, apiReader client.Reader, tc *v1alpha1.TenantCluster) (*corev1.Secret, error) {
	s := &corev1.Secret{}
	err := apiReader.Get(ctx, AdminSecret(tc), s)
	if _, issued := s.Annotations[requestAnnotation]; !issued && s.Labels[v1alpha1.TenantLabel] != tc.Name {
		return nil, client.IgnoreNotFound(err)
	}
	return s, nil
}

// KubeconfigCA returns the digest of the CA that has signed a kubeconfig; "" if it cannot be read.
func KubeconfigCA(s *corev1.Secret) string {
	_, ca, err := leafOf(s)
	if err != nil || len(ca) == 0 {
		return ""
	}
	if bundle := pki.Split(ca); len(bundle) > 1 { // During a rotation the signing CA is the first.
		ca = bundle[0]
	}
	return keyring.Digest(ca)
}

// bundledNames lists the Secrets in a credentials bundle, the single Secret with copies of a tenant's CAs and keys.
func bundledNames(withKeyring bool) []string {
	if withKeyring {
		return append(plan.AuthorityNames(), v1alpha1.KeyringSecret)
	}
	return plan.AuthorityNames()
}

// readBundle validates the bundle in a Secret. An invalid one gives a copy with a Fault and no digests.
func readBundle(tc *v1alpha1.TenantCluster, source string, s *corev1.Secret) (plan.CredentialCopy, tenantbundle.Secrets) {
	invalid := func(format string, args ...any) (plan.CredentialCopy, tenantbundle.Secrets) {
		return plan.CredentialCopy{Source: source, Fault: fmt.Sprintf(format, args...)}, nil
	}
	var b tenantbundle.Bundle
	if err := json.Unmarshal(s.Data[v1alpha1.CredentialsBundleKey], &b); err != nil {
		return invalid("key %q is not a credentials bundle: %v", v1alpha1.CredentialsBundleKey, err)
	}
	if b.Version != tenantbundle.Version {
		return invalid("the bundle has version %d, and this master-operator reads only version %d", b.Version, tenantbundle.Version)
	}
	result := plan.CredentialCopy{Source: source, Digests: map[string]string{}, DedicatedEtcds: b.DedicatedEtcds}
	if b.Fleet == tc.Namespace && b.Tenant == tc.Name {
		result.Namespace = b.Namespace
	}
	for _, name := range bundledNames(b.Secrets[v1alpha1.KeyringSecret] != nil) {
		c := checkCopy(name, b.Secrets[name])
		if c.Fault != "" {
			return invalid("%s in the bundle is invalid: %s", name, c.Fault)
		}
		result.Digests[name] = c.Digest
	}
	if result.Namespace == "" && s.Annotations[v1alpha1.OwnCredentialsAnnotation] != "" {
		for _, name := range plan.AuthorityNames() {
			delete(result.Digests, name)
		}
	}
	return result, b.Secrets
}

// checkCopy validates a copy of a CA or key. Its digest covers only the public part of a key pair.
func checkCopy(name string, data map[string][]byte) plan.Credential {
	c := validateProtected(name, data)
	if c.Fault == "" && name == plan.ServiceAccount && !IsKeyPair(data[publicKey], data[privateKey]) {
		c.Fault = "the private key does not match the public key"
	}
	return c
}

// IsKeyPair reports whether the private key belongs to one of the public keys.
func IsKeyPair(publicPEM, privatePEM []byte) bool {
	private, privateErr := keyutil.ParsePrivateKeyPEM(privatePEM)
	publics, publicErr := keyutil.ParsePublicKeysPEM(publicPEM)
	signer, canSign := private.(crypto.Signer)
	if privateErr != nil || publicErr != nil || !canSign {
		return false
	}
	own, canCompare := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	return canCompare && slices.ContainsFunc(publics, func(public any) bool { return own.Equal(public) })
}

// Restored reads what an EtcdRestore has handed over; nil if there is nothing.
func Restored(
	ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster,
) (*plan.CredentialCopy, tenantbundle.Secrets, error) {
	s := &corev1.Secret{}
	key := client.ObjectKey{Namespace: tc.Namespace, Name: v1alpha1.RestoredCredentialsSecret(tc.Name)}
	if err := reader.Get(ctx, key, s); err != nil {
		return nil, nil, client.IgnoreNotFound(err)
	}
	restored, data := readBundle(tc, plan.SourceRestored, s)
	return &restored, data, nil
}

// FindCopies finds the places from which missing CAs and keys can be restored.
func (v *Vault) FindCopies(ctx context.Context) (all []plan.CredentialCopy, err error) {
	own := v.secrets[v1alpha1.CredentialsBundleSecret]
	withKeyring := plan.UsesKeyring(v.tenant) || own != nil && bundlesKeyring(own)
	names := bundledNames(withKeyring)
	if err := v.readUncachedAuthorities(ctx, names); err != nil {
		return nil, err
	}
	add := func(c plan.CredentialCopy, data tenantbundle.Secrets) {
		all = append(all, c)
		v.copies[c.Source] = data
	}
	var reader client.Reader = v.client
	missing := slices.ContainsFunc(names, func(name string) bool { return v.secrets[name] == nil })
	if missing {
		reader = v.client.Direct
		add(v.keptCopies())
	}
	if own != nil && (missing || withKeyring) { // A keyring that was overwritten can lack keys that the bundle has.
		add(readBundle(v.tenant, plan.SourceBundle, own))
	}
	restored, data, err := Restored(ctx, reader, v.tenant)
	if restored != nil {
		add(*restored, data)
	}
	return all, err
}

func bundlesKeyring(s *corev1.Secret) bool {
	var b struct {
		Secrets map[string]struct{} `json:"secrets"`
	}
	err := json.Unmarshal(s.Data[v1alpha1.CredentialsBundleKey], &b)
	_, found := b.Secrets[v1alpha1.KeyringSecret]
	return err == nil && found
}

// readUncachedAuthorities makes sure that no CA counts as lost because it lacks its labels or the cache is behind.
func (v *Vault) readUncachedAuthorities(ctx context.Context, names []string) error {
	for _, name := range names {
		if v.secrets[name] != nil || !plan.HasHadData(v.tenant) {
			continue
		}
		s := &corev1.Secret{}
		if err := v.client.Direct.Get(ctx, client.ObjectKey{Namespace: plan.Namespace(v.tenant), Name: name}, s); err == nil {
			v.secrets[name] = s
		} else if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

// keptCopies are the copies that RecreateDeleted has made of deleted Secrets.
func (v *Vault) keptCopies() (plan.CredentialCopy, tenantbundle.Secrets) {
	kept := plan.CredentialCopy{Source: plan.SourceKept, Namespace: plan.Namespace(v.tenant), Digests: map[string]string{}}
	data := tenantbundle.Secrets{}
	for _, name := range bundledNames(true) {
		if s := v.secrets[name+keptSuffix]; s != nil {
			if c := checkCopy(name, s.Data); c.Fault == "" {
				kept.Digests[name], data[name] = c.Digest, s.Data
			}
		}
	}
	return kept, data
}

// WriteBundle keeps the tenant's own bundle current.
func (v *Vault) WriteBundle(ctx context.Context, identity *v1alpha1.TenantIdentity) error {
	raw, err := v.encodeBundle(identity)
	if err != nil {
		return err
	}
	_, err = v.client.ApplyAll(ctx, []metav1.Object{&corev1.Secret{
		ObjectMeta: tenant.Meta(v.tenant, v1alpha1.CredentialsBundleSecret, ""),
		Type:       corev1.SecretTypeOpaque, Data: map[string][]byte{v1alpha1.CredentialsBundleKey: raw},
	}})
	return err
}

func (v *Vault) encodeBundle(identity *v1alpha1.TenantIdentity) ([]byte, error) {
	tc := v.tenant
	b := tenantbundle.Bundle{
		Version: tenantbundle.Version, Fleet: tc.Namespace, Tenant: tc.Name, Namespace: plan.Namespace(tc), Secrets: tenantbundle.Secrets{},
		KubernetesVersion: cmp.Or(tc.Status.Version, tc.Spec.Version), ServiceCIDRs: v1alpha1.JoinCIDRs(tc.Spec.Network.ServiceCIDRs),
	}
	for _, name := range bundledNames(v.secrets[v1alpha1.KeyringSecret] != nil) {
		b.Secrets[name] = v.Data(name)
	}
	if identity != nil {
		b.DedicatedEtcds = identity.DedicatedEtcds
	}
	return json.Marshal(b)
}

// DiscardRestored deletes what an EtcdRestore has handed over.
func DiscardRestored(ctx context.Context, c client.Client, tc *v1alpha1.TenantCluster) error {
	s := &corev1.Secret{Namespace: tc.Namespace, Name: v1alpha1.RestoredCredentialsSecret(tc.Name)}
	return client.IgnoreNotFound(c.Delete(ctx, s))
}
