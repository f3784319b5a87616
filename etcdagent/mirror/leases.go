package mirror

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

// A lease in the standby has the same ID as in the source, and must not expire, because its keys are deleted only when
// the source deletes them. Its TTL is therefore standbyTTL plus the real TTL, which also records the real TTL.
//
// etcd cannot change a TTL. To restore the real one, a promotion moves the keys to a temporary ("parked") lease, grants
// the original ID again, and moves them back. Each lease's TTL shows which step is next, so another replica can resume.
const (
	standbyTTL, parkedTTL, maxRealTTL = 4_000_000_000, 2_000_000_000, 1_000_000_000
	// parkedMask is XORed with a lease's ID to get the ID of its parked lease, and the reverse.
	parkedMask = 0x2d6d_6972_726f_7221
)

// write commits changes, and grants the leases that they need.
func (t *term) write(ctx context.Context, ops []*pb.RequestOp) error {
	leases := replica.LeaseCopier{Target: t.target, TTL: func(ctx context.Context, id int64) (int64, error) {
		ttl, err := t.source.LeaseTTL(ctx, id)
		return standbyTTL + min(cmp.Or(ttl, replica.EndedLeaseTTL), maxRealTTL), err
	}}
	return leases.Wrap(func(ctx context.Context, ops []*pb.RequestOp) error { return t.commit(ctx, ops...) })(ctx, ops)
}

// revokeEndedLeases revokes the leases that have ended in the source and have no keys left.
func (t *term) revokeEndedLeases(ctx context.Context) error {
	ids, targetErr := t.target.LeaseIDs(ctx)
	alive, sourceErr := t.source.LeaseIDs(ctx)
	// A revocation cannot be made conditional on leadership. confirm proves that the lists predate any promotion.
	if err := errors.Join(targetErr, sourceErr, t.confirm(ctx)); err != nil {
		return err
	}
	maps.DeleteFunc(ids, func(id int64, _ bool) bool { return alive[id] })
	return replica.EachLease(ctx, maps.Keys(ids), func(ctx context.Context, id int64) error {
		ttl, sourceErr := t.source.LeaseTTL(ctx, id) // The list may come from a member that lags.
		lease, targetErr := t.target.Lease(ctx, id)
		if err := errors.Join(sourceErr, targetErr); err != nil || ttl > 0 || len(lease.Keys) > 0 {
			return err
		}
		return t.target.Revoke(ctx, id)
	})
}

// activateLeases gives every lease its real TTL. It repeats, because a former leader may still be granting leases.
func (w writer) activateLeases(ctx context.Context) error {
	for {
		parked, err := w.moveLeases(ctx, standbyTTL, parkedTTL)
		if err != nil {
			return err
		}
		activated, err := w.moveLeases(ctx, parkedTTL, 0)
		if err != nil || parked+activated == 0 {
			return err
		}
	}
}

// moveLeases replaces each lease whose TTL is fromOffset plus a real TTL with one whose TTL is toOffset plus that real
// TTL, switching between the original and the parked ID. It returns the number of leases moved.
func (w writer) moveLeases(ctx context.Context, fromOffset, toOffset int64) (int64, error) {
	ids, err := w.target.LeaseIDs(ctx)
	if err != nil {
		return 0, err
	}
	var moved atomic.Int64
	err = replica.EachLease(ctx, maps.Keys(ids), func(ctx context.Context, id int64) error {
		lease, err := w.target.Lease(ctx, id)
		if err != nil || lease.GrantedTTL <= fromOffset || lease.GrantedTTL > fromOffset+maxRealTTL {
			return err
		}
		moved.Add(1)
		return w.moveLease(ctx, lease, lease.GrantedTTL-fromOffset+toOffset)
	})
	return moved.Load(), err
}

func (w writer) moveLease(ctx context.Context, lease *pb.LeaseTimeToLiveResponse, ttl int64) error {
	next := lease.ID ^ parkedMask
	if err := w.target.Grant(ctx, next, ttl); err != nil {
		return err
	}
	for keys := range slices.Chunk(lease.Keys, replica.MaxBatchOps) {
		var ops []*pb.RequestOp
		for _, key := range keys {
			ops = append(ops, replica.PutOp(&pb.PutRequest{Key: key, Lease: next, IgnoreValue: true}))
		}
		if err := w.commit(ctx, ops...); err != nil {
			return err
		}
	}
	if err := w.confirm(ctx); err != nil { // A former leader stops here even if the lease had no keys.
		return err
	}
	return w.target.Revoke(ctx, lease.ID)
}
