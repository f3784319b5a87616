package database

import (
	"bytes"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// CompactionKey is where kube-apiservers record the compacted revision. A running one panics if the key disappears.
const CompactionKey = "compact_rev_key"

// KubernetesPrefix is where kube-apiserver stores objects.
const KubernetesPrefix = "/registry/"

// AddCompactionKey writes CompactionKey at the revision to which the database was rebased, unless the key exists. It
// does so only if kubernetes is true, or the database has keys with KubernetesPrefix.
func AddCompactionKey(path string, revision int64, kubernetes bool) error {
	exists := false
	err := transact(path, false, func(tx *bolt.Tx) error {
		for e := range entries(tx) {
			key := userKey(e.value)
			kubernetes = kubernetes || bytes.HasPrefix(key, []byte(KubernetesPrefix))
			if string(key) == CompactionKey {
				exists = !isTombstone(e.key)
			}
		}
		return nil
	})
	if err != nil || exists || !kubernetes {
		return err
	}
	kv := mvccpb.KeyValue{Key: []byte(CompactionKey), Value: []byte("0"), CreateRevision: revision, ModRevision: revision, Version: 1}
	value, err := proto.Marshal(&kv)
	if err != nil {
		return err
	}
	return transact(path, true, func(tx *bolt.Tx) error { return tx.Bucket(keyBucket).Put(revisionKey(revision, 1), value) })
}
