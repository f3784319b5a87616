package etcdaccess

import (
	"context"
	"net"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// loginTimeout limits the password login, which is the only request that Connect sends.
const loginTimeout = 5 * time.Second

// Dialer opens a TCP connection to an address of the form host:port.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// Option changes how Connect configures the client.
type Option func(*clientv3.Config)

// WithDialer replaces the network dialer. A nil dialer keeps the default.
func WithDialer(dial Dialer) Option {
	return func(config *clientv3.Config) {
		if dial != nil {
			config.DialOptions = append(config.DialOptions, grpc.WithContextDialer(dial))
		}
	}
}

// WithContext ends the login and the client when ctx ends.
func WithContext(ctx context.Context) Option {
	return func(config *clientv3.Config) { config.Context = ctx }
}

// Connect returns a client that dials only the given endpoints. The caller closes it. Requests wait for a connection
// until their context ends, so each needs a deadline.
func Connect(credentials Credentials, endpoints []string, options ...Option) (*clientv3.Client, error) {
	trust, err := credentials.TLSConfig()
	if err != nil {
		return nil, err
	}
	config := clientv3.Config{
		Endpoints: endpoints, TLS: trust, Username: credentials.Username, Password: credentials.Password,
		DialTimeout: loginTimeout, Logger: zap.NewNop(),
	}
	for _, option := range options {
		option(&config)
	}
	return clientv3.New(config)
}
