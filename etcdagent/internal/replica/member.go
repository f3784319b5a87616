// Package replica holds the code that backups, migrations and mirrors share to read and copy a live etcd: connections,
// watches, paging, comparison, batches, leases and preflight checks. Fencing and stored state are left to callers.
//
// It uses the gRPC API directly: clientv3's watcher buffers without limit, and its failover could take a snapshot from
// a member other than the one that proved to be current.
package replica

import (
	"cmp"
	"context"
	"errors"
	"math"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// windowSize bounds what gRPC buffers for a stream.
const windowSize = 4 << 20

// Cluster connects to the members of an etcd cluster. It is not safe for concurrent use.
type Cluster struct {
	agentapi.Etcd
	// Name is for messages, such as "the source".
	Name string
	// UnreachableReason, if set, replaces ReasonEtcdUnreachable. Requests that etcd rejects then get ReasonFailed.
	UnreachableReason string
	// Next selects the endpoint that Connect tries first. It advances when one fails.
	Next int
}

// Member is a connection to one etcd member. A load-balanced connection would keep failing while any member is cut off.
type Member struct {
	// Name is for messages, such as "the source at https://10.0.0.1:2379".
	Name string
	// Initial is the result of the linearizable read that was made when connecting.
	Initial     Mark
	Conn        *grpc.ClientConn
	KV          pb.KVClient
	Maintenance pb.MaintenanceClient

	endpoint, unreachableReason string
	client                      *clientv3.Client
	leases                      pb.LeaseClient
}

// Connect tries each member once, and returns the first that has a quorum.
func (c *Cluster) Connect(ctx context.Context) (m *Member, err error) {
	for range c.Endpoints {
		if m, err = c.ConnectTo(ctx, c.Endpoints[c.Next%len(c.Endpoints)]); err == nil || ctx.Err() != nil {
			break
		}
		c.Next++
	}
	return m, err
}

// ConnectTo connects to one member with the current credentials. It fails if the member has no quorum.
func (c *Cluster) ConnectTo(ctx context.Context, endpoint string) (*Member, error) {
	m := &Member{Name: cmp.Or(c.Name, "etcd") + " at " + endpoint, endpoint: endpoint, unreachableReason: c.UnreachableReason}
	config, err := clientConfig(ctx, endpoint, c.CredentialsDir)
	if refusal := agentapi.AsRefusal(err); refusal != nil {
		return nil, agentapi.Refuse(refusal.Reason, "connecting to %s: %s", m.Name, refusal.Message)
	}
	if m.client, err = clientv3.New(config); err != nil {
		return nil, m.Explain("connecting to", err)
	}
	m.Conn = m.client.ActiveConnection()
	m.KV, m.Maintenance, m.leases = pb.NewKVClient(m.Conn), pb.NewMaintenanceClient(m.Conn), pb.NewLeaseClient(m.Conn)
	if m.Initial, err = m.Mark(ctx); err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

func clientConfig(ctx context.Context, endpoint, credentialsDir string) (clientv3.Config, error) {
	tlsConfig, tlsErr := mounted.TLS(credentialsDir)
	username, usernameErr := mounted.Text(credentialsDir, agentapi.UsernameFile)
	password, passwordErr := mounted.Text(credentialsDir, agentapi.PasswordFile)
	if err := errors.Join(tlsErr, usernameErr, passwordErr); err != nil {
		return clientv3.Config{}, err
	}
	if !strings.HasPrefix(endpoint, "https://") && tlsConfig.RootCAs == nil && len(tlsConfig.Certificates) == 0 {
		tlsConfig = nil
	}
	return clientv3.Config{
		Context: ctx, Endpoints: []string{endpoint}, TLS: tlsConfig, Username: username, Password: password, Logger: zap.NewNop(),
		DialTimeout: probeTimeout, DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 10 * time.Second,
		DialOptions: []grpc.DialOption{
			grpc.WithInitialWindowSize(windowSize), grpc.WithInitialConnWindowSize(2 * windowSize),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
		},
	}, nil
}

// Endpoint returns the member's client URL.
func (m *Member) Endpoint() string { return m.endpoint }

// UsesPassword reports whether the client logs in, which it does again for every stream.
func (m *Member) UsesPassword() bool { return m.client.Username != "" }

// Close ends the connection.
func (m *Member) Close() { m.client.Close() }
