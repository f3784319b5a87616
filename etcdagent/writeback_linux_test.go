package etcdagent_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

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
		if dirty := etcdtest.DirtyMiB(t, path); dirty > maxDirtyMiB {
			t.Errorf("%d MiB of the %s database are dirty, want at most %d", dirty, name, maxDirtyMiB)
		}
		results[name] = result
	}
	if kept, compacted := results["replayed"], results["compacted"]; kept.Hash != compacted.Hash || kept.SizeBytes <= compacted.SizeBytes {
		t.Errorf("got %+v with the history and %+v without, want the same hash and a larger file", kept, compacted)
	}
}
