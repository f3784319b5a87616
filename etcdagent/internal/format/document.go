package format

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Origin is the cluster that was backed up.
type Origin struct {
	Owner     string `json:"owner"`
	Cluster   string `json:"cluster"`
	ClusterID string `json:"clusterID"`
}

// Position is a point on a timeline, which is a run of revisions without a gap.
type Position struct {
	// Timeline is the ID of the snapshot that started the timeline.
	Timeline string `json:"timeline"`
	Revision int64  `json:"revision"`
	// Until is the time up to which the position is complete: Revision includes every write acknowledged before it.
	Until time.Time `json:"until"`
	// Digest is a hash of the events of Revision. It is empty if the position is that of a snapshot.
	Digest string `json:"digest,omitempty"`
}

// Checkpoint is a result of HashKV from the live cluster.
type Checkpoint struct {
	Revision        int64  `json:"revision"`
	CompactRevision int64  `json:"compactRevision"`
	Hash            uint32 `json:"hash"`
}

// Head records the state of the backup. It is written after the objects that it refers to. Later deltas advance its
// Position without a new head.
type Head struct {
	Origin
	Position
	// Snapshot is the ID of the latest snapshot.
	Snapshot    string     `json:"snapshot"`
	Checkpoint  Checkpoint `json:"checkpoint,omitzero"`
	Credentials bool       `json:"credentials,omitempty"`
	Request     string     `json:"request,omitempty"`
	// Bundle is the name of the credentials bundle. Format 1 has a fixed name instead.
	Bundle string `json:"bundle,omitempty"`
	// Moved is set while a migration has moved the cluster's data to another.
	Moved agentapi.Move `json:"moved,omitzero"`
	// Diverged is set while the cluster with this ClusterID contradicts the backup.
	Diverged bool `json:"diverged,omitempty"`
	// Writer identifies the agent process that stored this head, and Written is when it did.
	Writer  string    `json:"writer"`
	Written time.Time `json:"written"`
	// Next is the latest time of the writer's next upload, if it defers the uploads of an idle cluster.
	Next time.Time `json:"next,omitzero"`
	// FirstChain is the ID of the oldest snapshot that still has deltas, set if older ones are kept without deltas.
	FirstChain string `json:"firstChain,omitempty"`
	// Retained describes what retention keeps. It is written before retention removes anything.
	Retained agentapi.Retained `json:"retained,omitzero"`
}

// Manifest describes a snapshot. A snapshot counts as committed once its manifest is stored.
type Manifest struct {
	ID string `json:"id"`
	Origin
	Position
	// Time is when the snapshot was taken. The snapshot contains no write after that time.
	Time          time.Time  `json:"time"`
	EtcdVersion   string     `json:"etcdVersion"`
	SizeBytes     int64      `json:"sizeBytes"`
	DatabaseBytes int64      `json:"databaseBytes"`
	KeyID         string     `json:"keyID,omitempty"`
	Checkpoint    Checkpoint `json:"checkpoint,omitzero"`
	// UncomparedHash is the hash of the live keys, set if the agent could not compare them with the previous chain.
	UncomparedHash string `json:"uncomparedHash,omitempty"`
	// Previous is the end of the previous timeline, if this snapshot starts a new one.
	Previous Position `json:"previous,omitzero"`
}

type document struct {
	Format int             `json:"format"`
	SHA256 string          `json:"sha256"`
	Data   json.RawMessage `json:"data"`
}

// MarshalDocument encodes a Head or a Manifest.
func MarshalDocument(value any) ([]byte, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(data)
	encoded, err := json.MarshalIndent(document{Version, hex.EncodeToString(sum[:]), data}, "", "  ")
	return append(encoded, '\n'), err
}

// UnmarshalDocument verifies and decodes a Head or a Manifest.
func UnmarshalDocument(name string, encoded []byte, into any) error {
	var d document
	err := json.NewDecoder(bytes.NewReader(mounted.Decode(encoded))).Decode(&d)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return agentapi.Refuse(agentapi.ReasonTruncated, "%s is truncated", name)
	}
	if d.Format > Version {
		return newerFormatError(name, d.Format)
	}
	var data bytes.Buffer
	if err == nil {
		err = json.Compact(&data, d.Data)
	}
	if err != nil {
		return Corrupt(name, err.Error())
	}
	if sum := sha256.Sum256(data.Bytes()); d.Format < 1 || hex.EncodeToString(sum[:]) != d.SHA256 {
		return Corrupt(name, "its checksum does not match")
	}
	if err := json.Unmarshal(d.Data, into); err != nil {
		return Corrupt(name, err.Error())
	}
	return nil
}
