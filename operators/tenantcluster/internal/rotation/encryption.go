package rotation

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// encryptedResources lists what the spec wants encrypted, sorted.
func encryptedResources(t *v1alpha1.TenantCluster) []string {
	if t.Spec.Encryption == nil {
		return nil
	}
	all := []string{"secrets"}
	for _, resource := range t.Spec.Encryption.Resources {
		all = append(all, string(resource))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// WantedPlugin is the KMS plugin that the spec selects; "" if there is none.
func WantedPlugin(t *v1alpha1.TenantCluster) string {
	if e := t.Spec.Encryption; e != nil && e.KMS != nil {
		return e.KMS.Component
	}
	return ""
}

// EncryptionOf returns the keyring's state of encryption at rest.
func EncryptionOf(in credential.Input) keyring.Encryption {
	if k := credential.KeyringOf(in); k != nil {
		return k.Encryption
	}
	return keyring.Encryption{}
}

// withCopiedKeys adds the keys that only a credentials bundle has, such as that of another tenant's backup.
func withCopiedKeys(in credential.Input, copies []*keyring.Keyring) (e keyring.Encryption, added bool) {
	e = EncryptionOf(in)
	for _, other := range copies {
		if merged, more := e.Merge(other.Encryption); more {
			e, added = merged, true
		}
	}
	return e, added
}

// HasUnmergedKeys reports whether the keyring lacks a key that one of its copies has.
func HasUnmergedKeys(in credential.Input, copies []*keyring.Keyring) bool {
	_, added := withCopiedKeys(in, copies)
	return added
}

// withClusterIDs records the IDs of the tenant's etcd clusters, and reports whether one has been restored.
func withClusterIDs(in Input, e keyring.Encryption) (_ keyring.Encryption, restored bool) {
	for component, identity := range in.Identities {
		if len(e.Keys) == 0 || identity == nil || identity.ClusterID == e.ClusterIDs[component] {
			continue
		}
		restored = restored || e.ClusterIDs[component] != ""
		e.ClusterIDs = labels.Merge(e.ClusterIDs, labels.Set{component: identity.ClusterID})
		if restored || e.Restored {
			e = e.WithRestoredPlugins(component, in.RestoredPlugins[identity.ClusterID])
		}
	}
	return e, restored
}

// withAcceptedLosses records the etcd data losses that a user has accepted, and reports whether one is new. That etcd's
// data may then come from a volume snapshot, and need keys as old as those of a backup.
func withAcceptedLosses(in Input, e keyring.Encryption) (_ keyring.Encryption, accepted bool) {
	for component, token := range in.AcceptedLosses {
		if len(e.Keys) > 0 && token != "" && token != e.AcceptedLosses[component] {
			e.AcceptedLosses, accepted = labels.Merge(e.AcceptedLosses, labels.Set{component: token}), true
		}
	}
	return e, accepted
}

func (s *Steps) advanceEncryption(in Input) {
	const name = v1alpha1.CredentialEncryptionKey
	e, keysAdded := withCopiedKeys(in.Keys, in.State.Copies)
	e, restored := withClusterIDs(in, e)
	e, lossAccepted := withAcceptedLosses(in, e)
	s.Keyring.Encryption = e
	switch r := s.Keyring.Rotation(name); {
	case keysAdded || restored || lossAccepted: // The API servers need every key, until all objects have been rewritten.
		s.Keyring.Encryption.Restored = true
		if r.Phase != v1alpha1.RotationPreparing {
			s.Keyring.Rotations[name] = r.Enter(v1alpha1.RotationSwitching, in.Now)
		}
	case pluginWithdrawn(in, r):
		r.ID = "" // The key has not changed, so a request is still open.
		s.Keyring.Encryption.Next, s.Keyring.Rotations[name] = e.Current, r.Enter(v1alpha1.RotationSwitching, in.Now)
	case r.Running() && phaseBlocker(in, name) == "":
		s.nextEncryptionPhase(in, r)
	case !r.Running() && encryptionChanges(in) && (!in.HasAPIServer || cannotStartEncryption(in) == ""):
		s.startEncryption(in, r)
	}
}

// pluginWithdrawn reports whether the spec has given up a new plugin before anything was written with it. A rotation
// to a plugin that never works would otherwise never end.
func pluginWithdrawn(in Input, r keyring.Rotation) bool {
	e := EncryptionOf(in.Keys)
	next := e.PluginOf(e.Next)
	return r.Phase == v1alpha1.RotationPreparing && !slices.Contains([]string{"", e.PluginOf(e.Current), WantedPlugin(in.Tenant)}, next)
}

// cannotStartEncryption returns why encryption cannot change now, or "". A user's own encryption must end first: our
// configuration could not read that data, and would displace the user's flag. Backups must also store the keys.
func cannotStartEncryption(in Input) string {
	if len(EncryptionOf(in.Keys).Affected()) == 0 && in.UserEncryption {
		return "API servers use --" + config.EncryptionFlag + " from spec.apiServer.extraArgs; decrypt all objects with that " +
			"configuration, and then remove the flag"
	}
	if names := in.State.BackupsWithoutKeys; len(names) > 0 && len(EncryptionOf(in.Keys).Keys) == 0 {
		return "EtcdBackup " + strings.Join(names, ", ") + " stores no keys, so encrypted objects could not be restored from it; " +
			"set its spec.storage.encryptionSecretRef, or suspend it"
	}
	return cannotStartRotation(in)
}

// MayHaveEncryptedData reports whether the TenantCluster shows that objects are encrypted, or not all decrypted yet.
func MayHaveEncryptedData(t *v1alpha1.TenantCluster) bool {
	hasEncrypted := tenant.FindCondition(t.Status.Conditions, v1alpha1.EncryptedAtRestCondition) != nil
	return t.Spec.Encryption != nil || hasEncrypted && slices.ContainsFunc(t.Status.Rotations, func(r v1alpha1.RotationStatus) bool {
		return r.Name == v1alpha1.CredentialEncryptionKey && r.Phase != v1alpha1.RotationCompleted
	})
}

// encryptionChanges reports whether the spec calls for another key or other resources than the next ones.
func encryptionChanges(in Input) bool {
	e, wanted := EncryptionOf(in.Keys), encryptedResources(in.Tenant)
	return !slices.Equal(wanted, e.Next.Resources) || WantedPlugin(in.Tenant) != e.PluginOf(e.Next) ||
		wanted != nil && isRequested(in, v1alpha1.CredentialEncryptionKey)
}

func (s *Steps) startEncryption(in Input, r keyring.Rotation) {
	const name = v1alpha1.CredentialEncryptionKey
	e := s.Keyring.Encryption.WithResources(encryptedResources(in.Tenant))
	switch {
	case in.Tenant.Spec.Encryption == nil:
		e.Next = keyring.Layout{}
	case isRequested(in, name):
		r.ID = in.Tenant.RotationRequest(name).ID
		fallthrough
	case e.Current.Key == "", WantedPlugin(in.Tenant) != e.PluginOf(e.Current):
		s.Generate = append(s.Generate, name)
	}
	phase := v1alpha1.RotationPreparing
	if !in.HasAPIServer { // No API server has to load the key first, so even the first write is encrypted.
		phase = v1alpha1.RotationSwitching
	}
	s.Keyring.Encryption, s.Keyring.Rotations[name] = e, r.Enter(phase, in.Now)
}

func (s *Steps) nextEncryptionPhase(in Input, r keyring.Rotation) {
	const name = v1alpha1.CredentialEncryptionKey
	phase := map[v1alpha1.RotationPhase]v1alpha1.RotationPhase{
		v1alpha1.RotationPreparing: v1alpha1.RotationSwitching, v1alpha1.RotationSwitching: v1alpha1.RotationRewriting,
		v1alpha1.RotationRewriting: v1alpha1.RotationRetiring, v1alpha1.RotationRetiring: v1alpha1.RotationCompleted,
	}[r.Phase]
	if phase == v1alpha1.RotationRetiring {
		s.Keyring.Encryption = s.Keyring.Encryption.Rewritten(progressOf(in, name).Unserved)
	}
	s.Keyring.Rotations[name] = r.Enter(phase, in.Now)
}
