package agentapi

import (
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// History lists the restorable snapshots, judged only by the names and sizes of the stored objects.
type History struct {
	// Chains are the snapshots from which the backup is complete up to its end, oldest first.
	Chains []StoredSnapshot `json:"chains,omitempty"`
	// Archives are the intact snapshots before Retained.Since.
	Archives []StoredSnapshot `json:"archives,omitempty"`
	Retained Retained         `json:"retained,omitzero"`
}

// StoredSnapshot is a snapshot whose object has the size in its manifest.
type StoredSnapshot struct {
	Time     time.Time `json:"time"`
	Revision int64     `json:"revision"`
	// KeyID is empty if the snapshot is not encrypted.
	KeyID string `json:"keyID,omitempty"`
}

// Retained records what the retention policy has kept, so that deletions by anything else can be detected.
type Retained struct {
	// Since is the time of the oldest chain to keep. It is zero until retention has expired a chain.
	Since time.Time `json:"since,omitzero"`
	// Archives is the number of daily and weekly snapshots before that.
	Archives int `json:"archives,omitempty"`
}

// KeyID identifies an age public key without revealing it.
func KeyID(recipient string) string {
	sum := sha256.Sum256([]byte(recipient))
	return hex.EncodeToString(sum[:8])
}
