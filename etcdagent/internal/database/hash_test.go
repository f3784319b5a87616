package database

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

func TestSummaryHasOneSampleForEachCurrentKMSKey(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error {
		_, metaErr := tx.CreateBucket(metaBucket)
		keys, err := tx.CreateBucket(keyBucket)
		for i, write := range []struct{ key, plugin, keyID string }{
			{"a", "retired", "1"}, {"a", "current", "2"}, {"b", "current", "2"}, {"c", "current", "3"},
		} {
			const keyIDField = "\x12\x01"
			value := "k8s:enc:kms:v2:" + write.plugin + "/key/secrets:" + keyIDField + write.keyID
			encoded, encodeErr := proto.Marshal(&mvccpb.KeyValue{Key: []byte(write.key), Value: []byte(value)})
			err = errors.Join(err, encodeErr, keys.Put(revisionKey(int64(i+2), 0), encoded))
		}
		return errors.Join(metaErr, err)
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	summary, err := Summarize(path, nil)
	if err != nil || summary.KMSPlugins != "current" || strings.Count(summary.KMSSamples, "keyID") != 2 {
		t.Errorf("the summary is %+v, with the error %v", summary, err)
	}
}
