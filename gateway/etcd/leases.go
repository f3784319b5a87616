package etcd

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

// A lease has no key to route by, so it is granted in the default route's (home) cluster. Another cluster that stores a
// key with that lease gets a copy with the same ID and TTL, to which keep-alives and revocations are passed on.

const (
	leaseService = "/etcdserverpb.Lease/"
	// maxLeaseCopies bounds the copies that are remembered. Forgetting one only repeats its grant.
	maxLeaseCopies = 4096
	// maxRenewals bounds the keep-alives of copies that are in flight for one stream.
	maxRenewals  = 64
	renewTimeout = 5 * time.Second
)

type leaseCopy struct {
	cluster *backend.Cluster
	id      int64
}

// leaseCopies remembers the earliest time at which each copy of a lease can expire.
type leaseCopies struct {
	mu    sync.Mutex
	until map[leaseCopy]time.Time
}

func (l *leaseCopies) exists(c leaseCopy) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().Before(l.until[c])
}

func (l *leaseCopies) set(c leaseCopy, until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.until == nil || len(l.until) >= maxLeaseCopies {
		l.until = map[leaseCopy]time.Time{}
	}
	l.until[c] = until
}

// shareLeases prepares the other clusters for a request that attaches or revokes a lease.
func (e *exchange) shareLeases(ctx context.Context, table *routing.Table, target *backend.Cluster) (err error) {
	for _, op := range e.parsed.Ops {
		switch {
		case op.Lease == 0:
		case op.Kind == wire.LeaseRevoke:
			err = e.revokeCopies(ctx, table, op.Lease)
		case target != table.Home():
			err = e.copyLease(ctx, table.Home(), leaseCopy{target, op.Lease})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (e *exchange) copyLease(ctx context.Context, home *backend.Cluster, c leaseCopy) error {
	if e.leases.exists(c) {
		return nil
	}
	now, lease := time.Now(), &pb.LeaseTimeToLiveResponse{}
	err := home.Call(ctx, leaseService+"LeaseTimeToLive", e.caller, &pb.LeaseTimeToLiveRequest{ID: c.id}, lease)
	if err != nil || lease.TTL < 0 { // The lease does not exist; the target cluster will report that.
		return err
	}
	grant := &pb.LeaseGrantRequest{ID: c.id, TTL: lease.GrantedTTL}
	err = c.cluster.Call(ctx, leaseService+"LeaseGrant", e.caller, grant, &pb.LeaseGrantResponse{})
	if err != nil && !errors.Is(err, rpctypes.ErrGRPCLeaseExist) {
		return err
	}
	e.leases.set(c, now.Add(time.Duration(lease.TTL)*time.Second))
	return nil
}

func (e *exchange) revokeCopies(ctx context.Context, table *routing.Table, id int64) error {
	for _, cluster := range table.Others() {
		e.leases.set(leaseCopy{cluster, id}, time.Time{})
		err := cluster.Call(ctx, leaseService+"LeaseRevoke", e.caller, &pb.LeaseRevokeRequest{ID: id}, &pb.LeaseRevokeResponse{})
		if err != nil && status.Code(err) != codes.NotFound {
			return err
		}
	}
	return nil
}

// keepAlive forwards a stream of keep-alives. The home cluster responds, and never waits for the others.
func (c *call) keepAlive() (http.Header, error) {
	d := &duplex{call: c, table: c.router.Table()}
	d.forward = func(upstream io.Reader, prefix wire.Prefix) error { return c.copyMessage(upstream, prefix, nil) }
	renewals := make(chan struct{}, maxRenewals)
	return d.run(func(framed []byte) error {
		for _, cluster := range d.table.Others() {
			select {
			case renewals <- struct{}{}:
				go func() {
					c.renewCopy(leaseCopy{cluster, wire.LeaseID(framed[wire.PrefixSize:])})
					<-renewals
				}()
			default: // Skipping is safe: the client sends three keep-alives per TTL.
			}
		}
		d.sendTo(d.table.Home(), framed)
		return nil
	})
}

// renewCopy renews a lease copy. It has its own context, since the client may close its stream after one keep-alive.
func (c *call) renewCopy(l leaseCopy) {
	ctx, cancel := context.WithTimeout(context.Background(), renewTimeout)
	defer cancel()
	request := &pb.LeaseKeepAliveRequest{ID: l.id}
	// The cluster may have no copy, and the next keep-alive tries again.
	_ = l.cluster.Call(ctx, leaseService+"LeaseKeepAlive", c.caller, request, &pb.LeaseKeepAliveResponse{})
}
