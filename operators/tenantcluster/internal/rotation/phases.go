// Package rotation moves the rotations of CAs and keys through their phases.
package rotation

import (
	"maps"
	"reflect"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	// rotationPeriod is how often a tenant is reconciled while a rotation waits for its pods.
	rotationPeriod = 5 * time.Second
	// defaultTokenOverlap exceeds the 24 hours after which a kubelet refreshes any projected token.
	defaultTokenOverlap = 25 * time.Hour
)

// State is the observed state of rotations. Most of it is empty without a keyring, the Secret that stores their phases.
type State struct {
	// Keyring is nil if the Secret is missing or invalid.
	Keyring *keyring.Keyring
	// Copies are the keyrings in the tenant's credentials bundle and in a restored one.
	Copies []*keyring.Keyring
	// Signers is the data of the Secrets of the cluster CA and of the service account key.
	Signers map[string]map[string][]byte
	// Mounted are the Secrets that were derived from the keyring for pods.
	Mounted []string
	// Pods are the pods that may still run.
	Pods []Pod
	// Progress is the data of keyring.ProgressConfigMap.
	Progress map[string]string
	// BundleCurrent is true if the credentials bundle has the current CAs, keys and keyring.
	BundleCurrent bool
	// BackupsBehind are the EtcdBackups that store credentials, and do not have the current bundle yet.
	BackupsBehind []string
	// BackupsWithoutKeys are the EtcdBackups that store no credentials. They are read only before the first encryption.
	BackupsWithoutKeys []string
}

// Pod is a pod, as far as it shows which CAs and keys it has.
type Pod struct {
	Name string
	// Component is "" for a pod that rotations do not replace.
	Component   string
	Annotations map[string]string
	Secrets     []string
	Ready       bool
}

// Steps is the update of the keyring that advances the rotations.
type Steps struct {
	// Keyring replaces the observed one, unless that has changed since.
	Keyring *keyring.Keyring
	// Generate are the CAs and keys of which a new generation has to be added to Keyring first.
	Generate []v1alpha1.Credential
}

// Input is what decides whether rotations go on.
type Input struct {
	Now    time.Time
	Tenant *v1alpha1.TenantCluster
	Keys   credential.Input
	State  State
	// Wait is why no rotation may start now, and Unhealthy why none may enter its next phase.
	Wait, Unhealthy string
	// Unsettled are the components that are not ready, or are being rolled out.
	Unsettled []string
	Findings  finding.Set
	// HasAPIServer is true if one runs or is deployed. UserEncryption is true if its flags configure encryption.
	HasAPIServer, UserEncryption bool
	// Identities and AcceptedLosses show which etcds have been restored. Their keys are stored in the keyring.
	Identities     map[string]*v1alpha1.EtcdIdentity
	AcceptedLosses map[string]string
	// RestoredPlugins are the KMS plugins that restored data needs, by the cluster ID that the restore has assigned.
	RestoredPlugins map[string][]string
}

// isRequested reports whether the spec has a request that has not been started.
func isRequested(in Input, name v1alpha1.Credential) bool {
	id := in.Tenant.RotationRequest(name).ID
	return id != "" && id != credential.KeyringOf(in.Keys).Rotation(name).ID
}

// Advance moves each rotation by at most one phase. Adjacent phases are compatible with each other.
func Advance(in Input) Steps {
	observed := credential.KeyringOf(in.Keys)
	if observed == nil {
		return Steps{}
	}
	next := *observed
	next.Rotations = maps.Clone(observed.Rotations)
	steps := Steps{Keyring: &next}
	for _, name := range credential.AuthorityNames() {
		steps.advanceSigner(in, v1alpha1.Credential(name))
	}
	steps.advanceEncryption(in)
	if reflect.DeepEqual(observed, &next) {
		return Steps{}
	}
	return steps
}

func (s *Steps) advanceSigner(in Input, name v1alpha1.Credential) {
	r := s.Keyring.Rotation(name)
	switch {
	case r.Running() && phaseBlocker(in, name) == "":
		r = nextSignerPhase(r, name, in.Now)
	case r.Running() || !isRequested(in, name):
		return
	case !in.Keys.Initialized: // A new tenant's CAs and keys are new anyway.
		r.ID = in.Tenant.RotationRequest(name).ID
		r = r.Enter(v1alpha1.RotationCompleted, in.Now)
	case cannotStartRotation(in) == "":
		r.ID = in.Tenant.RotationRequest(name).ID
		r, s.Generate = r.Enter(v1alpha1.RotationPreparing, in.Now), append(s.Generate, name)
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
		r.CrossSigned = nil // Cross-signing is only for the tenant's workloads, which never connect to etcd.
	}
	return r.Enter(v1alpha1.RotationRetiring, now)
}

// Recheck returns the requeue interval while a rotation needs polling; otherwise 0.
func Recheck(in credential.Input) time.Duration {
	for _, name := range v1alpha1.Credentials() {
		r := credential.KeyringOf(in).Rotation(name)
		if r.Running() && r.Phase != v1alpha1.RotationWaitingForClients && !isAsleep(in.Tenant) {
			return rotationPeriod
		}
	}
	return 0
}
