// Package source reads from a live etcd member. It uses the gRPC API directly: clientv3's watcher buffers without
// limit, and its failover could take a snapshot from a member other than the one that proved to be current.
package source

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	requestTimeout = 3 * time.Second
	hashTimeout    = 2 * time.Minute
	// windowSize bounds what gRPC buffers for a stream.
	windowSize = 4 << 20
)

// ErrCompacted means that etcd no longer has a revision.
var ErrCompacted = errors.New("the revision has been compacted")

// Member is a connection to one member.
type Member struct {
	endpoint string
	client   *clientv3.Client
	conn     *grpc.ClientConn
}

// Connect reads the current credentials from a directory, which may be "", and connects.
func Connect(ctx context.Context, endpoint, credentialsDir string) (*Member, error) {
	config := clientv3.Config{
		Context: ctx, Endpoints: []string{endpoint}, Logger: zap.NewNop(), DialTimeout: requestTimeout,
		DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 10 * time.Second,
		DialOptions: []grpc.DialOption{
			grpc.WithInitialWindowSize(windowSize), grpc.WithInitialConnWindowSize(2 * windowSize),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
		},
	}
	tlsConfig, tlsErr := mounted.TLS(credentialsDir)
	username, usernameErr := mounted.Text(credentialsDir, agentapi.UsernameFile)
	password, passwordErr := mounted.Text(credentialsDir, agentapi.PasswordFile)
	if err := errors.Join(tlsErr, usernameErr, passwordErr); err != nil {
		return nil, err
	}
	config.Username, config.Password = username, password
	if strings.HasPrefix(endpoint, "https://") || tlsConfig.RootCAs != nil || len(tlsConfig.Certificates) > 0 {
		config.TLS = tlsConfig
	}
	m := &Member{endpoint: endpoint}
	client, err := clientv3.New(config)
	if err != nil {
		return nil, m.nameError("connecting to", err)
	}
	m.client, m.conn = client, client.ActiveConnection()
	return m, nil
}

// Endpoint returns the member's client URL.
func (m *Member) Endpoint() string { return m.endpoint }

// Close ends the connection.
func (m *Member) Close() { m.client.Close() }

// Mark states that every write acknowledged before Time has at most Revision.
type Mark struct {
	Time      time.Time
	Revision  int64
	ClusterID string
}

// Mark makes a linearizable read, which a member without a quorum cannot answer.
func (m *Member) Mark(ctx context.Context) (Mark, error) {
	before := time.Now().UTC()
	header, err := m.read(ctx, 0)
	if err != nil {
		return Mark{}, err
	}
	return Mark{before, header.Revision, fmt.Sprintf("%x", header.ClusterId)}, nil
}

// Compacted reports whether etcd has compacted past a revision.
func (m *Member) Compacted(ctx context.Context, revision int64) (bool, error) {
	_, err := m.read(ctx, revision)
	if errors.Is(err, ErrCompacted) {
		return true, nil
	}
	return false, err
}

func (m *Member) read(ctx context.Context, revision int64) (*pb.ResponseHeader, error) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), requestTimeout)
	defer cancel()
	response, err := pb.NewKVClient(m.conn).Range(ctx, &pb.RangeRequest{Key: []byte{0}, Revision: revision, CountOnly: true})
	return response.GetHeader(), m.nameError("reading from", err)
}

// Hash returns the member's hash of its content at a revision. etcd scans its database for it.
func (m *Member) Hash(ctx context.Context, revision int64) (format.Checkpoint, error) {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout)
	defer cancel()
	response, err := pb.NewMaintenanceClient(m.conn).HashKV(ctx, &pb.HashKVRequest{Revision: revision})
	if err != nil {
		return format.Checkpoint{}, m.nameError("getting the content hash from", err)
	}
	return format.Checkpoint{Revision: revision, CompactRevision: response.CompactRevision, Hash: response.Hash}, nil
}

// LeaseTTL returns the TTL with which a lease was granted, or 0 if it has ended.
func (m *Member) LeaseTTL(ctx context.Context, id int64) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout)
	defer cancel()
	response, err := pb.NewLeaseClient(m.conn).LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: id})
	if errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseNotFound) {
		return 0, nil
	}
	return response.GetGrantedTTL(), m.nameError("reading a lease from", err)
}

func (m *Member) nameError(doing string, err error) error {
	etcdErr, code := rpctypes.Error(err), status.Code(err)
	switch {
	case err == nil:
		return nil
	case errors.Is(etcdErr, rpctypes.ErrCompacted):
		return ErrCompacted
	case code == codes.PermissionDenied, errors.Is(etcdErr, rpctypes.ErrAuthFailed),
		errors.Is(etcdErr, rpctypes.ErrUserEmpty):
		return agentapi.Refuse(agentapi.ReasonAccessDenied, "%s etcd at %s: %v; the agent needs a user with the root role",
			doing, m.endpoint, etcdErr)
	default:
		return agentapi.Refuse(agentapi.ReasonEtcdUnreachable, "%s etcd at %s: %v", doing, m.endpoint, etcdErr)
	}
}

// Conn returns the connection, for the calls that Member does not have.
func (m *Member) Conn() *grpc.ClientConn { return m.conn }

// UsesPassword reports whether the client logs in, which it does again for every stream.
func (m *Member) UsesPassword() bool { return m.client.Username != "" }
