package tenantcluster

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

func (r *Reconciler) observeRotation(ctx context.Context, obs *plan.Observed, v *vault) error {
	state := &obs.Rotation
	for _, source := range []string{plan.SourceBundle, plan.SourceRestored} {
		if k, err := keyring.Parse(v.copies[source][v1alpha1.KeyringSecret]); err == nil {
			state.Copies = append(state.Copies, k)
		}
	}
	state.Signers = secretsData{plan.CA: v.data(plan.CA), plan.ServiceAccount: v.data(plan.ServiceAccount)}
	for name, s := range v.secrets {
		if s.Labels[plan.MountedLabel] != "" {
			state.Mounted = append(state.Mounted, name)
		}
	}
	slices.Sort(state.Mounted)
	if err := r.observeRotationPods(ctx, obs); err != nil {
		return err
	}
	if state.Keyring = v.keyring(); state.Keyring == nil {
		return nil
	}
	var progress corev1.ConfigMap
	if err := r.get(ctx, obs, keyring.ProgressConfigMap, &progress); err != nil {
		return err
	}
	state.Progress = progress.Data
	return r.observeKeyCopies(ctx, obs, v)
}

func (r *Reconciler) observeRotationPods(ctx context.Context, obs *plan.Observed) error {
	var pods corev1.PodList
	if err := r.Client.List(ctx, &pods, client.InNamespace(plan.Namespace(obs.Tenant)), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for i := range pods.Items {
		p := &pods.Items[i]
		component := p.Labels[v1alpha1.ComponentLabel]
		observed := podOf(p, component)
		if observed.Finished {
			continue
		}
		pod := plan.RotationPod{Name: p.Name, Component: component, Annotations: p.Annotations, Ready: observed.Ready}
		for _, volume := range p.Spec.Volumes {
			if volume.Secret != nil {
				pod.Secrets = append(pod.Secrets, volume.Secret.SecretName)
			}
		}
		obs.Rotation.Pods = append(obs.Rotation.Pods, pod)
	}
	return nil
}

// observeKeyCopies finds out whether the bundle, and the backups that copy it, have the current keys.
func (r *Reconciler) observeKeyCopies(ctx context.Context, obs *plan.Observed, v *vault) error {
	tc, state := obs.Tenant, &obs.Rotation
	current, err := v.encodeBundle(tc, tc.Spec.Identity)
	if err != nil {
		return err
	}
	state.BundleCurrent = bytes.Equal(current, v.data(v1alpha1.CredentialsBundleSecret)[v1alpha1.CredentialsBundleKey])
	firstEncryption := tc.Spec.Encryption != nil && len(state.Keyring.Encryption.Keys) == 0
	if !firstEncryption && !slices.ContainsFunc(v1alpha1.Credentials(), func(name v1alpha1.Credential) bool {
		return state.Keyring.Rotation(name).Phase == v1alpha1.RotationPreparing
	}) {
		return nil
	}
	var list v1alpha1.EtcdBackupList
	if err := r.Client.List(ctx, &list, client.InNamespace(tc.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing EtcdBackups: %w", err)
	}
	for _, b := range plan.ActiveBackups(tc, list.Items) {
		switch {
		case b.Spec.Storage.EncryptionSecretRef == nil:
			state.BackupsWithoutKeys = append(state.BackupsWithoutKeys, b.Name)
		case b.Status.CredentialsDigest != v1alpha1.CredentialsDigest(current):
			state.BackupsBehind = append(state.BackupsBehind, b.Name)
		}
	}
	slices.Sort(state.BackupsBehind)
	slices.Sort(state.BackupsWithoutKeys)
	return nil
}

// writeKeyring stores the next phases. Nothing uses them, or a generated key, before they have been observed.
func (r *Reconciler) writeKeyring(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan) (bool, error) {
	next := p.Rotation.Keyring
	if next == nil {
		return false, nil
	}
	for _, name := range p.Rotation.Generate {
		if err := r.addGeneration(tc, v, next, name); err != nil {
			return false, fmt.Errorf("generating a new %s: %w", name, err)
		}
	}
	s := v.secrets[v1alpha1.KeyringSecret].DeepCopy()
	var err error
	if s.Data, err = next.Data(); err != nil {
		return false, err
	}
	if err := r.Client.Update(ctx, s, client.FieldOwner(Owner)); err != nil {
		return true, status.IgnoreConflict(fmt.Errorf("updating Secret %s: %w", client.ObjectKeyFromObject(s), err))
	}
	for name, entered := range next.Rotations {
		if entered.Step() != v.keyring().Rotation(name).Step() {
			ctrl.LoggerFrom(ctx).Info("Rotation entered a phase", "credential", name, "phase", entered.Phase)
		}
	}
	return true, nil
}

func (r *Reconciler) addGeneration(tc *v1alpha1.TenantCluster, v *vault, k *keyring.Keyring, name v1alpha1.Credential) error {
	if name == v1alpha1.CredentialEncryptionKey {
		key := keyring.Key{Name: "key-" + randomID(), Plugin: rotation.WantedPlugin(tc)}
		if key.Plugin == "" {
			key.Secret = make([]byte, keyring.KeySize)
		}
		_, err := rand.Read(key.Secret)
		k.Encryption = k.Encryption.WithNextKey(key)
		return err
	}
	public, private := pairKeys(string(name))
	old := keyring.Pair{Public: v.data(string(name))[public], Private: v.data(string(name))[private]}
	next, crossSigned, err := r.successor(tc, v, name)
	k.Rotations[name] = k.Rotations[name].WithPairs(old, keyring.Pair{Public: next.Cert, Private: next.Key}, crossSigned)
	return err
}

// successor generates a signing key, or a CA that the current one cross-signs.
func (r *Reconciler) successor(
	tc *v1alpha1.TenantCluster, v *vault, name v1alpha1.Credential,
) (next pki.Pair, crossSigned []byte, err error) {
	if name == v1alpha1.CredentialServiceAccount {
		next, err = newSigningKey(tc, v)
		return next, nil, err
	}
	old, err := v.authority(string(name))
	if err != nil {
		return next, nil, err
	}
	// Some TLS libraries find an issuer by its subject alone, so each generation has its own.
	ca, err := pki.NewAuthority(string(name)+" "+randomID(), r.Clock.Now(), plan.AuthorityValidity)
	if err != nil {
		return next, nil, err
	}
	crossSigned, err = old.CrossSign(ca, r.Clock.Now())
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
