package migrate

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

// leaseInterval is a quarter of etcd's shortest TTL.
const leaseInterval = 500 * time.Millisecond

// leaseKeeper gives the target the source's leases with their IDs and TTLs, and renews them, so that keys are deleted
// only by the replay. It revokes none, because a revocation cannot be conditional on the state: a lease that has ended
// in the source loses its keys and then expires.
type leaseKeeper struct {
	replica.LeaseCopier
	source *replica.Member
	// copyAll also grants the leases without keys, which a client may be about to use.
	copyAll bool
	// keepEnded renews the leases that only the target has, until applied has passed their end.
	keepEnded bool
	applied   *atomic.Int64

	mu sync.Mutex
	// ended has a revision of the source by which each such lease had ended.
	ended map[int64]int64
}

func newLeaseKeeper(source, target *replica.Member) *leaseKeeper {
	return &leaseKeeper{LeaseCopier: replica.LeaseCopier{Target: target, TTL: source.LeaseTTL}, source: source}
}

func (k *leaseKeeper) sync(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	have, targetErr := k.Target.LeaseIDs(ctx)
	want, sourceErr := k.source.LeaseIDs(ctx)
	revision, revisionErr := k.source.Revision(ctx)
	if err := cmp.Or(targetErr, sourceErr, revisionErr); err != nil {
		return err
	}
	if err := k.Target.Renew(ctx, k.selectRenewals(have, want, revision)); err != nil || !k.copyAll {
		return err
	}
	maps.DeleteFunc(want, func(id int64, _ bool) bool { return have[id] })
	return replica.EachLease(ctx, maps.Keys(want), k.Copy)
}

func (k *leaseKeeper) selectRenewals(have, want map[int64]bool, revision int64) (ids []int64) {
	ended := map[int64]int64{}
	for id := range have {
		if !want[id] && k.keepEnded {
			ended[id] = cmp.Or(k.ended[id], revision)
		}
		if want[id] || k.keepEnded && k.applied.Load() < ended[id] {
			ids = append(ids, id)
		}
	}
	k.ended = ended
	return ids
}
