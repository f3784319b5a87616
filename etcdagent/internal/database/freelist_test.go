package database

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/metapilot/metapilot/internal/testing/require"
)

// fragmented returns a database as etcd leaves it: with free pages, and without a list of them.
func fragmented(t *testing.T, commits int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	must(t, Create(path))
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoFreelistSync: true})
	must(t, err)
	for i := range int64(commits) {
		must(t, db.Update(func(tx *bolt.Tx) error {
			return tx.Bucket(keyBucket).Put(revisionKey(i+2, 0), make([]byte, 20_000))
		}))
	}
	must(t, db.Update(func(tx *bolt.Tx) error {
		for i := range int64(commits - 1) {
			must(t, tx.Bucket(keyBucket).Delete(revisionKey(i+2, 0)))
		}
		return nil
	}))
	must(t, db.Close())
	return path
}

var must = require.NoError

func TestWritingDoesNotSearchForFreePagesAndLosesNone(t *testing.T) {
	t.Parallel()
	for _, commits := range []int{50, 51} { // Either meta page is the current one.
		path := fragmented(t, commits)
		db, err := open(path, false)
		must(t, err)
		if free := db.Stats().FreePageN; free != 0 {
			t.Errorf("opening found %d free pages, so it read the whole file", free)
		}
		must(t, db.Update(func(tx *bolt.Tx) error { return tx.Bucket(keyBucket).Put(revisionKey(100, 0), []byte("new")) }))
		must(t, db.Close())

		db, err = bolt.Open(path, 0o600, &bolt.Options{NoFreelistSync: true})
		must(t, err)
		if free := db.Stats().FreePageN * db.Info().PageSize; free < (commits-1)*20_000 {
			t.Errorf("etcd would find only %d free bytes", free)
		}
		must(t, db.View(func(tx *bolt.Tx) error {
			for err := range tx.Check() {
				t.Error(err)
			}
			if keys := tx.Bucket(keyBucket).Stats().KeyN; keys != 2 {
				t.Errorf("the database has %d keys, want 2", keys)
			}
			return nil
		}))
		must(t, db.Close())
	}
}

func TestDamagedFileGetsNoFreelist(t *testing.T) {
	t.Parallel()
	whole, err := os.ReadFile(fragmented(t, 50))
	must(t, err)
	flipped := bytes.Clone(whole)
	flipped[pageCountAt] ^= 1
	for name, content := range map[string][]byte{
		"empty": {}, "text": bytes.Repeat([]byte("text"), 5000), "cut off": whole[:100_000], "bad checksum": flipped,
	} {
		path := filepath.Join(t.TempDir(), "db")
		must(t, os.WriteFile(path, content, 0o600))
		must(t, storeEmptyFreelist(path))
		if after, err := os.ReadFile(path); err != nil || !bytes.Equal(after, content) {
			t.Errorf("%s: the file was changed (%v)", name, err)
		}
	}
}
