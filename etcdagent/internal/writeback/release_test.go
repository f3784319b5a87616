package writeback

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestRemoveAllShrinksLargeFilesAndFollowsNoLink(t *testing.T) {
	const size = cachedBytes + 3*releaseBytes
	dir, outside := filepath.Join(t.TempDir(), "scratch"), filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "nested"), 0o700), os.Symlink(outside, filepath.Join(dir, "link")))
	want := map[string]int64{filepath.Join(dir, "nested", "db"): cachedBytes, outside: size}
	files := map[string]*os.File{}
	for path := range want {
		file, err := os.Create(path)
		require.NoError(t, err, file.Truncate(size))
		defer file.Close()
		files[path] = file
	}

	require.NoError(t, RemoveAll(dir), RemoveAll(dir))
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want the directory to be gone", err)
	}
	for path, file := range files {
		if info, err := file.Stat(); err != nil || info.Size() != want[path] {
			t.Errorf("%s: got %+v and %v, want %d bytes", path, info, err, want[path])
		}
	}
}
