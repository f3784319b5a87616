package database

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"unsafe"

	bolt "go.etcd.io/bbolt"

	"github.com/metapilot/metapilot/internal/testing/testseed"
)

// aged returns a database of about 20 MiB. In each round, a third of its entries are replaced, as by etcd's compactions.
func aged(t *testing.T, r *rand.Rand, rounds int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	must(t, Create(path))
	db, err := open(path, false)
	must(t, err)
	revisions, next := make([]int64, 4000), int64(2)
	for round := range rounds + 1 {
		must(t, db.Update(func(tx *bolt.Tx) error {
			keys := tx.Bucket(keyBucket)
			for i, old := range revisions {
				if round == 0 || r.IntN(3) == 0 {
					must(t, keys.Delete(revisionKey(old, 0)), keys.Put(revisionKey(next, 0), make([]byte, 100+r.IntN(6000))))
					revisions[i], next = next, next+1
				}
			}
			return nil
		}))
	}
	must(t, db.Close())
	return path
}

func TestAScanPrefetchesItsPagesAndNoOthersTwice(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Corpus(t, 1)[0], 0))
	must(t, transact(aged(t, r, 8), false, func(tx *bolt.Tx) error {
		info, p := tx.DB().Info(), prefetcher{tx: tx, extents: findExtents(tx)}
		var pages int64
		for _, e := range p.extents {
			pages += int64(e.pages)
		}
		if limit := tx.Size()/int64(info.PageSize) + int64(tx.Bucket(keyBucket).Stats().BranchPageN); pages > limit {
			t.Errorf("%d pages are prefetched, but the file has only %d", pages, limit)
		}
		for e := range entries(tx) {
			p.advance(mainRevision(e.key))
			lastPage := uint32((uintptr(unsafe.Pointer(&e.value[len(e.value)-1])) - info.Data) / uintptr(info.PageSize))
			covers := func(x extent) bool { return x.page <= lastPage && lastPage < x.page+x.pages }
			if recent := p.extents[max(0, p.requested-2*prefetchExtents):p.requested]; !slices.ContainsFunc(recent, covers) {
				t.Fatalf("page %d of revision %d is not among the latest requests: %v", lastPage, mainRevision(e.key), recent)
			}
		}
		return nil
	}))
}

func TestPrefetchingSurvivesDamagedBranches(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Corpus(t, 1)[0], 0))
	path := aged(t, r, 0)
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	defer file.Close()
	must(t, transact(path, false, func(tx *bolt.Tx) error { // It returns a panic as an error.
		root, page := uint64(tx.Bucket(keyBucket).Root()), make([]byte, tx.DB().Info().PageSize)
		_, err := file.ReadAt(page, int64(root)*int64(len(page)))
		must(t, err)
		for i := range 200 {
			damaged := slices.Clone(page)
			damaged[r.IntN(100)] = byte(r.Uint32())
			for at := pageHeaderSize; i == 0 && at < len(page); at += elementSize { // The root is its own child.
				binary.NativeEndian.PutUint64(damaged[at+elementPageAt:], root)
			}
			_, err := file.WriteAt(damaged, int64(root)*int64(len(page)))
			must(t, err)
			p := prefetcher{tx: tx, extents: findExtents(tx)}
			p.advance(1 << 62)
		}
		return nil
	}))
}
