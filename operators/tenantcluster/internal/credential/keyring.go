package credential

import (
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// UsesKeyring reports whether the tenant has or needs a keyring: the Secret with its rotations and encryption keys.
func UsesKeyring(t *v1alpha1.TenantCluster) bool {
	requested := t.Spec.Rotation != nil && len(t.Spec.Rotation.Requests) > 0
	return requested || t.Spec.Encryption != nil || tenant.RecordedDigests(t)[v1alpha1.KeyringSecret] != ""
}

func expectsKeyring(in Input) bool {
	_, exists := in.Credentials[v1alpha1.KeyringSecret]
	return exists || UsesKeyring(in.Tenant) ||
		slices.ContainsFunc(in.Copies, func(c Copy) bool { return c.Digests[v1alpha1.KeyringSecret] != "" })
}

// KeyringOf returns the tenant's keyring; nil if it has none that can be used.
func KeyringOf(in Input) *keyring.Keyring {
	if !Usable(in, v1alpha1.KeyringSecret) {
		return nil
	}
	return in.Keyring
}

// LacksKeyring reports whether the tenant's keyring is lost or invalid, so that the CAs and keys to trust are unknown.
func LacksKeyring(in Input) bool {
	if !expectsKeyring(in) || Usable(in, v1alpha1.KeyringSecret) {
		return false
	}
	_, exists := in.Credentials[v1alpha1.KeyringSecret]
	source, possible := sourceOf(in, v1alpha1.KeyringSecret)
	willBeGenerated := !exists && possible && source == "" // A new, empty keyring adds nothing to trust.
	return !willBeGenerated
}

// RotationOf returns the latest rotation of a CA or key.
func RotationOf(in Input, name string) keyring.Rotation {
	return KeyringOf(in).Rotation(v1alpha1.Credential(name))
}

// WrongSigner reports whether a Secret lacks the CA or key that must sign in the current rotation phase.
func WrongSigner(in Input, name string) bool {
	r := RotationOf(in, name)
	return r.Overlaps() && in.Credentials[name].Digest != keyring.Digest(r.Signer().Public)
}
