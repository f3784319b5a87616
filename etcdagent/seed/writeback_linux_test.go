package seed

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// A member's volume may share its disk with the members of other clusters.
func TestCopiesLeaveNoBurstOfWritesForTheDisk(t *testing.T) {
	const maxDirtyMiB = 40
	data, dir := bytes.Repeat([]byte("seven b"), 10<<20), t.TempDir()
	downloaded, copied := filepath.Join(dir, "downloaded"), filepath.Join(dir, "copied")
	must(t, save(bytes.NewReader(data), downloaded, int64(len(data)), func() {}), copyUnchanged(downloaded, copied))
	for _, path := range []string{downloaded, copied} {
		if dirty := etcdtest.DirtyMiB(t, path); dirty > maxDirtyMiB {
			t.Errorf("%d MiB of %s are dirty, want at most %d", dirty, path, maxDirtyMiB)
		}
		got, err := os.ReadFile(path)
		if must(t, err); !bytes.Equal(got, data) {
			t.Errorf("%s differs from its source", path)
		}
	}
}
