package database

import (
	"crypto/sha256"
	"iter"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"
)

// releaseBytes limits the memory use of a scan. bbolt maps the file into memory, so pages that were read count toward
// the RSS. A scan releases them each time it has read this much, of which the kernel maps up to 16 times as much.
const releaseBytes = 1 << 20

// entry is one version of a key. Its number counts from 1, in the order of revisions.
type entry struct {
	number     uint32
	key, value []byte
}

// entries iterates over all stored versions of all keys, oldest first. It can be used for several scans.
func entries(tx *bolt.Tx) iter.Seq[entry] {
	extents := findExtents(tx)
	return func(yield func(entry) bool) {
		cursor, ahead, read := tx.Bucket(keyBucket).Cursor(), prefetcher{tx: tx, extents: extents}, 0
		e := entry{number: 1}
		for e.key, e.value = cursor.First(); e.key != nil; e.key, e.value = cursor.Next() {
			ahead.advance(mainRevision(e.key))
			if !yield(e) {
				return
			}
			read += len(e.value)
			if read > releaseBytes {
				releasePages(tx)
				read = 0
			}
			e.number++
		}
	}
}

// keyID is the hash of a key. With it, the index of a million keys takes about 50 MiB regardless of their length.
type keyID [16]byte

func (e entry) id() keyID {
	sum := sha256.Sum256(userKey(e.value))
	return keyID(sum[:])
}

// liveEntries records which entries are live, that is, the latest version of a key that is not deleted. Both slices are
// indexed by entry.number: atCheckpoint is for the checkpoint's revision, and atEnd for the newest revision.
type liveEntries struct{ atCheckpoint, atEnd []bool }

func findLiveEntries(all iter.Seq[entry], checkpoint int64) liveEntries {
	index, count := map[keyID]struct{ atCheckpoint, atEnd uint32 }{}, uint32(0) // A deleted key has the number 0.
	for e := range all {
		id := e.id()
		latest := index[id]
		latest.atEnd, count = e.number, e.number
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
	live := liveEntries{make([]bool, count+1), make([]bool, count+1)}
	for _, latest := range index {
		live.atCheckpoint[latest.atCheckpoint], live.atEnd[latest.atEnd] = true, true
	}
	return live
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
