// Package apiserver is a reverse proxy that protects one kube-apiserver from expensive requests.
//
// It terminates TLS, passes the user of a client certificate on as a front proxy, and leaves all other authentication
// to the API server. Lists, watches and writes pass the Limit rules (limits.go), and their cost is recorded. A list also
// passes the budgets (budget.go) and the rewriting rules (readcache.go, skiplimit.go). Every other request is only
// forwarded (proxy.go).
package apiserver

import (
	"context"
	"crypto/tls"
	"errors"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
	"github.com/metapilot/metapilot/internal/overload/listcost"
	"github.com/metapilot/metapilot/internal/sleep"
)

// Gateway serves the API of one API server.
type Gateway struct {
	options    Options
	upstream   *url.URL
	servingTLS *tls.Config
	log        *slog.Logger
	debugLog   *log.Logger // for net/http, whose messages are mostly about clients that went away
	logLimit   *rate.Limiter
	// stopping ends when the gateway stops accepting requests.
	stopping context.Context

	credentials atomic.Pointer[credentials]
	client      *ownClient
	tokens      *tokenUsers
	rules       *rules.Store
	aggregated  atomic.Pointer[map[string]bool] // by APIService name
	// listsReachEtcd is true if the API server is too old to serve consistent lists from its watch cache.
	listsReachEtcd atomic.Bool
	limiters       limiters
	budgets        *budgets
	events         eventBudgets
	oversized      *lru.Cache // oversizeKey to time.Time
	fitting        *lru.Cache // fitKey to time.Time
	usage          *listcost.Window
	metrics        *metrics

	// Each of these fields is used only by the background loop that loads it.
	rulesText    []byte
	configMap    configMap
	aggregatedAt time.Time
}

// New validates the options, and loads the certificates, the environment's rules and the rules file.
func New(o Options, logger *slog.Logger) (*Gateway, error) {
	upstream, upstreamErr := o.validate()
	defaults, gatesErr := o.ruleDefaults()
	servingTLS, tlsErr := o.servingTLS()
	if err := errors.Join(upstreamErr, gatesErr, tlsErr); err != nil {
		return nil, err
	}
	g := &Gateway{
		options: o, upstream: upstream, servingTLS: servingTLS,
		log: logger, debugLog: slog.NewLogLogger(logger.Handler(), slog.LevelDebug), logLimit: rate.NewLimiter(0.2, 10),
		rules: rules.NewStore(defaults), usage: listcost.NewWindow(time.Now()),
		limiters: limiters{cache: lru.New(maxClients)}, budgets: newBudgets(), events: eventBudgets{buckets: lru.New(maxClients)},
		oversized: lru.New(maxClients), fitting: lru.New(maxClients),
	}
	g.client = &ownClient{
		base: "https://" + upstream.Host, identity: identity{user: o.User, groups: o.Groups},
		transport: func() http.RoundTripper { return g.credentials.Load().withProxyCert.requests },
	}
	g.tokens, g.metrics = newTokenUsers(g.client), newMetrics(g.rules)
	if _, err := g.reloadCredentials(); err != nil {
		return nil, err
	}
	g.loadEnvironment()
	g.loadRulesFile()
	return g, nil
}

// logRarely logs a problem that may recur with every request.
func (g *Gateway) logRarely(message string, args ...any) {
	if g.logLimit.Allow() {
		g.log.Warn(message, args...)
	}
}

// Run listens on the configured addresses and calls Serve.
func (g *Gateway) Run(ctx context.Context) error {
	api, err := net.Listen("tcp", g.options.ListenAddress)
	if err != nil {
		return err
	}
	defer api.Close()
	var admin net.Listener
	if g.options.AdminAddress != "" {
		if admin, err = net.Listen("tcp", g.options.AdminAddress); err != nil {
			return err
		}
	}
	g.log.Info("Serving", "address", api.Addr().String(), "upstream", g.options.Upstream)
	return g.Serve(ctx, api, admin)
}

// Serve serves until the context ends, and then shuts down gracefully. admin may be nil. Call it only once.
func (g *Gateway) Serve(ctx context.Context, api, admin net.Listener) error {
	stopping, stop := context.WithCancel(context.WithoutCancel(ctx))
	g.stopping = stopping
	var loops sync.WaitGroup
	for _, load := range []func(context.Context){g.reloadFiles, g.followConfigMap, g.loadAggregatedAPIs} {
		loops.Go(func() { everySecond(stopping, load) })
	}
	server := g.newServer()
	adminServer := &http.Server{Handler: http.HandlerFunc(g.serveOwnPath), ReadHeaderTimeout: time.Minute}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return ignoreClosed(server.ServeTLS(api, "", "")) })
	if admin != nil {
		group.Go(func() error { return ignoreClosed(adminServer.Serve(admin)) })
	}
	<-ctx.Done()
	g.waitForUpstreamExit()
	stop()
	g.shutDown(server)
	err := errors.Join(adminServer.Close(), group.Wait())
	loops.Wait()
	g.credentials.Load().closeIdleConnections()
	return err
}

// newServer uses the timeouts and buffer sizes of kube-apiserver.
func (g *Gateway) newServer() *http.Server {
	return &http.Server{
		Handler: http.HandlerFunc(g.serveHTTP), ConnContext: withVerificationCache, ErrorLog: g.debugLog,
		ReadHeaderTimeout: 32 * time.Second, IdleTimeout: 90 * time.Second,
		TLSConfig: &tls.Config{
			MinVersion:         g.servingTLS.MinVersion,
			GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return g.credentials.Load().serving, nil },
		},
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: g.options.MaxStreams, MaxReadFrameSize: 256 << 10,
			MaxReceiveBufferPerStream: 256 << 10, MaxReceiveBufferPerConnection: 4<<20 - 1,
		},
	}
}

func ignoreClosed(err error) error {
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// everySecond calls run until the context ends, with a pause of a second after each call.
func everySecond(ctx context.Context, run func(context.Context)) {
	for ctx.Err() == nil {
		run(ctx)
		_ = sleep.For(ctx, time.Second)
	}
}

func (g *Gateway) reloadFiles(context.Context) {
	g.loadRulesFile()
	if changed, err := g.reloadCredentials(); err != nil {
		g.logRarely("Cannot reload certificates; keeping the old ones", "error", err)
	} else if changed {
		g.log.Info("Reloaded certificates")
	}
}

// waitForUpstreamExit lets a sidecar outlive its API server, which drains for a long time after the same SIGTERM.
func (g *Gateway) waitForUpstreamExit() {
	ctx, cancel := context.WithTimeout(context.Background(), g.options.WaitForUpstream)
	defer cancel()
	everySecond(ctx, func(ctx context.Context) {
		body, err := g.client.open(ctx, http.MethodGet, "/livez/ping", nil)
		if err == nil {
			body.Close()
		}
		if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
			cancel()
		}
	})
}

// shutDown sends GOAWAY, and waits for requests in flight. Watches have been ended.
func (g *Gateway) shutDown(server *http.Server) {
	g.log.Info("Shutting down")
	ctx, cancel := context.WithTimeout(context.Background(), g.options.ShutdownTimeout)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil {
		g.log.Warn("Closing connections with unfinished requests", "error", errors.Join(err, server.Close()))
	}
}
