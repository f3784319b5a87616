package database

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"strconv"

	bolt "go.etcd.io/bbolt"
)

var (
	clusterBucket = []byte("cluster")
	membersBucket = []byte("members")
	removedBucket = []byte("members_removed")
	alarmBucket   = []byte("alarm")
	appliedKey    = []byte("consistent_index")
	raftKeys      = [][]byte{appliedKey, []byte("term"), []byte("confState")}
)

// Create writes an empty database.
func Create(path string) error {
	db, err := open(path, false)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		for _, name := range [][]byte{keyBucket, metaBucket, membersBucket, removedBucket, clusterBucket} {
			if _, err := tx.CreateBucket(name); err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(err, db.Close())
}

// Rebase converts the database at path into that of a new cluster. It copies the members and the raft position from the
// template database and drops the alarms. Like etcdutl's --bump-revision, it raises the revision to the given one and
// marks that as compacted. A revision of 0 keeps the current revision and the history.
func Rebase(path, template string, revision int64) error {
	return transfer(template, path, func(from, to *bolt.Tx) error {
		var errs []error
		if revision > 0 {
			errs = append(errs, to.Bucket(keyBucket).Put(revisionKey(revision, 0), []byte{}),
				to.Bucket(metaBucket).Put(scheduledCompactKey, revisionKey(revision, 0)))
		}
		for _, name := range [][]byte{membersBucket, removedBucket, alarmBucket} {
			errs = append(errs, copyBucket(from, to, name))
		}
		for _, key := range raftKeys {
			errs = append(errs, copyMeta(from, to, key))
		}
		return errors.Join(errs...)
	})
}

// AppliedIndex returns the index of the last raft entry that the database contains.
func AppliedIndex(path string) (index uint64, err error) {
	err = transact(path, false, func(tx *bolt.Tx) error {
		if value := tx.Bucket(metaBucket).Get(appliedKey); value != nil {
			index = binary.BigEndian.Uint64(value)
		}
		return nil
	})
	return index, err
}

// IsLearner reports whether the database lists a member as a learner.
func IsLearner(path string, id uint64) (bool, error) {
	var member struct {
		IsLearner bool `json:"isLearner"`
	}
	err := transact(path, false, func(tx *bolt.Tx) error {
		return json.Unmarshal(tx.Bucket(membersBucket).Get(strconv.AppendUint(nil, id, 16)), &member)
	})
	return member.IsLearner, err
}

func transfer(source, target string, run func(from, to *bolt.Tx) error) error {
	return transact(source, false, func(from *bolt.Tx) error {
		return transact(target, true, func(to *bolt.Tx) error { return run(from, to) })
	})
}

func copyBucket(from, to *bolt.Tx, name []byte) error {
	if to.Bucket(name) != nil {
		if err := to.DeleteBucket(name); err != nil {
			return err
		}
	}
	bucket, err := to.CreateBucket(name)
	if err != nil || from.Bucket(name) == nil {
		return err
	}
	return from.Bucket(name).ForEach(func(k, v []byte) error { return bucket.Put(k, bytes.Clone(v)) })
}

func copyMeta(from, to *bolt.Tx, key []byte) error {
	if value := from.Bucket(metaBucket).Get(key); value != nil {
		return to.Bucket(metaBucket).Put(key, value)
	}
	return to.Bucket(metaBucket).Delete(key)
}
