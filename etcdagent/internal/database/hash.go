package database

import (
	"bytes"
	"fmt"
	"hash/crc32"

	"github.com/cespare/xxhash/v2"
	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/agentapi"
)

// Summary describes the content of a database.
type Summary struct {
	Revision, Keys, SizeBytes int64
	// Hash covers the current keys with their values, revisions and leases. Compaction does not change it.
	Hash string
	// VerifiedRevision is that of the checkpoint that matched, or 0 if none could be compared.
	VerifiedRevision int64
}

// latest has the bucket keys of a key's latest entries: at the checkpoint, and at the end.
type latest struct{ atCheckpoint, atEnd []byte }

// Summarize hashes the database, and compares it with the newest checkpoint that applies to it.
func Summarize(path string, checkpoints []format.Checkpoint) (summary Summary, err error) {
	err = transact(path, false, func(tx *bolt.Tx) error {
		summary = Summary{Revision: currentRevision(tx), SizeBytes: tx.Size()}
		checkpoint := newestApplicable(checkpoints, summary.Revision, compactRevision(tx))
		keys := tx.Bucket(keyBucket)
		return summary.hash(keys, index(keys, checkpoint.Revision), checkpoint)
	})
	return summary, err
}

// newestApplicable skips checkpoints that cover entries which the database does not have, or no longer has.
func newestApplicable(checkpoints []format.Checkpoint, revision, compacted int64) (newest format.Checkpoint) {
	for _, c := range checkpoints {
		if c.Revision <= revision && max(c.CompactRevision, 0) >= compacted && c.Revision > newest.Revision {
			newest = c
		}
	}
	return newest
}

func index(keys *bolt.Bucket, checkpoint int64) map[string]*latest {
	byKey, cursor := map[string]*latest{}, keys.Cursor()
	for k, v := cursor.First(); k != nil; k, v = cursor.Next() {
		entry := byKey[string(userKey(v))]
		if entry == nil {
			entry = &latest{}
			byKey[string(userKey(v))] = entry
		}
		if entry.atEnd = k; mainRevision(k) <= checkpoint {
			entry.atCheckpoint = k
		}
	}
	return byKey
}

// hash computes what etcd's HashKV does: a CRC of the entries after the compaction, and of older ones that are live.
func (s *Summary) hash(keys *bolt.Bucket, byKey map[string]*latest, checkpoint format.Checkpoint) error {
	table := crc32.MakeTable(crc32.Castagnoli)
	crc, content, anyLive := crc32.Checksum(keyBucket, table), xxhash.New(), false
	cursor := keys.Cursor()
	for k, v := cursor.First(); k != nil; k, v = cursor.Next() {
		entry, main := byKey[string(userKey(v))], mainRevision(k)
		live := isLive(k, entry.atCheckpoint)
		if live || main > checkpoint.CompactRevision && main <= checkpoint.Revision {
			crc, anyLive = crc32.Update(crc32.Update(crc, table, k), table, v), anyLive || live
		}
		if isLive(k, entry.atEnd) && len(v) > 0 { // An empty entry marks a revision bump.
			_, _ = content.Write(v) // It never fails.
			s.Keys++
		}
	}
	s.Hash = fmt.Sprintf("%016x", content.Sum64())
	if !anyLive { // Without live keys, etcd hashes whatever its compaction has not removed yet.
		return nil
	}
	if crc != checkpoint.Hash {
		return agentapi.Refuse(agentapi.ReasonHashMismatch, "at revision %d the restored data has the hash %d, but the "+
			"live cluster had %d; restore an earlier revision", checkpoint.Revision, crc, checkpoint.Hash)
	}
	s.VerifiedRevision = checkpoint.Revision
	return nil
}

func isLive(key, latest []byte) bool { return !isTombstone(key) && bytes.Equal(key, latest) }

// userKey returns the first field of an encoded mvccpb.KeyValue, without copying the value.
func userKey(value []byte) []byte {
	number, kind, n := protowire.ConsumeTag(value)
	if n < 0 || number != 1 || kind != protowire.BytesType {
		return nil
	}
	key, _ := protowire.ConsumeBytes(value[n:])
	return key
}
