package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// RequestTimeout is longer than etcd's own timeout of a request.
	RequestTimeout = 15 * time.Second
	probeTimeout   = 3 * time.Second
	// scanTimeout is for requests that read much of the database, or transfer much over a slow link.
	scanTimeout = 2 * time.Minute
)

var (
	// ErrCompacted means that etcd no longer has a revision.
	ErrCompacted = errors.New("the revision has been compacted")
	// ErrTooLarge means that etcd or gRPC has rejected a message for its size.
	ErrTooLarge = errors.New("the message is too large")
)

// WithTimeout returns the context of a request, which also fails when the member has no leader.
func WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(clientv3.WithRequireLeader(ctx), timeout)
}

// Call makes one request to a member with a timeout, and converts its error with Explain.
func Call[Request, Response any](ctx context.Context, m *Member,
	method func(context.Context, *Request, ...grpc.CallOption) (Response, error), request *Request,
) (Response, error) {
	ctx, cancel := WithTimeout(ctx, RequestTimeout)
	defer cancel()
	response, err := method(ctx, request)
	return response, m.Explain("sending "+reflect.TypeFor[Request]().Name()+" to", err)
}

// Explain converts an error from etcd to ErrCompacted, or to a Refusal for which errors.Is still finds etcd's error
// from rpctypes. doing describes the request for the message, such as "reading from".
func (m *Member) Explain(doing string, err error) error {
	cause, code := rpctypes.Error(err), status.Code(err)
	refuse := func(reason, remedy string) error { // %.0w wraps the cause without printing it twice.
		return fmt.Errorf("%w%.0w", agentapi.Refuse(reason, "%s %s: %v%s", doing, m.Name, cause, remedy), cause)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(cause, rpctypes.ErrCompacted):
		return ErrCompacted
	case errors.Is(cause, rpctypes.ErrNoSpace):
		return refuse(agentapi.ReasonInsufficientQuota, "; raise its --quota-backend-bytes")
	case isTooLarge(cause, code):
		return errors.Join(refuse(agentapi.ReasonInvalidConfig, "; raise its --max-request-bytes and --max-txn-ops"), ErrTooLarge)
	case code == codes.PermissionDenied, errors.Is(cause, rpctypes.ErrAuthFailed), errors.Is(cause, rpctypes.ErrUserEmpty):
		return refuse(agentapi.ReasonAccessDenied, "; the agent needs a user with the root role")
	case m.unreachableReason != "" && code != codes.Unavailable && errors.As(cause, &rpctypes.EtcdError{}):
		return refuse(agentapi.ReasonFailed, "")
	}
	return refuse(cmp.Or(m.unreachableReason, agentapi.ReasonEtcdUnreachable), "")
}

func isTooLarge(cause error, code codes.Code) bool {
	return errors.Is(cause, rpctypes.ErrRequestTooLarge) || errors.Is(cause, rpctypes.ErrTooManyOps) ||
		code == codes.ResourceExhausted && !errors.Is(cause, rpctypes.ErrTooManyRequests)
}

// Mark is the cluster's revision at a point in time: Revision includes every write acknowledged before Time.
type Mark struct {
	Time     time.Time
	Revision int64
	// ClusterID is hexadecimal.
	ClusterID string
}

// Mark returns the current Mark. It makes a linearizable read with a short timeout, which fails without quorum.
func (m *Member) Mark(ctx context.Context) (Mark, error) {
	before := time.Now().UTC()
	header, err := m.read(ctx, 0, probeTimeout)
	if err != nil {
		return Mark{}, err
	}
	return Mark{before, header.Revision, fmt.Sprintf("%x", header.ClusterId)}, nil
}

// Revision returns the cluster's revision from a linearizable read. Its timeout allows for a busy connection.
func (m *Member) Revision(ctx context.Context) (int64, error) {
	header, err := m.read(ctx, 0, RequestTimeout)
	return header.GetRevision(), err
}

// Compacted reports whether etcd has compacted past a revision.
func (m *Member) Compacted(ctx context.Context, revision int64) (bool, error) {
	_, err := m.read(ctx, revision, RequestTimeout)
	return errors.Is(err, ErrCompacted), ignore(err, ErrCompacted)
}

func (m *Member) read(ctx context.Context, revision int64, timeout time.Duration) (*pb.ResponseHeader, error) {
	ctx, cancel := WithTimeout(ctx, timeout)
	defer cancel()
	response, err := m.KV.Range(ctx, &pb.RangeRequest{Key: []byte{0}, Revision: revision, CountOnly: true})
	return response.GetHeader(), m.Explain("reading from", err)
}

// Compact removes the history before a revision, unless that is gone already.
func (m *Member) Compact(ctx context.Context, revision int64) error {
	_, err := Call(ctx, m, m.KV.Compact, &pb.CompactionRequest{Revision: revision})
	return ignore(err, ErrCompacted)
}

// Hash returns the member's hash of its content at a revision. etcd scans its database for it.
func (m *Member) Hash(ctx context.Context, revision int64) (format.Checkpoint, error) {
	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()
	response, err := m.Maintenance.HashKV(ctx, &pb.HashKVRequest{Revision: revision})
	if err != nil {
		return format.Checkpoint{}, m.Explain("getting the content hash from", err)
	}
	return format.Checkpoint{Revision: revision, CompactRevision: response.CompactRevision, Hash: response.Hash}, nil
}

func ignore(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

// Sleep returns after a duration, or with the cause when the context ends.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// Every calls step at once and then after each interval, until it fails or the context ends.
func Every(ctx context.Context, interval time.Duration, step func(context.Context) error) (err error) {
	for err == nil {
		if err = step(ctx); err == nil {
			err = Sleep(ctx, interval)
		}
	}
	return err
}
