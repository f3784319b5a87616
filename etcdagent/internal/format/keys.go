package format

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"hash"
	"os"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// DigestBytes is the length of a Position's digest. Format 1 has all 32 bytes.
const DigestBytes = 8

// keygenHint names a flag because age-keygen creates a post-quantum key by default, which the format does not support.
const keygenHint = "create one with metapilot etcd keygen or age-keygen -pq=false"

// Keys are the age keys of a backup. With the zero value, objects are written unencrypted.
type Keys struct {
	recipient  *age.X25519Recipient
	identities []age.Identity
	ids        []string
}

// LoadKeys reads a file with age identities or recipients, one per line. The first encrypts, and all identities
// decrypt. An empty path means no keys.
func LoadKeys(path string) (keys Keys, err error) {
	if path == "" {
		return keys, nil
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return Keys{}, agentapi.Refuse(agentapi.ReasonMissingKey, "cannot read the encryption key: %v", err)
	}
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(mounted.Decode(data)))
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		recipient, err := age.ParseX25519Recipient(line)
		if identity, identityErr := age.ParseX25519Identity(line); identityErr == nil {
			recipient, keys.identities = identity.Recipient(), append(keys.identities, identity)
		} else if err != nil { // Its message could quote a part of the key.
			return Keys{}, agentapi.Refuse(agentapi.ReasonWrongKey, "line %d of the key file is neither an X25519 age identity "+
				"(AGE-SECRET-KEY-1...) nor a recipient (age1...); "+keygenHint, i+1)
		}
		keys.recipient = cmp.Or(keys.recipient, recipient)
		keys.ids = append(keys.ids, agentapi.KeyID(recipient.String()))
	}
	if !keys.CanEncrypt() {
		return Keys{}, agentapi.Refuse(agentapi.ReasonMissingKey, "the key file has no age identity; "+keygenHint)
	}
	return keys, nil
}

// CanEncrypt reports whether there is a public key.
func (k Keys) CanEncrypt() bool { return k.recipient != nil }

// CanDecrypt reports whether there is a private key.
func (k Keys) CanDecrypt() bool { return len(k.identities) > 0 }

// WriteOnly reports whether there is only a public key, so that objects can be encrypted but not decrypted.
func (k Keys) WriteOnly() bool { return k.CanEncrypt() && !k.CanDecrypt() }

// ID identifies the encrypting key without revealing its public key. It is empty without keys.
func (k Keys) ID() string {
	if !k.CanEncrypt() {
		return ""
	}
	return k.ids[0]
}

// Lacks reports whether a key file is loaded that has neither the public nor the private key with the given ID.
func (k Keys) Lacks(id string) bool { return k.CanEncrypt() && id != "" && !slices.Contains(k.ids, id) }

// NewDigest returns an HMAC that is keyed with the public key. The backup does not contain the public key, so the
// result can be stored unencrypted.
func (k Keys) NewDigest() hash.Hash {
	if !k.CanEncrypt() {
		return hmac.New(sha256.New, nil)
	}
	return hmac.New(sha256.New, []byte(k.recipient.String()))
}

// DigestFor returns the hash function that produced a stored digest, or nil if that needs a missing private key.
func (k Keys) DigestFor(stored string) hash.Hash {
	if len(stored) == 2*DigestBytes || !k.CanEncrypt() {
		return k.NewDigest()
	}
	for _, identity := range k.identities { // Format 1 keyed the HMAC with the private key.
		if key, ok := identity.(*age.X25519Identity); ok && key.Recipient().String() == k.recipient.String() {
			return hmac.New(sha256.New, []byte(key.String()))
		}
	}
	return nil
}
