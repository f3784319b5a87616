package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"math"
	"net"
	"net/http"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	handshakeTimeout = 10 * time.Second
	// drainTimeout is how long requests may take to finish at shutdown.
	drainTimeout = 20 * time.Second
	// goAwayLead is the time that clients get to see GOAWAY before their watches end.
	goAwayLead     = 100 * time.Millisecond
	maxHeaderBytes = 32 << 10
)

// connection is the state of one client connection.
type connection struct {
	net.Conn
	affinity backend.Affinity
}

type connectionKey struct{}

func connectionOf(r *http.Request) *connection {
	return r.Context().Value(connectionKey{}).(*connection)
}

// user returns the common name of the client's certificate.
func (c *connection) user() string {
	if secure, ok := c.Conn.(*tls.Conn); ok {
		if chains := secure.ConnectionState().VerifiedChains; len(chains) > 0 {
			return chains[0][0].Subject.CommonName
		}
	}
	return ""
}

// serve serves gRPC and HTTP on one port until ctx ends.
func (g *gateway) serve(ctx context.Context, tlsConfig *tls.Config) (err error) {
	if g.json, err = newJSONAPI(); err != nil {
		return err
	}
	defer g.json.conn.Close()
	listener, err := net.Listen("tcp", g.Listen)
	if err != nil {
		return fmt.Errorf("listening for clients: %w", err)
	}
	slog.Info("Serving", "address", listener.Addr().String(), "tls", tlsConfig != nil)
	if tlsConfig != nil {
		listener = tls.NewListener(listener, tlsConfig)
	}
	server, failed := g.newServer(), make(chan error, 2)
	defer server.Close()
	for _, l := range []net.Listener{listener, g.json.listener} {
		go func() { failed <- server.Serve(l) }()
	}
	// The gateway stays ready if etcd later becomes unhealthy, or the Service would lose all replicas at once.
	g.ready.Store(poll(ctx, func() bool { healthy, _ := g.router.Table().Home().Health(); return healthy > 0 }))
	select {
	case <-ctx.Done():
	case err := <-failed:
		return fmt.Errorf("accepting clients: %w", err)
	}
	g.ready.Store(false)
	<-time.After(g.ShutdownDelay)
	g.drainClients(server)
	return nil
}

func (g *gateway) newServer() *http.Server {
	api := http.NewServeMux()
	api.Handle("/v3/", g.json)
	api.Handle("/v3beta/", g.json)
	for _, path := range []string{"/health", "/version", "/livez", "/livez/{check}", "/readyz", "/readyz/{check}"} {
		api.HandleFunc("GET "+path, g.forwardGet)
	}
	api.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "etcd gateway: only gRPC, /v3, /health, /version, /livez and /readyz are served", http.StatusNotFound)
	})
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.ProtoMajor == 2 && strings.HasPrefix(r.Header.Get("Content-Type"), wire.ContentType) {
				g.serveGRPC(w, r)
			} else {
				api.ServeHTTP(w, r)
			}
		}),
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connectionKey{}, &connection{Conn: conn})
		},
		ConnState: g.countConnection, ErrorLog: log.New(&rareWarnings{rate.Sometimes{Interval: 10 * time.Second}}, "", 0),
		ReadHeaderTimeout: handshakeTimeout, MaxHeaderBytes: maxHeaderBytes, Protocols: &http.Protocols{},
		HTTP2: &http.HTTP2Config{
			// As in etcd, streams are not limited. Requests that wait for memory must not fill the connection's window.
			MaxConcurrentStreams: math.MaxInt32, MaxReceiveBufferPerConnection: 1 << 30,
			MaxReceiveBufferPerStream: smallMessage, MaxReadFrameSize: 16 << 10,
			SendPingTimeout: 6 * time.Second, PingTimeout: 18 * time.Second,
		},
	}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetHTTP2(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	return server
}

func (g *gateway) countConnection(conn net.Conn, state http.ConnState) {
	switch {
	case isInProcess(conn):
	case state == http.StateNew:
		g.metrics.connections.Inc()
	case state == http.StateClosed:
		g.metrics.connections.Dec()
		if secure, ok := conn.(*tls.Conn); ok && !secure.ConnectionState().HandshakeComplete {
			g.metrics.handshakeFailures.Inc()
		}
	}
}

// rareWarnings rate-limits the logging of the server's errors, most of which are failed handshakes.
type rareWarnings struct{ rate.Sometimes }

func (w *rareWarnings) Write(p []byte) (int, error) {
	w.Do(func() { slog.Warn("A connection failed", "error", strings.TrimSpace(string(p))) })
	return len(p), nil
}

// drainClients tells clients to reconnect before it ends their watches, so that these resume on another replica.
func (g *gateway) drainClients(server *http.Server) {
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	defer time.AfterFunc(goAwayLead, g.drain).Stop()
	if err := server.Shutdown(ctx); errors.Is(err, context.DeadlineExceeded) {
		slog.Warn("Closing connections with unfinished requests")
	}
}
