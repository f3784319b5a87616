// Package server runs an agent's listeners.
package server

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Run serves the API and the metrics while work runs, and returns the first error.
func Run(ctx context.Context, o agentapi.Server, api http.Handler, metrics prometheus.Gatherer,
	work func(context.Context) error,
) error {
	if o.Listen != "" {
		if _, err := loadTLS(o.TLSDir); err != nil {
			return err
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	ctx, stop := context.WithCancel(ctx)
	config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return loadTLS(o.TLSDir) }}
	group.Go(func() error { return serve(ctx, o.Listen, api, config) })
	group.Go(func() error { return serve(ctx, o.MetricsListen, metricsHandler(metrics), nil) })
	group.Go(func() error {
		defer stop()
		return work(ctx)
	})
	return group.Wait()
}

// loadTLS runs for each connection, so that renewed certificates are used.
func loadTLS(dir string) (*tls.Config, error) {
	config, err := mounted.TLS(dir)
	if err != nil {
		return nil, err
	}
	if config.RootCAs == nil || len(config.Certificates) == 0 {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "--listen needs --tls-dir with ca.crt, tls.crt and tls.key")
	}
	config.ClientCAs, config.ClientAuth = config.RootCAs, tls.RequireAndVerifyClientCert
	config.MinVersion = tls.VersionTLS13
	return config, nil
}

func metricsHandler(metrics prometheus.Gatherer) http.Handler {
	process := prometheus.NewRegistry()
	process.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), collectors.NewGoCollector())
	mux := http.NewServeMux()
	mux.Handle(agentapi.MetricsPath, promhttp.HandlerFor(prometheus.Gatherers{process, metrics}, promhttp.HandlerOpts{}))
	mux.HandleFunc(agentapi.HealthPath, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) })
	return mux
}

func serve(ctx context.Context, address string, handler http.Handler, config *tls.Config) error {
	if address == "" {
		return nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	if config != nil {
		listener = tls.NewListener(listener, config)
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// WriteJSON sends a value.
func WriteJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // It fails only if the client has gone.
}
