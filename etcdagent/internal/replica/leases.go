package replica

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sync/errgroup"
)

const (
	// EndedLeaseTTL is given to a lease that has ended in the source, until the deletion of its keys is replayed.
	EndedLeaseTTL    = 60
	leaseConcurrency = 16
)

// LeaseCopier grants leases in the target with the IDs that they have in the source.
type LeaseCopier struct {
	Target *Member
	// TTL returns the TTL for a lease, or 0 for EndedLeaseTTL. It is called concurrently.
	TTL func(ctx context.Context, id int64) (int64, error)
}

// Copy grants one lease, unless the target has it.
func (c LeaseCopier) Copy(ctx context.Context, id int64) error {
	ttl, err := c.TTL(ctx, id)
	if err != nil {
		return err
	}
	return c.Target.Grant(ctx, id, cmp.Or(ttl, EndedLeaseTTL))
}

// CopyFor grants the leases that operations use.
func (c LeaseCopier) CopyFor(ctx context.Context, ops []*pb.RequestOp) error {
	ids := map[int64]bool{}
	for _, op := range ops {
		ids[op.GetRequestPut().GetLease()] = true
	}
	delete(ids, 0)
	return EachLease(ctx, maps.Keys(ids), c.Copy)
}

// Wrap returns a WriteFunc that calls write and, if a lease is missing, grants the leases and calls write again.
func (c LeaseCopier) Wrap(write WriteFunc) WriteFunc {
	return func(ctx context.Context, ops []*pb.RequestOp) error {
		if err := write(ctx, ops); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return err
		}
		if err := c.CopyFor(ctx, ops); err != nil {
			return err
		}
		return write(ctx, ops)
	}
}

// EachLease visits leases, several at a time.
func EachLease(ctx context.Context, ids iter.Seq[int64], visit func(context.Context, int64) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(leaseConcurrency)
	for id := range ids {
		group.Go(func() error { return visit(ctx, id) })
	}
	return group.Wait()
}

// LeaseIDs lists the leases. It first makes a linearizable read, so that the member has applied all earlier grants.
func (m *Member) LeaseIDs(ctx context.Context) (map[int64]bool, error) {
	if _, err := m.Revision(ctx); err != nil {
		return nil, err
	}
	response, err := Call(ctx, m, m.leases.LeaseLeases, &pb.LeaseLeasesRequest{})
	ids := map[int64]bool{}
	for _, lease := range response.GetLeases() {
		ids[lease.ID] = true
	}
	return ids, err
}

// Lease returns a lease with its keys. Its GrantedTTL is 0 if it has ended.
func (m *Member) Lease(ctx context.Context, id int64) (*pb.LeaseTimeToLiveResponse, error) {
	return Call(ctx, m, m.leases.LeaseTimeToLive, &pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
}

// LeaseTTL returns the TTL with which a lease was granted, or 0 if it has ended.
func (m *Member) LeaseTTL(ctx context.Context, id int64) (int64, error) {
	response, err := Call(ctx, m, m.leases.LeaseTimeToLive, &pb.LeaseTimeToLiveRequest{ID: id})
	return response.GetGrantedTTL(), ignore(err, rpctypes.ErrLeaseNotFound)
}

// Grant creates a lease unless it exists.
func (m *Member) Grant(ctx context.Context, id, ttl int64) error {
	_, err := Call(ctx, m, m.leases.LeaseGrant, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
	return ignore(err, rpctypes.ErrLeaseExist)
}

// Revoke ends a lease if it exists.
func (m *Member) Revoke(ctx context.Context, id int64) error {
	_, err := Call(ctx, m, m.leases.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id})
	return ignore(err, rpctypes.ErrLeaseNotFound)
}

// Renew restarts the TTLs of leases.
func (m *Member) Renew(ctx context.Context, ids []int64) error {
	if len(ids) == 0 {
		return nil
	}
	ctx, cancel := WithTimeout(ctx, RequestTimeout)
	defer cancel()
	stream, err := m.leases.LeaseKeepAlive(ctx)
	if err != nil {
		return m.Explain("renewing leases in", err)
	}
	go func() {
		for _, id := range ids {
			if stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) != nil {
				return // Receiving reports the cause.
			}
		}
	}()
	for i := 0; i < len(ids) && err == nil; i++ {
		_, err = stream.Recv()
	}
	return m.Explain("renewing leases in", err)
}
