package migrate

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestNoMemberIsDefragmentedWhileAnotherDoesNotServe(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.Start(t, etcdtest.Options{Members: 3, Flags: []string{"--log-level=info"}})
	members := connectToEach(t, cluster.Endpoints()...)
	require.NoError(t, defragmentEach(t.Context(), members))
	mustRefuse := func(fault string, members ...*replica.Member) {
		t.Helper()
		err := defragmentEach(t.Context(), members)
		if n := strings.Count(cluster.Members[0].Log(), "starting defragment"); err == nil || n != 1 {
			t.Fatalf("with a member that %s: got the error %v and %d defragmentations of the first, want an error and 1", fault, err, n)
		}
	}

	cluster.Members[2].Stop()
	mustRefuse("is down", members...)

	// A member that is cut off from its peers still answers a request for its status.
	other := etcdtest.Start(t, etcdtest.Options{Members: 2})
	isolated := connectToEach(t, other.Endpoints()[0])[0]
	other.Members[1].Kill()
	mustRefuse("has no leader", members[0], members[1], isolated)
}

func connectToEach(t *testing.T, endpoints ...string) (members []*replica.Member) {
	for _, endpoint := range endpoints {
		member, err := new(replica.Cluster).ConnectTo(t.Context(), endpoint)
		require.NoError(t, err)
		t.Cleanup(func() { member.Close() })
		members = append(members, member)
	}
	return members
}
