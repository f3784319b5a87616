package etcdagent_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestDailySnapshotOutlivesItsDeltas(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.options.Chains, r.options.Daily = 1, 1
	first := r.put("key", "first of the day")
	agent := r.startAgent()
	agent.catchUp()
	var last int64
	for i := range 3 {
		last = r.put("key", fmt.Sprint(i))
		agent.catchUp()
		agent.snapshot(fmt.Sprint(i))
	}
	agent.waitFor(func(s agentapi.BackupStatus) bool { return s.OldestRevision == last })
	agent.stop()

	r.options.Chains = 8 // The archived snapshot does not become a chain again.
	agent = r.startAgent()
	agent.snapshot("more chains")
	agent.catchUpAndStop()
	chains := r.chains()
	if slices.ContainsFunc(chains, func(c restore.Chain) bool { return c.Problem != nil }) || chains[0].LastRevision != first {
		t.Fatalf("got the chains %+v", chains)
	}
	r.wantRestored(restore.Request{Revision: first}, first)
	r.wantRestored(restore.Request{}, last)
	_, err := r.verify(restore.Request{Time: chains[0].Time.Add(time.Millisecond)})
	wantReason(t, err, agentapi.ReasonOutOfRange)
}
