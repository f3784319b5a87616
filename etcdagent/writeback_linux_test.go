package etcdagent_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// dirtyMiB returns how much of a file has not been sent to the disk, or 0 if the kernel does not report that.
func dirtyMiB(t *testing.T, path string) int {
	t.Helper()
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	var stat unix.Cachestat_t
	if err := unix.Cachestat(uint(file.Fd()), &unix.CachestatRange{}, &stat, 0); err != nil {
		t.Logf("cannot count dirty pages, which needs Linux 6.5: %v", err)
	}
	return int(stat.Dirty) * os.Getpagesize() >> 20
}

func TestRestoreLeavesNoBurstOfWritesForTheDisk(t *testing.T) {
	t.Parallel()
	const liveMiB, maxDirtyMiB = 56, 40
	r := newRig(t, etcdtest.Options{Flags: []string{"--unsafe-no-fsync"}})
	write := func(mib int) (revision int64) {
		for i := range 4 * mib {
			revision = r.put(fmt.Sprint("key-", i), strings.Repeat("v", 1<<18))
		}
		return revision
	}
	snapshot := write(liveMiB)
	agent := r.startAgent()
	agent.catchUp()
	write(liveMiB / 2)
	agent.catchUpAndStop()

	results := map[string]restore.Result{}
	for name, request := range map[string]restore.Request{
		"downloaded": {Revision: snapshot, KeepHistory: true}, "replayed": {KeepHistory: true}, "compacted": {},
	} {
		path := filepath.Join(t.TempDir(), "db")
		result, err := r.backup().Restore(t.Context(), request, path)
		must(t, err)
		if dirty := dirtyMiB(t, path); dirty > maxDirtyMiB {
			t.Errorf("%d MiB of the %s database are dirty, want at most %d", dirty, name, maxDirtyMiB)
		}
		results[name] = result
	}
	if kept, compacted := results["replayed"], results["compacted"]; kept.Hash != compacted.Hash || kept.SizeBytes <= compacted.SizeBytes {
		t.Errorf("got %+v with the history and %+v without, want the same hash and a larger file", kept, compacted)
	}
}
