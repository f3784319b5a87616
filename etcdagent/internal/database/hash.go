package database

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/crc32"

	"github.com/cespare/xxhash/v2"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/internal/etcd/kmscheck"
)

// Summary describes the content of a database.
type Summary struct {
	Revision, Keys, SizeBytes int64
	// LiveBytes is the size of the current keys and values.
	LiveBytes int64
	// Hash covers the current keys with their values, revisions and leases. Compaction does not change it.
	Hash string
	// VerifiedRevision is the revision of the checkpoint whose hash matched, or 0 if none could be compared.
	VerifiedRevision int64
	// KMSPlugins and KMSSamples describe the current values that are encrypted with KMS. Only Summarize sets them.
	KMSPlugins, KMSSamples string
	// HasCompactionKey is true if CompactionKey is a current key.
	HasCompactionKey bool

	live *liveEntries
}

// Summarize hashes the database, and compares it with the newest applicable checkpoint: a result of etcd's HashKV.
func Summarize(path string, checkpoints []format.Checkpoint) (summary Summary, err error) {
	var kms kmscheck.Collector
	collect := func(_ int64, _, encoded []byte) {
		var kv mvccpb.KeyValue
		if bytes.Contains(encoded, []byte(kmsplugin.StoredPrefix)) && proto.Unmarshal(encoded, &kv) == nil { // Unmarshal copies.
			kms.Add(kv.Value)
		}
	}
	err = transact(path, false, func(tx *bolt.Tx) error {
		recorded := newestApplicable(checkpoints, currentRevision(tx), compactRevision(tx))
		var found format.Checkpoint
		summary, found = summarize(tx, recorded, collect)
		switch {
		case found.Revision == 0: // No checkpoint can be compared.
		case found != recorded:
			return agentapi.Refuse(agentapi.ReasonHashMismatch, "at revision %d the restored data has the hash %d, but the "+
				"live cluster had %d; restore an earlier revision", recorded.Revision, found.Hash, recorded.Hash)
		default:
			summary.VerifiedRevision = recorded.Revision
		}
		return nil
	})
	summary.KMSPlugins, summary.KMSSamples = kms.Result()
	return summary, err
}

// Visitor receives each current key with its encoded mvccpb.KeyValue, in the order of their revisions.
type Visitor func(revision int64, key, encoded []byte)

// Fingerprint hashes a snapshot. It also computes the result of etcd's HashKV, so that the live member need not run
// that call, which blocks its writes.
func Fingerprint(path string, visit Visitor) (summary Summary, checkpoint format.Checkpoint, err error) {
	err = transact(path, false, func(tx *bolt.Tx) error {
		// etcd reports the CompactRevision -1 if it has never compacted.
		at := format.Checkpoint{Revision: currentRevision(tx), CompactRevision: cmp.Or(compactRevision(tx), -1)}
		summary, checkpoint = summarize(tx, at, visit)
		return nil
	})
	return summary, checkpoint, err
}

// newestApplicable returns the newest checkpoint that can be verified: one that is not ahead of the database, and whose
// entries have not been compacted since.
func newestApplicable(checkpoints []format.Checkpoint, revision, compacted int64) (newest format.Checkpoint) {
	for _, c := range checkpoints {
		if c.Revision <= revision && max(c.CompactRevision, 0) >= compacted && c.Revision > newest.Revision {
			newest = c
		}
	}
	return newest
}

// summarize computes the Summary, and the hash of the checkpoint as etcd does: a CRC of the entries after the
// compaction and of older entries that are still live. Without live keys it returns no checkpoint, because etcd's hash
// then depends on which entries it has not removed yet.
func summarize(tx *bolt.Tx, checkpoint format.Checkpoint, visit Visitor) (Summary, format.Checkpoint) {
	s := Summary{Revision: currentRevision(tx), SizeBytes: tx.Size()}
	table, content, anyLive := crc32.MakeTable(crc32.Castagnoli), xxhash.New(), false
	checkpoint.Hash = crc32.Checksum(keyBucket, table)
	all := entries(tx)
	s.live = new(findLiveEntries(all, checkpoint.Revision))
	for e := range all {
		live, liveAtEnd := s.live.atCheckpoint[e.number], s.live.atEnd[e.number]
		if main := mainRevision(e.key); live || main > checkpoint.CompactRevision && main <= checkpoint.Revision {
			checkpoint.Hash = crc32.Update(crc32.Update(checkpoint.Hash, table, e.key), table, e.value)
			anyLive = anyLive || live
		}
		if liveAtEnd && len(e.value) > 0 { // An empty entry marks a revision bump.
			_, _ = content.Write(e.value) // It never fails.
			key := userKey(e.value)
			visit(mainRevision(e.key), key, e.value)
			s.HasCompactionKey = s.HasCompactionKey || string(key) == CompactionKey
			s.Keys, s.LiveBytes = s.Keys+1, s.LiveBytes+int64(len(e.key)+len(e.value))
		}
	}
	s.Hash = fmt.Sprintf("%016x", content.Sum64())
	if !anyLive {
		return s, format.Checkpoint{}
	}
	return s, checkpoint
}
