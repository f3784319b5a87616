package migrate

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// leaseInterval is a quarter of etcd's shortest TTL.
	leaseInterval = 500 * time.Millisecond
	// endedLeaseTTL is given to a lease that has ended in the source, until the deletion of its keys is replayed.
	endedLeaseTTL = 60
)

// leaseKeeper gives the target the source's leases with their IDs and TTLs, and renews them, so that keys are deleted
// only by the replay. It revokes none, because a revocation cannot be conditional on the state: a lease that has ended
// in the source loses its keys and then expires.
type leaseKeeper struct {
	source, target *cluster
	// copyAll also grants the leases without keys, which a client may be about to use.
	copyAll bool
	// keepEnded renews the leases that only the target has, until applied has passed their end.
	keepEnded bool
	applied   *atomic.Int64

	mu sync.Mutex
	// ended has a revision of the source by which each such lease had ended.
	ended map[int64]int64
}

func isLeaseMissing(err error) bool { return errors.Is(err, rpctypes.ErrLeaseNotFound) }

func (c *cluster) listLeases(ctx context.Context) (map[int64]bool, error) {
	response, err := call(ctx, c, c.leases.LeaseLeases, &pb.LeaseLeasesRequest{})
	ids := map[int64]bool{}
	for _, lease := range response.GetLeases() {
		ids[lease.ID] = true
	}
	return ids, err
}

func (k *leaseKeeper) sync(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	have, targetErr := k.target.listLeases(ctx)
	// A member lists the leases that it knows, and the read makes it current.
	_, readErr := k.source.revision(ctx)
	want, sourceErr := k.source.listLeases(ctx)
	revision, revisionErr := k.source.revision(ctx)
	if err := cmp.Or(targetErr, readErr, sourceErr, revisionErr); err != nil {
		return err
	}
	if err := k.target.renew(ctx, k.selectRenewals(have, want, revision)); err != nil || !k.copyAll {
		return err
	}
	for id := range want {
		if !have[id] {
			if err := k.grant(ctx, id); err != nil {
				return err
			}
		}
	}
	return nil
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

// grantFor grants the leases of operations that have failed for the lack of one.
func (k *leaseKeeper) grantFor(ctx context.Context, ops []*pb.RequestOp) error {
	granted := map[int64]bool{0: true}
	for _, op := range ops {
		if id := op.GetRequestPut().GetLease(); !granted[id] {
			granted[id] = true
			if err := k.grant(ctx, id); err != nil {
				return err
			}
		}
	}
	return nil
}

func (k *leaseKeeper) grant(ctx context.Context, id int64) error {
	ttl, err := k.source.LeaseTTL(ctx, id)
	if err != nil {
		return err
	}
	return k.target.grant(ctx, id, cmp.Or(ttl, endedLeaseTTL))
}

func (c *cluster) grant(ctx context.Context, id, ttl int64) error {
	_, err := call(ctx, c, c.leases.LeaseGrant, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
	if errors.Is(err, rpctypes.ErrLeaseExist) {
		return nil
	}
	return err
}

func (c *cluster) renew(ctx context.Context, ids []int64) error {
	if len(ids) == 0 {
		return nil
	}
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	stream, err := c.leases.LeaseKeepAlive(ctx)
	if err != nil {
		return c.explain(err)
	}
	go func() {
		for _, id := range ids {
			if stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) != nil {
				return // Receiving reports the cause.
			}
		}
	}()
	for range ids {
		if _, err := stream.Recv(); err != nil {
			return agentapi.Refuse(agentapi.ReasonEtcdUnreachable, "renewing leases in %s: %v", c.name, err)
		}
	}
	return nil
}
