package writeback

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestRemoveAllShrinksOnlyWhatNothingElseUses(t *testing.T) {
	const size = cachedBytes + 3*releaseBytes
	for name, test := range map[string]struct {
		use  func(t *testing.T, path string)
		want int64
	}{
		"unused": {func(*testing.T, string) {}, cachedBytes},
		"hard link": {func(t *testing.T, path string) {
			require.NoError(t, os.Link(path, filepath.Join(t.TempDir(), "copy")))
		}, size},
		"symbolic link": {func(t *testing.T, path string) {
			outside := filepath.Join(t.TempDir(), "db")
			require.NoError(t, os.Rename(path, outside), os.Symlink(outside, path))
		}, size},
		"open": {func(t *testing.T, path string) {
			file, err := os.Open(path)
			require.NoError(t, err)
			t.Cleanup(func() { file.Close() })
		}, size},
		"mapped": {func(t *testing.T, path string) {
			file, err := os.Open(path)
			require.NoError(t, err)
			data, err := unix.Mmap(int(file.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
			require.NoError(t, err, file.Close())
			t.Cleanup(func() { _ = unix.Munmap(data) })
		}, size},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "scratch")
			path := filepath.Join(dir, "nested", "db")
			require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600), os.Truncate(path, size))
			handle, err := os.OpenFile(path, unix.O_PATH, 0) // This does not open the file, but can read its size.
			require.NoError(t, err)
			defer handle.Close()
			test.use(t, path)

			require.NoError(t, RemoveAll(dir), RemoveAll(dir))
			if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("got %v, want the directory to be gone", err)
			}
			info, err := handle.Stat()
			require.NoError(t, err)
			if info.Size() != test.want {
				t.Errorf("got %d bytes, want %d", info.Size(), test.want)
			}
		})
	}
}
