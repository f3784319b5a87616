package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const encryptionFlag = "encryption-provider-config"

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

func encryptionOf(o Observed) keyring.Encryption {
	if k := keyringOf(o); k != nil {
		return k.Encryption
	}
	return keyring.Encryption{}
}

// withCopiedKeys adds the keys that only a credentials bundle has, such as that of another tenant's backup.
func withCopiedKeys(o Observed) (e keyring.Encryption, added bool) {
	e = encryptionOf(o)
	for _, other := range o.Rotation.Copies {
		if merged, more := e.Merge(other.Encryption); more {
			e, added = merged, true
		}
	}
	return e, added
}

func hasUnmergedKeys(o Observed) bool {
	_, added := withCopiedKeys(o)
	return added
}

// withClusterIDs records the IDs of the tenant's etcd clusters, and reports whether one has been restored.
func withClusterIDs(o Observed, e keyring.Encryption) (_ keyring.Encryption, restored bool) {
	identities := map[string]*v1alpha1.EtcdIdentity{Etcd: knownEtcdIdentity(o)}
	for _, dedicated := range o.Tenant.Status.DedicatedEtcds {
		identities[dedicated.Name] = dedicated.Identity
	}
	for name, target := range o.Split.Targets { // The migration itself brings no old data back.
		identities["EtcdCluster/"+name] = target.Status.Identity
	}
	for component, identity := range identities {
		if len(e.Keys) == 0 || identity == nil || identity.ClusterID == e.ClusterIDs[component] {
			continue
		}
		restored = restored || e.ClusterIDs[component] != ""
		ids := map[string]string{}
		maps.Copy(ids, e.ClusterIDs)
		ids[component], e.ClusterIDs = identity.ClusterID, ids
	}
	return e, restored
}

// withAcceptedLosses records the losses that a user has accepted, and reports whether there is a new one. Its data may
// come from a snapshot of the volumes, and be as old as a backup.
func withAcceptedLosses(o Observed, e keyring.Encryption) (_ keyring.Encryption, accepted bool) {
	clusters := map[string]*v1alpha1.EtcdCluster{}
	for _, view := range allEtcds(o) {
		if ownsEtcdCluster(view) {
			clusters[EtcdNames(view).Name] = view.EtcdCluster
		}
	}
	for name, target := range o.Split.Targets {
		clusters["EtcdCluster/"+name] = target
	}
	for component, cluster := range clusters {
		token := cluster.Annotations[v1alpha1.AcceptDataLossAnnotation]
		if len(e.Keys) > 0 && token != "" && token != e.AcceptedLosses[component] {
			tokens := map[string]string{}
			maps.Copy(tokens, e.AcceptedLosses)
			tokens[component], e.AcceptedLosses, accepted = token, tokens, true
		}
	}
	return e, accepted
}

func (s *RotationSteps) advanceEncryption(o Observed) {
	const name = v1alpha1.CredentialEncryptionKey
	e, added := withCopiedKeys(o)
	e, restored := withClusterIDs(o, e)
	e, accepted := withAcceptedLosses(o, e)
	s.Keyring.Encryption = e
	switch r := s.Keyring.Rotation(name); {
	case added || restored || accepted: // The API servers need every key, until all objects have been rewritten.
		s.Keyring.Encryption.Restored = true
		if r.Phase != v1alpha1.RotationPreparing {
			s.Keyring.Rotations[name] = r.Enter(v1alpha1.RotationSwitching, o.Now)
		}
	case r.Running() && waitsFor(o, name) == "":
		s.nextEncryptionPhase(o, r)
	case !r.Running() && encryptionChanges(o) && (hasNoAPIServer(o) || cannotStartEncryption(o) == ""):
		s.startEncryption(o, r)
	}
}

// cannotStartEncryption waits for the end of a user's own encryption. API servers with our configuration could not read
// that data, and the user's flag would be refused from then on. It also keeps existing backups restorable.
func cannotStartEncryption(o Observed) string {
	inUse := slices.ContainsFunc(o.Configuration.Pods, func(p ConfiguredPod) bool {
		return p.Component == APIServer && parseArgs(p.Args).last(encryptionFlag) != ""
	})
	if len(encryptionOf(o).Affected()) == 0 && (inUse || userFlags(o.Tenant, APIServer).last(encryptionFlag) != "") {
		return "API servers use --" + encryptionFlag + " from spec.apiServer.extraArgs; decrypt all objects with that " +
			"configuration, and then remove the flag"
	}
	if names := o.Rotation.BackupsWithoutKeys; len(names) > 0 && len(encryptionOf(o).Keys) == 0 {
		return "EtcdBackup " + strings.Join(names, ", ") + " stores no keys, so encrypted objects could not be restored from it; " +
			"set its spec.storage.encryptionSecretRef, or suspend it"
	}
	return cannotStartRotation(o)
}

// mayHaveEncryptedData reports whether the TenantCluster shows that objects are encrypted, or not all decrypted yet.
func mayHaveEncryptedData(t *v1alpha1.TenantCluster) bool {
	hasEncrypted := findCondition(t.Status.Conditions, v1alpha1.EncryptedAtRestCondition) != nil
	return t.Spec.Encryption != nil || hasEncrypted && slices.ContainsFunc(t.Status.Rotations, func(r v1alpha1.RotationStatus) bool {
		return r.Name == v1alpha1.CredentialEncryptionKey && r.Phase != v1alpha1.RotationCompleted
	})
}

// encryptionChanges reports whether the spec calls for another key or other resources than the next ones.
func encryptionChanges(o Observed) bool {
	wanted := encryptedResources(o.Tenant)
	return !slices.Equal(wanted, encryptionOf(o).Next.Resources) ||
		wanted != nil && isRequested(o, v1alpha1.CredentialEncryptionKey)
}

func hasNoAPIServer(o Observed) bool {
	_, deployed := o.Deployments[APIServer]
	return !deployed && !slices.ContainsFunc(o.Pods, func(p Pod) bool { return p.Component == APIServer })
}

func (s *RotationSteps) startEncryption(o Observed, r keyring.Rotation) {
	const name = v1alpha1.CredentialEncryptionKey
	e := s.Keyring.Encryption.WithResources(encryptedResources(o.Tenant))
	switch {
	case o.Tenant.Spec.Encryption == nil:
		e.Next = keyring.Layout{}
	case isRequested(o, name):
		r.ID = requestFor(o.Tenant, name).ID
		fallthrough
	case e.Current.Key == "":
		s.Generate = append(s.Generate, name)
	}
	phase := v1alpha1.RotationPreparing
	if hasNoAPIServer(o) { // Nothing has to learn the key first, so not even the first write is in clear.
		phase = v1alpha1.RotationSwitching
	}
	s.Keyring.Encryption, s.Keyring.Rotations[name] = e, r.Enter(phase, o.Now)
}

func (s *RotationSteps) nextEncryptionPhase(o Observed, r keyring.Rotation) {
	const name = v1alpha1.CredentialEncryptionKey
	phase := map[v1alpha1.RotationPhase]v1alpha1.RotationPhase{
		v1alpha1.RotationPreparing: v1alpha1.RotationSwitching, v1alpha1.RotationSwitching: v1alpha1.RotationRewriting,
		v1alpha1.RotationRewriting: v1alpha1.RotationRetiring, v1alpha1.RotationRetiring: v1alpha1.RotationCompleted,
	}[r.Phase]
	if e := &s.Keyring.Encryption; phase == v1alpha1.RotationRetiring {
		e.Current, e.Restored, e.Unserved = e.Next, false, progressOf(o, name).Unserved
	}
	s.Keyring.Rotations[name] = r.Enter(phase, o.Now)
}
