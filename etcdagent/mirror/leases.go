package mirror

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sync/errgroup"
)

// A lease of the standby has the source's ID, and must not expire: its keys are deleted when the source deletes them.
// Its TTL is standbyTTL plus the real one, which therefore needs no record.
//
// etcd cannot change a TTL. A promotion moves the keys to a parked lease, grants the ID again, and moves them back. The
// TTL of each lease shows which step is next, so another replica can resume.
const (
	standbyTTL, parkedTTL, maxRealTTL = 4_000_000_000, 2_000_000_000, 1_000_000_000
	// parkedMask maps the ID of a lease to that of its parked one, and back.
	parkedMask = 0x2d6d_6972_726f_7221
	// endedTTL stands in for the TTL of a lease that the source no longer has.
	endedTTL = 60

	maxCachedLeases  = 100_000
	leaseConcurrency = 16
)

// leaseCache has IDs of leases that exist in the target.
type leaseCache struct {
	mu  sync.Mutex
	ids map[int64]bool
}

func (c *leaseCache) has(id int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ids[id]
}

func (c *leaseCache) set(id int64, exists bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ids == nil || len(c.ids) >= maxCachedLeases {
		c.ids = map[int64]bool{}
	}
	c.ids[id] = exists
}

// grantLeases creates the leases that the changes need.
func (t *term) grantLeases(ctx context.Context, events []*mvccpb.Event) error {
	var ids []int64
	for _, event := range events {
		if id := event.Kv.Lease; id != 0 && !t.leases.has(id) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return eachLease(ctx, ids, func(ctx context.Context, id int64) error {
		lease, err := t.source.lease(ctx, id, false)
		if err != nil {
			return err
		}
		if err := t.target.grant(ctx, id, standbyTTL+min(cmp.Or(lease.GrantedTTL, endedTTL), maxRealTTL)); err != nil {
			return err
		}
		t.leases.set(id, true)
		return nil
	})
}

// collectLeases revokes the leases that have ended in the source and have no keys left.
func (t *term) collectLeases(ctx context.Context) error {
	ids, targetErr := t.target.leaseIDs(ctx)
	alive, sourceErr := t.source.leaseIDs(ctx)
	// etcd cannot fence a revocation. The confirmation proves that the list predates any promotion.
	if err := errors.Join(targetErr, sourceErr, t.confirm(ctx)); err != nil {
		return err
	}
	ids = slices.DeleteFunc(ids, func(id int64) bool {
		_, found := slices.BinarySearch(alive, id)
		return found
	})
	return eachLease(ctx, ids, func(ctx context.Context, id int64) error {
		original, sourceErr := t.source.lease(ctx, id, false) // The list may come from a member that lags.
		lease, targetErr := t.target.lease(ctx, id, true)
		if err := errors.Join(sourceErr, targetErr); err != nil || original.GrantedTTL > 0 || len(lease.Keys) > 0 {
			return err
		}
		t.leases.set(id, false)
		return t.target.revoke(ctx, id)
	})
}

// activateLeases gives every lease its real TTL. It repeats, because a fenced replica may still grant a lease.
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

// moveLeases replaces each lease whose TTL is based on from by its counterpart, and returns their number.
func (w writer) moveLeases(ctx context.Context, from, to int64) (int64, error) {
	ids, err := w.target.leaseIDs(ctx)
	if err != nil {
		return 0, err
	}
	var moved atomic.Int64
	err = eachLease(ctx, ids, func(ctx context.Context, id int64) error {
		lease, err := w.target.lease(ctx, id, true)
		if err != nil || lease.GrantedTTL <= from || lease.GrantedTTL > from+maxRealTTL {
			return err
		}
		moved.Add(1)
		return w.moveLease(ctx, lease, lease.GrantedTTL-from+to)
	})
	return moved.Load(), err
}

func (w writer) moveLease(ctx context.Context, lease *pb.LeaseTimeToLiveResponse, ttl int64) error {
	next := lease.ID ^ parkedMask
	if err := w.target.grant(ctx, next, ttl); err != nil {
		return err
	}
	for keys := range slices.Chunk(lease.Keys, maxBatchOps) {
		var ops []*pb.RequestOp
		for _, key := range keys {
			ops = append(ops, putOp(&pb.PutRequest{Key: key, Lease: next, IgnoreValue: true}))
		}
		if err := w.commit(ctx, ops...); err != nil {
			return err
		}
	}
	if err := w.confirm(ctx); err != nil { // A fenced replica stops here even if the lease had no keys.
		return err
	}
	return w.target.revoke(ctx, lease.ID)
}

func eachLease(ctx context.Context, ids []int64, visit func(context.Context, int64) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(leaseConcurrency)
	for _, id := range ids {
		group.Go(func() error { return visit(ctx, id) })
	}
	return group.Wait()
}

// lease has a GrantedTTL of 0 if it does not exist.
func (m *member) lease(ctx context.Context, id int64, keys bool) (*pb.LeaseTimeToLiveResponse, error) {
	return call(ctx, m, "reading a lease from", m.leases.LeaseTimeToLive, &pb.LeaseTimeToLiveRequest{ID: id, Keys: keys})
}

// leaseIDs are sorted. The linearizable read before them makes the member apply all earlier grants.
func (m *member) leaseIDs(ctx context.Context) ([]int64, error) {
	if _, err := m.mark(ctx); err != nil {
		return nil, err
	}
	response, err := call(ctx, m, "listing the leases of", m.leases.LeaseLeases, &pb.LeaseLeasesRequest{})
	var ids []int64
	for _, lease := range response.GetLeases() {
		ids = append(ids, lease.ID)
	}
	slices.Sort(ids)
	return ids, err
}

func (m *member) grant(ctx context.Context, id, ttl int64) error {
	_, err := call(ctx, m, "granting a lease in", m.leases.LeaseGrant, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
	if errors.Is(err, rpctypes.ErrLeaseExist) {
		return nil
	}
	return err
}

func (m *member) revoke(ctx context.Context, id int64) error {
	_, err := call(ctx, m, "revoking a lease in", m.leases.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return err
}
