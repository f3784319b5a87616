package secrets

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/credentials/userconfig"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// Issue generates and stores credentials. A failure blocks only the credentials that depend on it.
func (v *Vault) Issue(ctx context.Context, requests []plan.Request, endpoint *v1alpha1.Endpoint) (errs error) {
	for _, request := range requests {
		data, err := v.generate(request, endpoint)
		if err == nil {
			err = v.write(ctx, request, data)
		}
		if request.From == plan.SourceKeyring && apierrors.IsConflict(err) { // The cache has not seen the replacement yet.
			continue
		}
		errs = errors.Join(errs, err)
		if err != nil && request.Kind != plan.Leaf {
			return errs
		}
	}
	return errs
}

// generate returns the data of a credential's Secret: from the keyring or a copy if the request names one, else new.
func (v *Vault) generate(request plan.Request, endpoint *v1alpha1.Endpoint) (map[string][]byte, error) {
	if request.From == plan.SourceKeyring {
		signer := v.rotation(request.Name).Signer()
		public, private := pairKeys(request.Name)
		return map[string][]byte{public: signer.Public, private: signer.Private}, nil
	}
	if request.From != "" {
		return maps.Clone(v.copies[request.From][request.Name]), nil
	}
	switch request.Kind {
	case plan.Keyring:
		return keyring.New(randomID()).Data()
	case plan.SigningKey:
		pair, err := v.newSigningKey()
		return map[string][]byte{publicKey: pair.Cert, privateKey: pair.Key}, err
	case plan.Authority:
		a, err := pki.NewAuthority(request.CommonName, v.clock.Now(), request.Validity)
		if err != nil {
			return nil, err
		}
		v.authorities[request.Name] = a
		return map[string][]byte{certKey: a.Cert, keyKey: a.Key}, nil
	default:
		return v.sign(request, endpoint)
	}
}

// newSigningKey generates a service account key of the type in the spec, or else of the current one's.
func (v *Vault) newSigningKey() (pki.Pair, error) {
	wanted := v.tenant.Spec.Certificates.ServiceAccountKeyType
	if wanted == v1alpha1.KeyTypeRSA || wanted == "" && pki.IsRSA(v.Data(plan.ServiceAccount)[privateKey]) {
		return pki.NewRSASigningKey()
	}
	return pki.NewSigningKey()
}

// sign issues a certificate, and wraps the admin's in a kubeconfig.
func (v *Vault) sign(request plan.Request, endpoint *v1alpha1.Endpoint) (map[string][]byte, error) {
	authority, err := v.authority(request.Signer)
	if err != nil {
		return nil, err
	}
	pair, err := authority.Issue(pki.Request{
		CommonName: request.CommonName, Organizations: request.Organizations, Hosts: request.Hosts, Client: request.Client,
		Validity: request.Validity,
	}, v.clock.Now())
	rotation := v.rotation(request.Signer)
	trust := rotation.Trust(authority.Cert)
	pair.Cert = append(pair.Cert, slices.Concat(rotation.Chain(authority.Cert)...)...)
	if err != nil || request.Name != plan.Admin {
		return map[string][]byte{certKey: pair.Cert, keyKey: pair.Key, caKey: trust}, err
	}
	raw, err := userconfig.Admin{Server: serverURL(endpoint), CA: trust, Cert: pair.Cert, Key: pair.Key}.Encode()
	return map[string][]byte{kubeconfigKey: raw}, err
}

// clientValidity is that of the operator's own certificates, which are kept only in memory.
const clientValidity = 10 * time.Minute

// ClientCertificate issues a certificate for the operator, and returns it with the CAs of the servers that accept it.
func (v *Vault) ClientCertificate(signer, user string, groups ...string) (pair pki.Pair, trust []byte, err error) {
	authority, err := v.authority(signer)
	if err != nil {
		return pair, nil, err
	}
	request := pki.Request{CommonName: user, Organizations: groups, Client: true, Validity: clientValidity}
	pair, err = authority.Issue(request, v.clock.Now())
	return pair, v.rotation(signer).Trust(authority.Cert), err
}

func (v *Vault) write(ctx context.Context, request plan.Request, data map[string][]byte) error {
	s := v.secret(request)
	s.Data = data
	if have := v.secrets[request.Name]; have != nil && request.From == plan.SourceKeyring {
		// The Secret is immutable. The keyring has both generations, so nothing is lost if no Create follows.
		if err := Delete(ctx, v.client, have); err != nil {
			return fmt.Errorf("replacing Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
		delete(v.secrets, request.Name)
		delete(v.authorities, request.Name)
	}
	if have := v.secrets[request.Name]; have != nil {
		s.ResourceVersion = have.ResourceVersion
		if err := v.client.Update(ctx, s, client.FieldOwner(metacluster.Owner)); err != nil {
			return fmt.Errorf("updating Secret %s: %w", client.ObjectKeyFromObject(s), err)
		}
	} else if err := v.client.Create(ctx, s, client.FieldOwner(metacluster.Owner)); apierrors.IsAlreadyExists(err) {
		return v.adoptSecret(ctx, s, request)
	} else if err != nil {
		return fmt.Errorf("creating Secret %s: %w", client.ObjectKeyFromObject(s), err)
	}
	v.secrets[request.Name] = s
	return nil
}

func (v *Vault) secret(request plan.Request) *corev1.Secret {
	s := &corev1.Secret{ObjectMeta: tenant.Meta(v.tenant, request.Name, ""), Type: corev1.SecretTypeTLS}
	s.Labels[KindLabel] = string(request.Kind)
	s.Annotations[requestAnnotation] = request.Key()
	if request.Kind != plan.Leaf {
		s.Immutable, s.Finalizers = new(request.Kind != plan.Keyring), []string{keepFinalizer}
	}
	switch {
	case request.Kind == plan.SigningKey, request.Kind == plan.Keyring:
		s.Type = corev1.SecretTypeOpaque
	case request.Name == plan.Admin:
		s.Name, s.Namespace, s.Type = plan.KubeconfigSecret(v.tenant.Name), v.tenant.Namespace, "cluster.x-k8s.io/secret"
		s.Labels["cluster.x-k8s.io/cluster-name"] = v.tenant.Name
	}
	return s
}

// RotationState returns the state of the tenant's rotations, without its pods. Call FindCopies first.
func (v *Vault) RotationState(ctx context.Context) (plan.RotationState, error) {
	state := plan.RotationState{
		Keyring: v.Keyring(), Mounted: tenant.SortedKeys(v.Labeled(plan.MountedLabel)),
		Signers: tenantbundle.Secrets{plan.CA: v.Data(plan.CA), plan.ServiceAccount: v.Data(plan.ServiceAccount)},
	}
	for _, source := range []string{plan.SourceBundle, plan.SourceRestored} {
		if k, err := keyring.Parse(v.copies[source][v1alpha1.KeyringSecret]); err == nil {
			state.Copies = append(state.Copies, k)
		}
	}
	if state.Keyring == nil {
		return state, nil
	}
	var progress corev1.ConfigMap
	key := client.ObjectKey{Namespace: plan.Namespace(v.tenant), Name: keyring.ProgressConfigMap}
	if err := v.client.Get(ctx, key, &progress); client.IgnoreNotFound(err) != nil {
		return state, err
	}
	state.Progress = progress.Data
	err := v.observeKeyCopies(ctx, &state)
	return state, err
}

// observeKeyCopies finds out whether the bundle, and the backups that copy it, have the current keys.
func (v *Vault) observeKeyCopies(ctx context.Context, state *plan.RotationState) error {
	current, err := v.encodeBundle(v.tenant.Spec.Identity)
	if err != nil {
		return err
	}
	state.BundleCurrent = bytes.Equal(current, v.Data(v1alpha1.CredentialsBundleSecret)[v1alpha1.CredentialsBundleKey])
	firstEncryption := v.tenant.Spec.Encryption != nil && len(state.Keyring.Encryption.Keys) == 0
	if !firstEncryption && !slices.ContainsFunc(v1alpha1.Credentials(), func(name v1alpha1.Credential) bool {
		return state.Keyring.Rotation(name).Phase == v1alpha1.RotationPreparing
	}) {
		return nil
	}
	backups, err := metacluster.ActiveBackups(ctx, v.client, v.tenant)
	for _, b := range backups {
		switch {
		case b.Spec.Storage.EncryptionSecretRef == nil:
			state.BackupsWithoutKeys = append(state.BackupsWithoutKeys, b.Name)
		case b.Status.CredentialsDigest != v1alpha1.CredentialsDigest(current):
			state.BackupsBehind = append(state.BackupsBehind, b.Name)
		}
	}
	slices.Sort(state.BackupsBehind)
	slices.Sort(state.BackupsWithoutKeys)
	return err
}

// WriteKeyring stores the next rotation phases and new keys. They are used only once a later reconcile has read them.
func (v *Vault) WriteKeyring(ctx context.Context, steps plan.RotationSteps) (bool, error) {
	next := steps.Keyring
	if next == nil {
		return false, nil
	}
	for _, name := range steps.Generate {
		if err := v.addGeneration(next, name); err != nil {
			return false, fmt.Errorf("generating a new %s: %w", name, err)
		}
	}
	s := v.secrets[v1alpha1.KeyringSecret].DeepCopy()
	var err error
	s.Data, err = next.Data()
	if err != nil {
		return false, err
	}
	if err := v.client.Update(ctx, s, client.FieldOwner(metacluster.Owner)); err != nil {
		return true, status.IgnoreConflict(fmt.Errorf("updating Secret %s: %w", client.ObjectKeyFromObject(s), err))
	}
	for name, entered := range next.Rotations {
		if entered.Step() != v.Keyring().Rotation(name).Step() {
			ctrl.LoggerFrom(ctx).Info("Rotation entered a phase", "credential", name, "phase", entered.Phase)
		}
	}
	return true, nil
}

func (v *Vault) addGeneration(k *keyring.Keyring, name v1alpha1.Credential) error {
	if name == v1alpha1.CredentialEncryptionKey {
		key := keyring.Key{Name: "key-" + randomID(), Plugin: rotation.WantedPlugin(v.tenant)}
		if key.Plugin == "" {
			key.Secret = make([]byte, keyring.KeySize)
		}
		_, err := rand.Read(key.Secret)
		k.Encryption = k.Encryption.WithNextKey(key)
		return err
	}
	public, private := pairKeys(string(name))
	old := keyring.Pair{Public: v.Data(string(name))[public], Private: v.Data(string(name))[private]}
	next, crossSigned, err := v.successor(name)
	k.Rotations[name] = k.Rotations[name].WithPairs(old, keyring.Pair{Public: next.Cert, Private: next.Key}, crossSigned)
	return err
}

// successor generates a signing key, or a CA that the current one cross-signs.
func (v *Vault) successor(name v1alpha1.Credential) (next pki.Pair, crossSigned []byte, err error) {
	if name == v1alpha1.CredentialServiceAccount {
		next, err = v.newSigningKey()
		return next, nil, err
	}
	old, err := v.authority(string(name))
	if err != nil {
		return next, nil, err
	}
	// Some TLS libraries find an issuer by its subject alone, so each generation has its own.
	ca, err := pki.NewAuthority(string(name)+" "+randomID(), v.clock.Now(), plan.AuthorityValidity)
	if err != nil {
		return next, nil, err
	}
	crossSigned, err = old.CrossSign(ca, v.clock.Now())
	return ca.Pair, crossSigned, err
}

// pairKeys are the keys under which the Secret of a CA or signing key has its two parts.
func pairKeys(name string) (public, private string) {
	if name == plan.ServiceAccount {
		return publicKey, privateKey
	}
	return certKey, keyKey
}

func randomID() string { return strings.ToLower(rand.Text()[:16]) }
