// Package keyring is the durable state of a tenant's rotations and encryption keys. It is stored as one value, so that
// a phase and its key material change in one write. Everything that pods mount is derived from it.
package keyring

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// DataKey is the key of the encoded keyring in its Secret.
const DataKey = "keyring.json"

// version is that of the format. Backups keep keyrings, so every version must stay readable.
const version = 1

// Keyring is the content of the Secret v1alpha1.KeyringSecret.
type Keyring struct {
	Version int `json:"version"`
	// ID is random and never changes. The tenant's identity records it.
	ID         string                           `json:"id"`
	Rotations  map[v1alpha1.Credential]Rotation `json:"rotations,omitempty"`
	Encryption Encryption                       `json:"encryption,omitzero"`
}

// Pair is a CA certificate or a public key, with its private key. Both are PEM.
type Pair struct {
	Public  []byte `json:"public"`
	Private []byte `json:"private"`
}

// Rotation is the latest rotation of a CA or key. The zero value is one that has never been rotated.
type Rotation struct {
	ID    string                 `json:"id,omitempty"`
	Phase v1alpha1.RotationPhase `json:"phase,omitempty"`
	Since time.Time              `json:"since,omitzero"`
	// Serial counts phase changes, to distinguish two runs of the same phase.
	Serial int `json:"serial,omitempty"`

	// Old and New are set while both are trusted. Encryption keys are in Encryption instead.
	Old Pair `json:"old,omitzero"`
	New Pair `json:"new,omitzero"`
	// Lineage has the digest of every generation, the newest last.
	Lineage []string `json:"lineage,omitempty"`
	// CrossSigned has the certificates that lead from the newest CA to its predecessors, in that order.
	CrossSigned [][]byte `json:"crossSigned,omitempty"`
}

// New returns an empty keyring.
func New(id string) *Keyring {
	return &Keyring{Version: version, ID: id, Rotations: map[v1alpha1.Credential]Rotation{}}
}

// Parse decodes and validates the data of a keyring's Secret.
func Parse(data map[string][]byte) (*Keyring, error) {
	k := &Keyring{}
	if err := json.Unmarshal(data[DataKey], k); err != nil {
		return nil, fmt.Errorf("key %s is not a keyring: %w", DataKey, err)
	}
	if k.Version != version {
		return nil, fmt.Errorf("the keyring has version %d, and this master-operator reads only version %d", k.Version, version)
	}
	if k.ID == "" {
		return nil, errors.New("the keyring has no ID")
	}
	if k.Rotations == nil {
		k.Rotations = map[v1alpha1.Credential]Rotation{}
	}
	for name, r := range k.Rotations {
		if err := r.check(name); err != nil {
			return nil, fmt.Errorf("the rotation of %s %w", name, err)
		}
	}
	return k, k.Encryption.check()
}

// Data encodes the keyring for its Secret.
func (k *Keyring) Data() (map[string][]byte, error) {
	raw, err := json.Marshal(k)
	return map[string][]byte{DataKey: raw}, err
}

// Rotation returns the latest rotation of a CA or key. The keyring may be nil.
func (k *Keyring) Rotation(name v1alpha1.Credential) Rotation {
	if k == nil {
		return Rotation{}
	}
	return k.Rotations[name]
}

// Digest identifies a CA certificate or a public key.
func Digest(public []byte) string {
	sum := sha256.Sum256(public)
	return hex.EncodeToString(sum[:8])
}

func (r Rotation) check(name v1alpha1.Credential) error {
	switch r.Phase {
	case v1alpha1.RotationPreparing, v1alpha1.RotationSwitching, v1alpha1.RotationWaitingForClients:
		hasBoth := r.Overlaps() && len(r.Old.Private) > 0 && len(r.New.Private) > 0 && Digest(r.New.Public) == r.Newest()
		if !hasBoth && name != v1alpha1.CredentialEncryptionKey {
			return errors.New("lacks its old or its new key")
		}
	case v1alpha1.RotationRewriting, v1alpha1.RotationRetiring, v1alpha1.RotationCompleted:
	default:
		return fmt.Errorf("has the unknown phase %q", r.Phase)
	}
	return nil
}

// Running reports whether the rotation has started and not completed.
func (r Rotation) Running() bool { return r.Phase != "" && r.Phase != v1alpha1.RotationCompleted }

// Overlaps reports whether two generations are trusted.
func (r Rotation) Overlaps() bool { return len(r.Old.Public) > 0 }

// Enter returns the rotation in another phase.
func (r Rotation) Enter(phase v1alpha1.RotationPhase, now time.Time) Rotation {
	r.Phase, r.Since, r.Serial = phase, now.UTC(), r.Serial+1
	return r
}

// Step identifies this run of the current phase.
func (r Rotation) Step() string { return fmt.Sprintf("%s-%d-%d", r.Phase, r.Serial, r.Since.Unix()) }

// Newest is the digest of the newest generation; "" if there has been no rotation.
func (r Rotation) Newest() string {
	if len(r.Lineage) == 0 {
		return ""
	}
	return r.Lineage[len(r.Lineage)-1]
}

// maxCrossSigned bounds the length of certificate chains.
const maxCrossSigned = 3

// WithPairs returns the rotation with the generation that it replaces and the new one. crossSigned may be nil.
func (r Rotation) WithPairs(old, next Pair, crossSigned []byte) Rotation {
	if r.Newest() != Digest(old.Public) { // It is the first, or was regenerated since the last rotation.
		r.Lineage, r.CrossSigned = []string{Digest(old.Public)}, nil
	}
	r.Old, r.New, r.Lineage = old, next, append(slices.Clone(r.Lineage), Digest(next.Public))
	if crossSigned != nil {
		r.CrossSigned = slices.Concat([][]byte{crossSigned}, r.CrossSigned[:min(len(r.CrossSigned), maxCrossSigned-1)])
	}
	return r
}

// Signer is the generation that has to sign. It is valid only if the rotation Overlaps.
func (r Rotation) Signer() Pair {
	if r.Phase == v1alpha1.RotationPreparing {
		return r.Old
	}
	return r.New
}

// Replaces reports whether the CA or key with digest is a valid successor, by rotation, of the recorded one.
func (r Rotation) Replaces(recorded, digest string) bool {
	return slices.Contains(r.Lineage, recorded) && (digest == r.Newest() || r.Overlaps() && digest == Digest(r.Old.Public))
}

// Trust returns the PEM bundle to trust: signer first, then the other generation if two are trusted.
func (r Rotation) Trust(signer []byte) []byte {
	bundle := slices.Clone(signer)
	for _, other := range [][]byte{r.Old.Public, r.New.Public} {
		if len(other) == 0 || bytes.Equal(other, signer) {
			continue
		}
		if !bytes.HasSuffix(bundle, []byte("\n")) {
			bundle = append(bundle, '\n')
		}
		bundle = append(bundle, other...)
	}
	return bundle
}

// Chain returns the cross-signed certificates to append to a certificate that the given CA has issued.
func (r Rotation) Chain(signer []byte) [][]byte {
	switch {
	case Digest(signer) == r.Newest():
		return r.CrossSigned
	case bytes.Equal(signer, r.Old.Public) && len(r.CrossSigned) > 0:
		return r.CrossSigned[1:]
	}
	return nil
}
