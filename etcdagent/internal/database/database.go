// Package database reads and edits etcd's bbolt file while no etcd has it open. It does not import etcd's server, so
// that the CLI stays small; the tests compare its results with a real etcd's.
package database

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	bolt "go.etcd.io/bbolt"
)

// Names in etcd's schema.
var (
	keyBucket   = []byte("key")
	metaBucket  = []byte("meta")
	leaseBucket = []byte("lease")

	scheduledCompactKey = []byte("scheduledCompactRev")
	finishedCompactKey  = []byte("finishedCompactRev")
)

const (
	// revisionSize is the size of a key in keyBucket: main revision, '_', sub revision. A tombstone adds 't'.
	revisionSize = 17
	lockTimeout  = time.Second
)

func revisionKey(main, sub int64) []byte {
	key := binary.BigEndian.AppendUint64(make([]byte, 0, revisionSize+1), uint64(main))
	return binary.BigEndian.AppendUint64(append(key, '_'), uint64(sub))
}

func mainRevision(key []byte) int64 {
	if len(key) < revisionSize {
		return 0
	}
	return int64(binary.BigEndian.Uint64(key))
}

func isTombstone(key []byte) bool { return len(key) > revisionSize }

// open opens a bbolt file. Open only a private copy for writing, because the file is modified before it is locked.
func open(path string, readOnly bool) (*bolt.DB, error) {
	if !readOnly {
		if err := storeEmptyFreelist(path); err != nil {
			return nil, fmt.Errorf("opening the etcd database: %w", err)
		}
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{
		ReadOnly: readOnly, Timeout: lockTimeout, FreelistType: bolt.FreelistMapType,
		NoSync: true, NoGrowSync: true, NoFreelistSync: true,
	})
	if err != nil {
		return nil, fmt.Errorf("opening the etcd database: %w", err)
	}
	return db, nil
}

// transact runs one transaction on the file. Changes are not synced.
func transact(path string, writable bool, run func(*bolt.Tx) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { // bbolt panics or faults on a damaged file.
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the etcd database is damaged: %v", cause)
		}
	}()
	db, err := open(path, !writable)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	begin := db.View
	if writable {
		begin = db.Update
	}
	return begin(func(tx *bolt.Tx) error {
		if tx.Bucket(keyBucket) == nil || tx.Bucket(metaBucket) == nil {
			return errors.New("the file is not an etcd database")
		}
		return run(tx)
	})
}

// Revision returns the revision at which etcd would start from the file.
func Revision(path string) (revision int64, err error) {
	err = transact(path, false, func(tx *bolt.Tx) error {
		revision = currentRevision(tx)
		return nil
	})
	return revision, err
}

func currentRevision(tx *bolt.Tx) int64 {
	return max(1, mainRevisionOfLast(tx), compactRevision(tx))
}

func compactRevision(tx *bolt.Tx) int64 {
	meta := tx.Bucket(metaBucket)
	return max(mainRevision(meta.Get(scheduledCompactKey)), mainRevision(meta.Get(finishedCompactKey)))
}

// ClusterVersion returns the version that all members supported, such as 3.6.0, or "" if the file does not record it.
func ClusterVersion(path string) (version string, err error) {
	err = transact(path, false, func(tx *bolt.Tx) error {
		if cluster := tx.Bucket(clusterBucket); cluster != nil {
			version = string(cluster.Get([]byte("clusterVersion")))
		}
		return nil
	})
	return version, err
}
