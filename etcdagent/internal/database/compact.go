package database

import (
	"bytes"
	"context"
	"errors"
	"os"

	bolt "go.etcd.io/bbolt"

	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
)

// Compact replaces the file with one that has only the current keys, and is marked as compacted. It returns the new
// size, and needs that much space beside the old file. The file must not have changed since it was summarized.
func Compact(ctx context.Context, path string, summary Summary) (size int64, err error) {
	compacted := path + ".compacted"
	defer writeback.RemoveAll(compacted)
	if err := writeback.RemoveAll(compacted); err != nil {
		return 0, err
	}
	db, err := open(compacted, false)
	if err != nil {
		return 0, err
	}
	err = transact(path, false, func(from *bolt.Tx) error { return copyCurrent(ctx, from, db, summary.live.atEnd) })
	if err == nil {
		err = db.View(func(tx *bolt.Tx) error {
			size = tx.Size()
			return nil
		})
	}
	if err = errors.Join(err, db.Close()); err != nil {
		return 0, err
	}
	// ext4 writes a file to disk at once if a rename replaces another, which would delay every sync on that disk.
	if err := writeback.RemoveAll(path); err != nil {
		return 0, err
	}
	return size, os.Rename(compacted, path)
}

// copyCurrent copies the metadata and the current keys. live[n] is true if the nth entry, from 1, is a current key.
func copyCurrent(ctx context.Context, from *bolt.Tx, db *bolt.DB, live []bool) error {
	if err := db.Update(func(to *bolt.Tx) error { return copyMetadata(from, to) }); err != nil {
		return err
	}
	last := mainRevisionOfLast(from)
	return copyEntries(ctx, from, db, func(e entry) bool {
		return live[e.number] || mainRevision(e.key) == last // etcd's own compaction keeps the last revision whole, too.
	})
}

func mainRevisionOfLast(tx *bolt.Tx) int64 {
	last, _ := tx.Bucket(keyBucket).Cursor().Last()
	return mainRevision(last)
}

// copyMetadata copies every bucket but the keys, and records a compaction at the current revision.
func copyMetadata(from, to *bolt.Tx) error {
	err := from.ForEach(func(name []byte, _ *bolt.Bucket) error {
		if bytes.Equal(name, keyBucket) {
			_, err := to.CreateBucket(name)
			return err
		}
		return copyBucket(from, to, name)
	})
	if err != nil {
		return err
	}
	meta, revision := to.Bucket(metaBucket), revisionKey(currentRevision(from), 0)
	return errors.Join(meta.Put(scheduledCompactKey, revision), meta.Put(finishedCompactKey, revision))
}
