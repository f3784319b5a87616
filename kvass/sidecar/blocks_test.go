package sidecar

import (
	"os"
	"path/filepath"
	"testing"
)

func TestBlocksAreSavedWhenAllAreUploaded(t *testing.T) {
	folder := t.TempDir()
	put := func(name, text string) {
		t.Helper()
		path := filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(when string, want bool) {
		t.Helper()
		if got, err := hasUnshippedBlocks(folder); err != nil || got != want {
			t.Errorf("%s: %v, %v", when, got, err)
		}
	}
	put("wal/00000000", "")
	expect("no blocks", false)
	put("01JF00000000000000000000AA/meta.json", "{}")
	expect("a block, and nothing uploaded yet", true)
	put(shipperMetaFile, `{"version": 1, "uploaded": ["01JF00000000000000000000AA"]}`)
	expect("all is uploaded", false)
	put("01JF00000000000000000000BB/meta.json", "{}")
	expect("a new block", true)
	put(shipperMetaFile, `{"version": 1, "uplo`)
	if got, err := hasUnshippedBlocks(folder); err == nil || !got {
		t.Errorf("a broken list is taken for %v, %v", got, err)
	}
}
