package migrate

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestNoMemberIsDefragmentedWhileAnotherIsDown(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.Start(t, etcdtest.Options{Members: 3, Flags: []string{"--log-level=info"}})
	var members []*replica.Member
	for _, endpoint := range cluster.Endpoints() {
		member, err := new(replica.Cluster).ConnectTo(t.Context(), endpoint)
		require.NoError(t, err)
		defer member.Close()
		members = append(members, member)
	}
	defragmented := func() int { return strings.Count(cluster.Members[0].Log(), "starting defragment") }
	require.NoError(t, defragmentEach(t.Context(), members))

	cluster.Members[2].Stop()
	if err := defragmentEach(t.Context(), members); err == nil || defragmented() != 1 {
		t.Errorf("got the error %v and %d defragmentations of the first member, want an error and 1", err, defragmented())
	}
}
