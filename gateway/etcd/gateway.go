// Package etcd is a gRPC proxy for etcd that limits requests by rules, pauses writes to a prefix, and routes prefixes
// to other clusters. Messages pass as bytes: it has no cache and merges no watches.
package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
	"github.com/metapilot/metapilot/gateway/etcd/internal/h2"
	"github.com/metapilot/metapilot/gateway/etcd/internal/qos"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/internal/etcdgatewayapi"
)

const (
	handshakeTimeout = 10 * time.Second
	// drainTimeout is how long requests may take to finish at shutdown, and drainLinger how long clients then have to
	// read their responses and disconnect.
	drainTimeout, drainLinger = 20 * time.Second, time.Second
	pollInterval              = 50 * time.Millisecond
)

// Options configure a gateway. A credentials directory holds ca.crt, tls.crt and tls.key, which are reloaded.
type Options struct {
	// Listen, MetricsListen and AdminListen are TCP addresses. The last two may be empty.
	Listen, MetricsListen, AdminListen string
	// AdvertiseURL replaces the client URLs in member lists. It defaults to the address that the client has dialed.
	AdvertiseURL string
	// Endpoints are etcd's client URLs, unless the configuration has some.
	Endpoints []string
	// ConfigFile holds the rules, and is reloaded.
	ConfigFile string
	// StateDir keeps the last applied configuration over restarts.
	StateDir string
	// TLSDir has the credentials for serving clients. Without it the gateway serves plain text.
	TLSDir string
	// AnonymousClients accepts clients without a certificate, although the gateway has one for etcd or serves TLS.
	AnonymousClients bool
	// EtcdCredentialsDir has the credentials for etcd, optionally with username and password for the gateway's probes.
	EtcdCredentialsDir string
	// BackendCredentialsDir has the credentials of the backends that have their own.
	BackendCredentialsDir string
	// AdminTLSDir has the credentials of the admin API.
	AdminTLSDir string
	// AwaitPush is how long a gateway without saved state waits for a pushed configuration before it serves clients.
	AwaitPush time.Duration
	// ShutdownDelay is how long the gateway goes on accepting connections after it has been told to stop.
	ShutdownDelay time.Duration
}

type gateway struct {
	Options
	serving, etcdFiles *certs.Files

	limiter *qos.Limiter
	router  *routing.Router
	metrics *metrics
	leases  leaseCopies
	// compactions has the revisions to which the other routes' clusters are compacted next.
	compactions compactions
	// requestBytes and wideWindows bound the memory of large requests and responses.
	requestBytes *semaphore.Weighted
	wideWindows  chan struct{}

	// draining ends when clients are sent to other replicas.
	draining          context.Context
	drain             context.CancelFunc
	conns             sync.Map // of *h2.Conn
	ready             atomic.Bool
	pushed            chan struct{} // closed by the first push
	announceFirstPush func()

	mu          sync.Mutex // guards the configuration
	config      etcdgatewayapi.Config
	configError error
	clusters    map[string]*backend.Cluster
}

func filesIn(dir string) *certs.Files {
	if dir == "" {
		return nil
	}
	return &certs.Files{Prefix: filepath.Clean(dir) + string(filepath.Separator)}
}

// Run serves until ctx ends, and then hands its clients over to other replicas.
func Run(ctx context.Context, o Options) error {
	g := &gateway{
		Options: o, serving: filesIn(o.TLSDir), etcdFiles: filesIn(o.EtcdCredentialsDir), limiter: qos.NewLimiter(),
		requestBytes: semaphore.NewWeighted(requestBudget), wideWindows: make(chan struct{}, wideWindowCount),
		pushed: make(chan struct{}),
	}
	g.announceFirstPush = sync.OnceFunc(func() { close(g.pushed) })
	g.draining, g.drain = context.WithCancel(context.Background())
	defer g.drain()
	g.metrics = newMetrics(g)
	trust, err := g.clientTLS()
	if err != nil {
		return err
	}
	restarted, err := g.loadConfig()
	defer g.disconnect()
	if err != nil {
		return err
	}
	go g.followConfigFile()
	closeHTTP, err := g.serveHTTP()
	defer closeHTTP()
	if err != nil {
		return err
	}
	if !restarted { // A mounted file can be older than a fence that the other replicas have acknowledged.
		select {
		case <-g.pushed:
		case <-time.After(o.AwaitPush):
		case <-ctx.Done():
			return nil
		}
	}
	return g.serve(ctx, trust)
}

// clientTLS returns the configuration for clients, which is nil for plain text.
func (g *gateway) clientTLS() (*tls.Config, error) {
	own, err := g.etcdFiles.Load()
	switch {
	case err != nil:
		return nil, err
	case g.serving != nil:
		return g.serving.Server("h2", g.AnonymousClients)
	case len(own.Certificates) > 0 && !g.AnonymousClients:
		return nil, errors.New("the gateway has a client certificate for etcd but would accept anybody; " +
			"set --tls-dir, or --anonymous-clients")
	}
	return nil, nil
}

func (g *gateway) serve(ctx context.Context, trust *tls.Config) error {
	listener, err := net.Listen("tcp", g.Listen)
	if err != nil {
		return fmt.Errorf("listening for clients: %w", err)
	}
	slog.Info("Serving", "address", listener.Addr().String(), "tls", trust != nil)
	go g.accept(listener, trust)
	// Readiness does not end with etcd's health: the Service would lose all replicas at once.
	if poll(ctx, func() bool { healthy, _ := g.router.Table().Home().Health(); return healthy > 0 }) {
		g.ready.Store(true)
	}
	<-ctx.Done()
	g.ready.Store(false)
	<-time.After(g.ShutdownDelay)
	listener.Close()
	g.drainClients()
	return nil
}

func (g *gateway) accept(listener net.Listener, trust *tls.Config) {
	for {
		socket, err := listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			slog.Warn("Failed to accept a connection", "error", err)
			<-time.After(pollInterval)
		default:
			go g.serveConn(socket, trust)
		}
	}
}

func (g *gateway) serveConn(socket net.Conn, trust *tls.Config) {
	defer socket.Close()
	conn, err := g.handshake(socket, trust)
	if err != nil {
		g.metrics.handshakeFailures.Inc()
		g.metrics.logHandshake.Do(func() { slog.Warn("Rejected a connection", "client", socket.RemoteAddr(), "error", err) })
		return
	}
	g.conns.Store(conn, nil)
	defer g.conns.Delete(conn)
	g.metrics.connections.Inc()
	defer g.metrics.connections.Dec()
	if g.draining.Err() != nil {
		conn.Drain()
	}
	<-conn.Done()
}

func (g *gateway) handshake(socket net.Conn, trust *tls.Config) (*h2.Conn, error) {
	if err := socket.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	var user string
	if trust != nil {
		secure := tls.Server(socket, trust)
		if err := secure.Handshake(); err != nil {
			return nil, err
		}
		if chains := secure.ConnectionState().VerifiedChains; len(chains) > 0 {
			user = chains[0][0].Subject.CommonName
		}
		socket = secure
	}
	return h2.NewServer(socket, func(s *h2.Stream) { g.handle(s, user) })
}

// drainClients tells clients to reconnect before it ends their watches, so that these resume on another replica.
func (g *gateway) drainClients() {
	each := func(do func(*h2.Conn)) {
		g.conns.Range(func(conn, _ any) bool { do(conn.(*h2.Conn)); return true })
	}
	await := func(timeout time.Duration, blocks func(*h2.Conn) bool) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		poll(ctx, func() bool {
			blocked := false
			each(func(c *h2.Conn) { blocked = blocked || blocks(c) })
			return !blocked
		})
	}
	each((*h2.Conn).Drain)
	g.drain()
	await(drainTimeout, (*h2.Conn).Busy)
	await(drainLinger, func(*h2.Conn) bool { return true })
	each((*h2.Conn).Close)
}

// poll reports whether the condition became true before ctx ended.
func poll(ctx context.Context, condition func() bool) bool {
	for !condition() {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pollInterval):
		}
	}
	return true
}
