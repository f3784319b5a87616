package plan

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	// rotationPeriod is how often a tenant is reconciled while a rotation waits for its pods.
	rotationPeriod = 5 * time.Second
	// defaultTokenOverlap exceeds the 24 hours after which a kubelet refreshes any projected token.
	defaultTokenOverlap = 25 * time.Hour
)

// RotationState is what the rotation feature has observed. Most of it is empty for a tenant without a keyring.
type RotationState struct {
	// Keyring is nil if the Secret is missing or invalid.
	Keyring *keyring.Keyring
	// Copies are the keyrings in the tenant's credentials bundle and in a restored one.
	Copies []*keyring.Keyring
	// Signers is the data of the Secrets of the cluster CA and of the service account key.
	Signers map[string]map[string][]byte
	// Mounted are the Secrets that were derived from the keyring for pods.
	Mounted []string
	// Pods are the pods that may still run.
	Pods []RotationPod
	// Progress is the data of keyring.ProgressConfigMap.
	Progress map[string]string
	// BundleCurrent is true if the credentials bundle has the current CAs, keys and keyring.
	BundleCurrent bool
	// BackupsBehind are the EtcdBackups that store credentials, and do not have the current bundle yet.
	BackupsBehind []string
	// BackupsWithoutKeys are the EtcdBackups that store no credentials. They are read only before the first encryption.
	BackupsWithoutKeys []string
}

// RotationPod is a pod, as far as it shows which CAs and keys it has.
type RotationPod struct {
	Name string
	// Component is "" for a pod that rotations do not replace.
	Component   string
	Annotations map[string]string
	Secrets     []string
	Ready       bool
}

// RotationSteps are the actions of the rotation feature.
type RotationSteps struct {
	// Keyring replaces the observed one, unless that has changed since.
	Keyring *keyring.Keyring
	// Generate are the CAs and keys of which a new generation has to be added to Keyring first.
	Generate []v1alpha1.Credential
}

func rotationFeature() feature {
	return feature{
		flags: encryptionFlags, pod: addRotationsToPod, hold: holdForRotation, objects: rotationObjects,
		finish: advanceRotations, status: rotationStatus, recheck: rotationRecheck,
	}
}

// UsesKeyring reports whether the TenantCluster itself shows that the tenant has a keyring, or needs one.
func UsesKeyring(t *v1alpha1.TenantCluster) bool {
	requested := t.Spec.Rotation != nil && len(t.Spec.Rotation.Requests) > 0
	return requested || t.Spec.Encryption != nil || recordedDigests(t)[v1alpha1.KeyringSecret] != ""
}

func expectsKeyring(o Observed) bool {
	_, exists := o.Credentials[v1alpha1.KeyringSecret]
	return exists || UsesKeyring(o.Tenant) ||
		slices.ContainsFunc(o.Copies, func(c CredentialCopy) bool { return c.Digests[v1alpha1.KeyringSecret] != "" })
}

// keyringOf returns the tenant's keyring; nil if it has none that can be used.
func keyringOf(o Observed) *keyring.Keyring {
	if !usable(o, v1alpha1.KeyringSecret) {
		return nil
	}
	return o.Rotation.Keyring
}

// lacksKeyring reports whether the tenant has had a keyring that cannot be used now. What is trusted is then unknown.
func lacksKeyring(o Observed) bool {
	if !expectsKeyring(o) || usable(o, v1alpha1.KeyringSecret) {
		return false
	}
	_, exists := o.Credentials[v1alpha1.KeyringSecret]
	source, possible := sourceOf(o, v1alpha1.KeyringSecret)
	return exists || source != "" || !possible
}

func rotationOf(o Observed, name string) keyring.Rotation {
	return keyringOf(o).Rotation(v1alpha1.Credential(name))
}

// wrongSigner reports whether the Secret of a CA or signing key has yet to be replaced by the other generation.
func wrongSigner(o Observed, name string) bool {
	r := rotationOf(o, name)
	return r.Overlaps() && o.Credentials[name].Digest != keyring.Digest(r.Signer().Public)
}

func requestFor(t *v1alpha1.TenantCluster, name v1alpha1.Credential) v1alpha1.RotationRequest {
	if t.Spec.Rotation != nil {
		for _, request := range t.Spec.Rotation.Requests {
			if request.Name == name {
				return request
			}
		}
	}
	return v1alpha1.RotationRequest{}
}

// isRequested reports whether the spec has a request that has not been started.
func isRequested(o Observed, name v1alpha1.Credential) bool {
	id := requestFor(o.Tenant, name).ID
	return id != "" && id != keyringOf(o).Rotation(name).ID
}

// advanceRotations moves each rotation by at most one phase. Adjacent phases are compatible with each other.
func advanceRotations(o Observed, _ Config, p *Plan) fault {
	if hasUnmergedKeys(o) { // The copy may be the only one.
		p.WriteBundle, p.DiscardRestored = false, false
	}
	observed := keyringOf(o)
	if observed == nil {
		return fault{}
	}
	next := *observed
	next.Rotations = maps.Clone(observed.Rotations)
	steps := RotationSteps{Keyring: &next}
	for _, name := range AuthorityNames() {
		steps.advanceSigner(o, v1alpha1.Credential(name))
	}
	steps.advanceEncryption(o)
	if !reflect.DeepEqual(observed, &next) {
		p.Rotation = steps
	}
	return fault{}
}

func (s *RotationSteps) advanceSigner(o Observed, name v1alpha1.Credential) {
	r := s.Keyring.Rotation(name)
	switch {
	case r.Running() && waitsFor(o, name) == "":
		r = nextSignerPhase(r, name, o.Now)
	case r.Running() || !isRequested(o, name):
		return
	case !initialized(o): // A new tenant's CAs and keys are new anyway.
		r.ID = requestFor(o.Tenant, name).ID
		r = r.Enter(v1alpha1.RotationCompleted, o.Now)
	case cannotStartRotation(o) == "":
		r.ID = requestFor(o.Tenant, name).ID
		r, s.Generate = r.Enter(v1alpha1.RotationPreparing, o.Now), append(s.Generate, name)
	default:
		return
	}
	s.Keyring.Rotations[name] = r
}

func nextSignerPhase(r keyring.Rotation, name v1alpha1.Credential, now time.Time) keyring.Rotation {
	hasClients := name == v1alpha1.CredentialCA || name == v1alpha1.CredentialServiceAccount
	switch {
	case r.Phase == v1alpha1.RotationPreparing:
		return r.Enter(v1alpha1.RotationSwitching, now)
	case r.Phase == v1alpha1.RotationSwitching && hasClients:
		return r.Enter(v1alpha1.RotationWaitingForClients, now)
	case r.Phase == v1alpha1.RotationRetiring:
		return r.Enter(v1alpha1.RotationCompleted, now)
	}
	r.Old, r.New = keyring.Pair{}, keyring.Pair{}
	if name == v1alpha1.CredentialEtcdClientCA || name == v1alpha1.CredentialEtcdPeerCA {
		r.CrossSigned = nil // Only workloads in the tenant can be left with an old root.
	}
	return r.Enter(v1alpha1.RotationRetiring, now)
}

func rotationRecheck(o Observed, _ Plan) time.Duration {
	for _, name := range v1alpha1.Credentials() {
		r := keyringOf(o).Rotation(name)
		if r.Running() && r.Phase != v1alpha1.RotationWaitingForClients && !isAsleep(o.Tenant) {
			return rotationPeriod
		}
	}
	return 0
}
