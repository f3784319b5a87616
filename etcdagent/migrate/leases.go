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

// leaseKeeper copies the source's leases to the target with the same IDs and TTLs, and keeps them alive, so that only
// the replay deletes keys. It never revokes a lease, because a revocation cannot be made conditional on the state key.
// Instead, the replay deletes the keys of a lease that has ended in the source, and the lease then expires.
type leaseKeeper struct {
	replica.LeaseCopier
	source *replica.Member
	// copyAll also grants the leases without keys, which a client may be about to use.
	copyAll bool
	// keepEnded keeps renewing leases that have ended in the source, until the replay (applied) has passed their end.
	keepEnded bool
	applied   *atomic.Int64

	mu sync.Mutex
	// ended maps each of those leases to a source revision by which it had ended.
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

// selectRenewals returns the target's leases (have) that the source still has (want), or that keepEnded retains.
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
