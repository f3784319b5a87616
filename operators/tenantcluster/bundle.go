package tenantcluster

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/keyutil"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const bundleVersion = tenantbundle.Version

type (
	bundle      = tenantbundle.Bundle
	secretsData = tenantbundle.Secrets
)

// bundledNames are the Secrets that a bundle has copies of.
func bundledNames(withKeyring bool) []string {
	if withKeyring {
		return append(plan.AuthorityNames(), v1alpha1.KeyringSecret)
	}
	return plan.AuthorityNames()
}

// readBundle validates the bundle in a Secret. An invalid one gives a copy with a Fault and no digests.
func readBundle(tc *v1alpha1.TenantCluster, source string, s *corev1.Secret) (plan.CredentialCopy, secretsData) {
	invalid := func(format string, args ...any) (plan.CredentialCopy, secretsData) {
		return plan.CredentialCopy{Source: source, Fault: fmt.Sprintf(format, args...)}, nil
	}
	var b bundle
	if err := json.Unmarshal(s.Data[v1alpha1.CredentialsBundleKey], &b); err != nil {
		return invalid("key %q is not a credentials bundle: %v", v1alpha1.CredentialsBundleKey, err)
	}
	if b.Version != bundleVersion {
		return invalid("the bundle has version %d, and this master-operator reads only version %d", b.Version, bundleVersion)
	}
	result := plan.CredentialCopy{Source: source, Digests: map[string]string{}, DedicatedEtcds: b.DedicatedEtcds}
	if b.Fleet == tc.Namespace && b.Tenant == tc.Name {
		result.Namespace = b.Namespace
	}
	for _, name := range bundledNames(b.Secrets[v1alpha1.KeyringSecret] != nil) {
		digest, err := checkCopy(name, b.Secrets[name])
		if err != nil {
			return invalid("%s in the bundle is invalid: %v", name, err)
		}
		result.Digests[name] = digest
	}
	if result.Namespace == "" && s.Annotations[v1alpha1.OwnCredentialsAnnotation] != "" {
		for _, name := range plan.AuthorityNames() {
			delete(result.Digests, name)
		}
	}
	return result, b.Secrets
}

// checkCopy returns the digest of a CA or signing key. It covers the public part, so the private key must match that.
func checkCopy(name string, data map[string][]byte) (string, error) {
	validate := validateCA
	switch name {
	case plan.ServiceAccount:
		validate = validateSigningKey
	case v1alpha1.KeyringSecret:
		validate = validateKeyring
	}
	c := validate(&corev1.Secret{Data: data})
	if c.Fault != "" {
		return "", errors.New(c.Fault)
	}
	if name == plan.ServiceAccount && !isKeyPair(data[publicKey], data[privateKey]) {
		return "", errors.New("the private key does not match the public key")
	}
	return c.Digest, nil
}

func isKeyPair(publicPEM, privatePEM []byte) bool {
	private, privateErr := keyutil.ParsePrivateKeyPEM(privatePEM)
	publics, publicErr := keyutil.ParsePublicKeysPEM(publicPEM)
	signer, canSign := private.(crypto.Signer)
	if privateErr != nil || publicErr != nil || !canSign {
		return false
	}
	own, canCompare := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	return canCompare && slices.ContainsFunc(publics, func(public any) bool { return own.Equal(public) })
}

// restoredCredentials reads what an EtcdRestore has handed over; nil if there is nothing.
func restoredCredentials(
	ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster,
) (*plan.CredentialCopy, secretsData, error) {
	s := &corev1.Secret{}
	key := client.ObjectKey{Namespace: tc.Namespace, Name: v1alpha1.RestoredCredentialsSecret(tc.Name)}
	if err := reader.Get(ctx, key, s); err != nil {
		return nil, nil, client.IgnoreNotFound(err)
	}
	restored, data := readBundle(tc, plan.SourceRestored, s)
	return &restored, data, nil
}

// observeCopies finds the places from which missing CAs and keys can be restored.
func (r *Reconciler) observeCopies(ctx context.Context, obs *plan.Observed, v *vault) error {
	tc, own := obs.Tenant, v.secrets[v1alpha1.CredentialsBundleSecret]
	withKeyring := plan.UsesKeyring(tc) || own != nil && bundlesKeyring(own)
	names := bundledNames(withKeyring)
	if err := r.readUncachedAuthorities(ctx, tc, v, names); err != nil {
		return err
	}
	add := func(c plan.CredentialCopy, data secretsData) {
		obs.Copies, v.copies[c.Source] = append(obs.Copies, c), data
	}
	var reader client.Reader = r.Client
	missing := slices.ContainsFunc(names, func(name string) bool { return v.secrets[name] == nil })
	if missing {
		reader = r.Direct
		add(keptCopies(tc, v))
	}
	if own != nil && (missing || withKeyring) { // A keyring that was overwritten can lack keys that the bundle has.
		add(readBundle(tc, plan.SourceBundle, own))
	}
	restored, data, err := restoredCredentials(ctx, reader, tc)
	if restored != nil {
		add(*restored, data)
	}
	return err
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
func (r *Reconciler) readUncachedAuthorities(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, names []string) error {
	for _, name := range names {
		if v.secrets[name] != nil || !plan.HasHadData(tc) {
			continue
		}
		s := &corev1.Secret{}
		if err := r.Direct.Get(ctx, client.ObjectKey{Namespace: plan.Namespace(tc), Name: name}, s); err == nil {
			v.secrets[name] = s
		} else if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

// keptCopies are the copies that rescue has made of deleted Secrets.
func keptCopies(tc *v1alpha1.TenantCluster, v *vault) (plan.CredentialCopy, secretsData) {
	kept := plan.CredentialCopy{Source: plan.SourceKept, Namespace: plan.Namespace(tc), Digests: map[string]string{}}
	data := secretsData{}
	for _, name := range bundledNames(true) {
		if s := v.secrets[name+keptSuffix]; s != nil {
			if digest, err := checkCopy(name, s.Data); err == nil {
				kept.Digests[name], data[name] = digest, s.Data
			}
		}
	}
	return kept, data
}

// storeBundle keeps the tenant's own bundle current, and deletes a restored one that has been installed.
func (r *Reconciler) storeBundle(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan) error {
	if p.DiscardRestored {
		if err := r.discardRestored(ctx, tc); err != nil {
			return err
		}
	}
	if !p.WriteBundle {
		return nil
	}
	raw, err := v.encodeBundle(tc, p.Status.Identity)
	if err != nil {
		return err
	}
	_, err = r.apply(ctx, []metav1.Object{&corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: p.Namespace, Name: v1alpha1.CredentialsBundleSecret, Labels: plan.Labels(tc), Annotations: plan.KeepAnnotations(),
		},
		Type: corev1.SecretTypeOpaque, Data: map[string][]byte{v1alpha1.CredentialsBundleKey: raw},
	}})
	return err
}

func (v *vault) encodeBundle(tc *v1alpha1.TenantCluster, identity *v1alpha1.TenantIdentity) ([]byte, error) {
	b := bundle{
		Version: bundleVersion, Fleet: tc.Namespace, Tenant: tc.Name, Namespace: plan.Namespace(tc), Secrets: secretsData{},
		KubernetesVersion: cmp.Or(tc.Status.Version, tc.Spec.Version), ServiceCIDRs: v1alpha1.JoinCIDRs(tc.Spec.Network.ServiceCIDRs),
	}
	for _, name := range bundledNames(v.secrets[v1alpha1.KeyringSecret] != nil) {
		b.Secrets[name] = v.data(name)
	}
	if identity != nil {
		b.DedicatedEtcds = identity.DedicatedEtcds
	}
	return json.Marshal(b)
}

func (r *Reconciler) discardRestored(ctx context.Context, tc *v1alpha1.TenantCluster) error {
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: tc.Namespace, Name: v1alpha1.RestoredCredentialsSecret(tc.Name)}}
	return client.IgnoreNotFound(r.Client.Delete(ctx, s))
}
