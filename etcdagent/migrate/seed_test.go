package migrate

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

func TestSplitLeavesTheHistoryBehind(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Prefix = pods
	f.fill(pods, 10)
	f.done(f.source.Delete(t.Context(), pods+"3"))
	for range 100 {
		f.put(f.source, pods+"busy", strings.Repeat("x", 100_000))
	}
	f.startSeeded()
	f.wantEqual(true)
	status, err := f.target.Status(t.Context(), f.Target.Endpoints[0])
	must(t, err)
	if status.DbSize > 1<<20 {
		t.Errorf("100 kB of current data take %d bytes in the target", status.DbSize)
	}
}

func TestOnlyASeedReplacesTheCompactionKey(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.put(f.target, database.CompactionKey, "1")
	f.Preflight = true
	_, err := Run(t.Context(), f.Options, f.log())
	wantReason(t, err, agentapi.ReasonTargetNotEmpty)
	f.Seed = true
	f.done(Run(t.Context(), f.Options, f.log()))
}
