package migrate

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/etcdagent/internal/source"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// callTimeout is longer than etcd's own timeout of a request.
const callTimeout = 15 * time.Second

// cluster is a connection to one member of the source or the target.
type cluster struct {
	*source.Member
	// name is for messages, such as "the source at https://10.0.0.1:2379".
	name string
	// id is hexadecimal.
	id          string
	kv          pb.KVClient
	leases      pb.LeaseClient
	maintenance pb.MaintenanceClient
}

// connect returns a member that has a quorum. It starts with a random one, so that retries avoid a slow member.
func connect(ctx context.Context, role string, e agentapi.Etcd) (_ *cluster, err error) {
	for _, i := range rand.Perm(len(e.Endpoints)) {
		var c *cluster
		if c, err = connectMember(ctx, role, e.Endpoints[i], e.CredentialsDir); err == nil {
			return c, nil
		}
	}
	return nil, err
}

func connectMember(ctx context.Context, role, endpoint, credentialsDir string) (*cluster, error) {
	member, err := source.Connect(ctx, endpoint, credentialsDir)
	if err != nil {
		return nil, err
	}
	mark, err := member.Mark(ctx)
	if err != nil {
		member.Close()
		return nil, err
	}
	conn := member.Conn()
	return &cluster{
		Member: member, name: fmt.Sprintf("the %s at %s", role, endpoint), id: mark.ClusterID,
		kv: pb.NewKVClient(conn), leases: pb.NewLeaseClient(conn), maintenance: pb.NewMaintenanceClient(conn),
	}, nil
}

func withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(clientv3.WithRequireLeader(ctx), callTimeout)
}

// call makes a request with a timeout. Its error is a Refusal that also matches etcd's errors in rpctypes.
func call[Request, Response any](ctx context.Context, c *cluster,
	method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request, options ...grpc.CallOption,
) (Response, error) {
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	response, err := method(ctx, request, options...)
	return response, c.explain(err)
}

// errTooLarge means that gRPC has rejected a request or a response for its size.
var errTooLarge = errors.New("the message is too large")

func (c *cluster) explain(err error) error {
	if err == nil {
		return nil
	}
	cause, reason := rpctypes.Error(err), agentapi.ReasonEtcdUnreachable
	refuse := func() error { return agentapi.Refuse(reason, "a request to %s failed: %v", c.name, cause) }
	switch code := status.Code(err); {
	case errors.Is(cause, rpctypes.ErrNoSpace):
		reason = agentapi.ReasonInsufficientQuota
	case errors.Is(cause, rpctypes.ErrRequestTooLarge), errors.Is(cause, rpctypes.ErrTooManyOps),
		code == codes.ResourceExhausted && !errors.Is(cause, rpctypes.ErrTooManyRequests):
		return errors.Join(agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"a request exceeds the limits of %s: %v; raise its --max-request-bytes and --max-txn-ops", c.name, cause), errTooLarge)
	case code == codes.PermissionDenied, errors.Is(cause, rpctypes.ErrUserEmpty):
		reason = agentapi.ReasonAccessDenied
	}
	return errors.Join(refuse(), cause)
}

// revision returns the cluster's revision, by a linearizable read.
func (c *cluster) revision(ctx context.Context) (int64, error) {
	response, err := call(ctx, c, c.kv.Range, &pb.RangeRequest{Key: []byte{0}, CountOnly: true})
	return response.GetHeader().GetRevision(), err
}

// compactedRevision returns the revision of the last compaction, or 0. Only a watch that fails reports it.
func (c *cluster) compactedRevision(ctx context.Context) (int64, error) {
	_, err := call(ctx, c, c.kv.Range, &pb.RangeRequest{Key: []byte{0}, CountOnly: true, Revision: 1})
	if !errors.Is(err, rpctypes.ErrCompacted) {
		return 0, err
	}
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	stream, err := pb.NewWatchClient(c.Conn()).Watch(ctx)
	if err == nil {
		create := &pb.WatchCreateRequest{Key: []byte{0}, StartRevision: 1}
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	}
	for err == nil {
		var response *pb.WatchResponse
		if response, err = stream.Recv(); err == nil && response.Canceled {
			return response.CompactRevision, nil
		}
	}
	return 0, c.explain(err)
}

func (c *cluster) compact(ctx context.Context, revision int64) error {
	_, err := call(ctx, c, c.kv.Compact, &pb.CompactionRequest{Revision: revision})
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return err
}

// every calls step at once and then after each interval, until it fails or the context ends.
func every(ctx context.Context, interval time.Duration, step func(context.Context) error) error {
	for {
		if err := step(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(interval):
		}
	}
}
