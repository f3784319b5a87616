package database

import (
	"crypto/sha256"
	"iter"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"
)

// releaseBytes is how much of a file is read before its pages leave the resident set.
const releaseBytes = 8 << 20

// entry is one version of a key. Its number counts from 1, in the order of revisions.
type entry struct {
	number     uint32
	key, value []byte
}

func entries(tx *bolt.Tx) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		cursor, read := tx.Bucket(keyBucket).Cursor(), 0
		e := entry{number: 1}
		for e.key, e.value = cursor.First(); e.key != nil && yield(e); e.key, e.value = cursor.Next() {
			read += len(e.value)
			if read > releaseBytes {
				releasePages(tx)
				read = 0
			}
			e.number++
		}
	}
}

// keyID stands for a key, so that the index of a million keys takes about 50 MiB however long they are.
type keyID [16]byte

func (e entry) id() keyID {
	sum := sha256.Sum256(userKey(e.value))
	return keyID(sum[:])
}

// keyIndex has the numbers of each key's latest entries: at a checkpoint, and at the end. A deleted key has 0.
type keyIndex map[keyID]struct{ atCheckpoint, atEnd uint32 }

func indexKeys(tx *bolt.Tx, checkpoint int64) keyIndex {
	index := keyIndex{}
	for e := range entries(tx) {
		id := e.id()
		latest := index[id]
		latest.atEnd = e.number
		if isTombstone(e.key) {
			latest.atEnd = 0
		}
		if mainRevision(e.key) <= checkpoint {
			latest.atCheckpoint = latest.atEnd
		}
		index[id] = latest
		if latest.atEnd == 0 && latest.atCheckpoint == 0 {
			delete(index, id)
		}
	}
	return index
}

func (index keyIndex) isLive(e entry) (atCheckpoint, atEnd bool) {
	latest := index[e.id()]
	return latest.atCheckpoint == e.number, latest.atEnd == e.number
}

// userKey returns the first field of an encoded mvccpb.KeyValue, without copying the value.
func userKey(value []byte) []byte {
	number, kind, n := protowire.ConsumeTag(value)
	if n < 0 || number != 1 || kind != protowire.BytesType {
		return nil
	}
	key, _ := protowire.ConsumeBytes(value[n:])
	return key
}
