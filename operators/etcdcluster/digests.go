package etcdcluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// digestsMaxAge limits how often members are hashed, which blocks their writes while they read the whole database.
const digestsMaxAge = 10 * time.Minute

// digests are the hashes of the members at one revision, by member ID.
type digests struct {
	byMember map[uint64]string
	read     time.Time
}

// hasInconsistentMember reports whether a member that does not serve has last exited because a peer has other data.
func (s *session) hasInconsistentMember(o plan.Observed) bool {
	for i, slot := range o.Workload.Slots {
		serves := func(p plan.Probe) bool { return p.Linearized && p.Endpoint == s.target.ClientURL(int32(i)) }
		if slot.Pod != nil && slot.Pod.Fault == plan.InconsistentData && !slices.ContainsFunc(o.Probes, serves) {
			return true
		}
	}
	return false
}

// addDigests sets each probe's Digest to a hash at a common revision, which is comparable even while clients write.
func (s *session) addDigests(ctx context.Context, probes []plan.Probe) {
	serving := slices.DeleteFunc(slices.Clone(probes), func(p plan.Probe) bool { return !p.Linearized })
	cached := &s.state.digests
	isNew := func(p plan.Probe) bool { return cached.byMember[p.MemberID] == "" }
	if s.Clock.Since(cached.read) > digestsMaxAge || slices.ContainsFunc(serving, isNew) {
		*cached = digests{s.readDigests(ctx, serving), s.Clock.Now()}
	}
	for i := range probes {
		probes[i].Digest = cached.byMember[probes[i].MemberID]
	}
}

// readDigests hashes the members at their lowest revision. It returns nil if a member fails or a compaction intervenes,
// because a hash covers the history since the last compaction.
func (s *session) readDigests(ctx context.Context, serving []plan.Probe) map[uint64]string {
	var revision, compacted int64
	for i, p := range serving {
		if i == 0 || p.Revision < revision {
			revision = p.Revision
		}
	}
	byMember := map[uint64]string{}
	for i, p := range serving {
		hash, err := s.hashAt(ctx, p.Endpoint, revision)
		if err != nil || i > 0 && hash.CompactRevision != compacted {
			return nil
		}
		compacted, byMember[hash.Header.MemberId] = hash.CompactRevision, fmt.Sprintf("%d/%x", revision, hash.Hash)
	}
	return byMember
}

func (s *session) hashAt(ctx context.Context, endpoint string, revision int64) (*etcdserverpb.HashKVResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout)
	defer cancel()
	c, err := s.access.Connect(ctx, endpoint)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return etcdserverpb.NewMaintenanceClient(c.ActiveConnection()).HashKV(ctx, &etcdserverpb.HashKVRequest{Revision: revision})
}
