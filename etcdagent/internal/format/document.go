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
	// Timeline is the ID of the snapshot that started it.
	Timeline string `json:"timeline"`
	Revision int64  `json:"revision"`
	// Until is a time such that every write acknowledged before it has at most Revision.
	Until time.Time `json:"until"`
	// Digest covers the events of Revision, if it came from a delta.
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
	// Writer identifies the agent process, and Written is when it wrote.
	Writer  string    `json:"writer"`
	Written time.Time `json:"written"`
	// Next is when the writer writes again at the latest, if it holds routine changes back.
	Next time.Time `json:"next,omitzero"`
	// FirstChain is the oldest snapshot whose deltas are kept, if there have been older ones without.
	FirstChain string `json:"firstChain,omitempty"`
	// Retained is written before retention removes anything.
	Retained agentapi.Retained `json:"retained,omitzero"`
}

// Manifest describes a snapshot, and commits it.
type Manifest struct {
	ID string `json:"id"`
	Origin
	Position
	// Time is when the snapshot was taken. It has no later write.
	Time          time.Time  `json:"time"`
	EtcdVersion   string     `json:"etcdVersion"`
	SizeBytes     int64      `json:"sizeBytes"`
	DatabaseBytes int64      `json:"databaseBytes"`
	KeyID         string     `json:"keyID,omitempty"`
	Checkpoint    Checkpoint `json:"checkpoint,omitzero"`
	// UncomparedHash is the hash of the live keys, if the agent has not compared them with the chain before.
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
		return newer(name, d.Format)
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
