package database

import (
	"context"
	"errors"
	"math"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// Extraction describes a database that is built from a part of a snapshot.
type Extraction struct {
	// Snapshot is the path of the snapshot, or "" for none.
	Snapshot string
	// Keep selects the keys, whose history is copied with their revisions.
	Keep func(key []byte) bool
	// Revision is that of the new database. If it is above the snapshot's, it is marked as compacted.
	Revision int64
	// Key and Value are written as the last change in Revision.
	Key, Value []byte
}

// Extract writes a new database with the selected keys and all leases, and without users, members or alarms.
func Extract(ctx context.Context, path string, e Extraction) (err error) {
	if err := Create(path); err != nil {
		return err
	}
	db, err := open(path, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	compactions := map[string]int64{string(scheduledCompactKey): e.Revision}
	if e.Snapshot != "" {
		err = transact(e.Snapshot, false, func(from *bolt.Tx) error {
			if currentRevision(from) == e.Revision { // The history stays readable, so keep the snapshot's compactions.
				for _, key := range [][]byte{scheduledCompactKey, finishedCompactKey} {
					compactions[string(key)] = mainRevision(from.Bucket(metaBucket).Get(key))
				}
			}
			keep := func(stored entry) bool { return len(stored.value) > 0 && e.Keep(userKey(stored.value)) }
			return errors.Join(copyEntries(ctx, from, db, keep),
				db.Update(func(to *bolt.Tx) error { return copyBucket(from, to, leaseBucket) }))
		})
	}
	if err != nil {
		return err
	}
	return db.Update(func(tx *bolt.Tx) error { return e.writeKeyAndCompactions(tx, compactions) })
}

// writeKeyAndCompactions writes e.Key as the last change of e.Revision, and records the compacted revisions.
func (e Extraction) writeKeyAndCompactions(tx *bolt.Tx, compactions map[string]int64) error {
	last := mvccpb.KeyValue{Key: e.Key, Value: e.Value, CreateRevision: e.Revision, ModRevision: e.Revision, Version: 1}
	value, err := proto.Marshal(&last)
	errs := []error{err, tx.Bucket(keyBucket).Put(revisionKey(e.Revision, math.MaxInt32), value)}
	for key, revision := range compactions {
		if revision > 0 {
			errs = append(errs, tx.Bucket(metaBucket).Put([]byte(key), revisionKey(revision, 0)))
		}
	}
	return errors.Join(errs...)
}
