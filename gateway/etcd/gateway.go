// Package etcd is a proxy for etcd that limits requests by rules, pauses writes to a prefix, and routes prefixes
// to other clusters. Messages pass as bytes: it has no cache and merges no watches.
package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
	"github.com/metapilot/metapilot/gateway/etcd/internal/qos"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/sleep"
)

const pollInterval = 50 * time.Millisecond

// Options configure a gateway. A credentials directory holds ca.crt, tls.crt and tls.key, which are reloaded.
type Options struct {
	// Listen, MetricsListen and AdminListen are TCP addresses. The last two may be empty.
	Listen, MetricsListen, AdminListen string
	// AdvertiseURL replaces the client URLs in member lists, and may be several separated by commas. It defaults to the
	// address that the client has dialed.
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
	// ShutdownDelay is how long the gateway keeps accepting connections after Run's context is canceled.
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
	// requestBytes bounds the memory of large requests that are in no queue.
	requestBytes *semaphore.Weighted
	// writing counts the responses that wait for their clients.
	writing atomic.Int32
	json    *jsonAPI

	// draining is canceled at shutdown, which ends the streams so that clients reconnect to other replicas.
	draining          context.Context
	drain             context.CancelFunc
	ready             atomic.Bool
	pushed            chan struct{} // closed by the first push
	announceFirstPush func()
	// configured wakes endFences after a change of the configuration.
	configured chan struct{}

	mu          sync.Mutex // guards the configuration
	config      etcdgatewayapi.Config
	configError error
	clusters    map[string]*backend.Cluster
	outcomes    outcomes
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
		requestBytes: semaphore.NewWeighted(requestBudget), pushed: make(chan struct{}), configured: make(chan struct{}, 1),
	}
	g.announceFirstPush = sync.OnceFunc(func() { close(g.pushed) })
	g.draining, g.drain = context.WithCancel(context.Background())
	defer g.drain()
	g.metrics = newMetrics(g)
	tlsConfig, err := g.clientTLS()
	if err != nil {
		return err
	}
	restarted, err := g.loadConfig()
	defer g.disconnect()
	if err != nil {
		return err
	}
	go g.followConfigFile()
	running, stop := context.WithCancel(context.WithoutCancel(ctx)) // Requests also wait at fences during the shutdown.
	defer stop()
	go g.endFences(running)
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
	return g.serve(ctx, tlsConfig)
}

// clientTLS returns the TLS configuration for serving clients, or nil for plain text.
func (g *gateway) clientTLS() (*tls.Config, error) {
	own, err := g.etcdFiles.Load()
	switch {
	case err != nil:
		return nil, err
	case g.serving != nil:
		return g.serving.Server(g.AnonymousClients, "h2", "http/1.1")
	case len(own.Certificates) > 0 && !g.AnonymousClients:
		return nil, errors.New("the gateway has a client certificate for etcd but would accept anybody; " +
			"set --tls-dir, or --anonymous-clients")
	}
	return nil, nil
}

// poll reports whether the condition became true before ctx ended.
func poll(ctx context.Context, condition func() bool) bool {
	for !condition() {
		if sleep.For(ctx, pollInterval) != nil {
			return false
		}
	}
	return true
}
