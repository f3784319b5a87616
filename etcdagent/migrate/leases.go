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

// leaseInterval is how often leases are renewed in the target: four times within etcd's minimum TTL of 2 seconds.
const leaseInterval = 500 * time.Millisecond

// leaseKeeper copies the source cluster's leases to the target and renews them there, so that a key is deleted only when
// its deletion is replayed from the source. It lets ended leases expire instead of revoking them: etcd cannot make a
// revocation conditional, so a delayed one could delete keys after clients have switched to the target.
type leaseKeeper struct {
	replica.LeaseCopier
	source *replica.Member
	// copyAllLeases makes sync copy every lease. Otherwise a lease is copied only when a copied key needs it.
	copyAllLeases bool
	// renewUntilReplayed keeps renewing a lease that has ended in the source, until its keys' deletion is replayed.
	renewUntilReplayed bool
	replayedRevision   *atomic.Int64 // the last source revision that was written to the target

	mu sync.Mutex
	// endRevisions maps the ID of each ended lease to the source revision at which it was first found missing.
	endRevisions map[int64]int64
}

func newLeaseKeeper(source, target *replica.Member) *leaseKeeper {
	return &leaseKeeper{Target: target, TTL: source.LeaseTTL, source: source}
}

// sync renews the target's leases and, with copyAllLeases, grants those that only the source has.
func (k *leaseKeeper) sync(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	inTarget, targetErr := k.Target.LeaseIDs(ctx)
	inSource, sourceErr := k.source.LeaseIDs(ctx)
	sourceRevision, revisionErr := k.source.Revision(ctx)
	if err := cmp.Or(targetErr, sourceErr, revisionErr); err != nil {
		return err
	}
	if err := k.Target.Renew(ctx, k.trackLeasesToRenew(inTarget, inSource, sourceRevision)); err != nil || !k.copyAllLeases {
		return err
	}
	maps.DeleteFunc(inSource, func(id int64, _ bool) bool { return inTarget[id] })
	return replica.EachLease(ctx, maps.Keys(inSource), k.Copy)
}

// trackLeasesToRenew updates endRevisions, and returns the IDs of the leases to renew in the target.
func (k *leaseKeeper) trackLeasesToRenew(inTarget, inSource map[int64]bool, sourceRevision int64) (ids []int64) {
	endRevisions := map[int64]int64{}
	for id := range inTarget {
		if !inSource[id] && k.renewUntilReplayed {
			endRevisions[id] = cmp.Or(k.endRevisions[id], sourceRevision)
		}
		if inSource[id] || k.renewUntilReplayed && k.replayedRevision.Load() < endRevisions[id] {
			ids = append(ids, id)
		}
	}
	k.endRevisions = endRevisions
	return ids
}
