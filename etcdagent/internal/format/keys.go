package format

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"os"
	"strings"

	"filippo.io/age"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Keys are age identities. The first encrypts, and all decrypt. Without any, objects are written unencrypted.
type Keys []*age.X25519Identity

// LoadKeys reads a file in the format of age-keygen. An empty path means no keys.
func LoadKeys(path string) (Keys, error) {
	if path == "" {
		return nil, nil
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, agentapi.Refuse(agentapi.ReasonMissingKey, "cannot read the encryption key: %v", err)
	}
	var keys Keys
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(mounted.Decode(data)))
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		key, err := age.ParseX25519Identity(line)
		if err != nil { // Its message could quote a part of the key.
			return nil, agentapi.Refuse(agentapi.ReasonWrongKey,
				"line %d of the key file is not an age identity (AGE-SECRET-KEY-1...); create one with age-keygen", i+1)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, agentapi.Refuse(agentapi.ReasonMissingKey, "the key file has no age identity; create one with age-keygen")
	}
	return keys, nil
}

// ID identifies the encrypting key without revealing its public key. It is empty without keys.
func (k Keys) ID() string {
	if len(k) == 0 {
		return ""
	}
	sum := sha256.Sum256([]byte(k[0].Recipient().String()))
	return hex.EncodeToString(sum[:8])
}

// NewDigest returns a hash that is keyed with the encrypting key, so that its result can be stored unencrypted.
func (k Keys) NewDigest() hash.Hash {
	if len(k) == 0 {
		return hmac.New(sha256.New, nil)
	}
	return hmac.New(sha256.New, []byte(k[0].String()))
}
