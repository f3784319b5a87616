package etcd

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

// serveHTTP starts the metrics and admin servers. The caller calls stop even after an error.
func (g *gateway) serveHTTP() (stop func(), err error) {
	var servers []*http.Server
	stop = func() {
		for _, s := range servers {
			s.Close()
		}
	}
	start := func(address string, tlsConfig *tls.Config, handler http.Handler) error {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			return fmt.Errorf("listening for HTTP: %w", err)
		}
		if tlsConfig != nil {
			listener = tls.NewListener(listener, tlsConfig)
		}
		server := &http.Server{Handler: handler, ReadTimeout: handshakeTimeout}
		servers = append(servers, server)
		go func() { slog.Debug("Stopped serving HTTP", "address", address, "error", server.Serve(listener)) }()
		return nil
	}
	if g.MetricsListen != "" {
		err = start(g.MetricsListen, nil, g.metricsHandler())
	}
	if err != nil || g.AdminListen == "" {
		return stop, err
	}
	tlsConfig, err := g.adminTLS()
	if err != nil {
		return stop, err
	}
	admin := http.NewServeMux()
	admin.HandleFunc("PUT "+etcdgatewayapi.ConfigPath, g.receivePush)
	return stop, start(g.AdminListen, tlsConfig, admin)
}

func (g *gateway) adminTLS() (*tls.Config, error) {
	if g.AdminTLSDir == "" {
		return nil, errors.New("the admin API requires mutual TLS; set --admin-tls-dir")
	}
	return filesIn(g.AdminTLSDir).Server(false, "http/1.1")
}

func (g *gateway) metricsHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(g.metrics.registry, promhttp.HandlerOpts{DisableCompression: true}))
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !g.ready.Load() {
			http.Error(w, "the gateway has not reached etcd yet, or is shutting down", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, http.StatusOK, g.status()) })
	return mux
}

func (g *gateway) receivePush(w http.ResponseWriter, r *http.Request) {
	err := g.tryApply(io.ReadAll(io.LimitReader(r.Body, etcdgatewayapi.MaxConfigBytes+1)))
	if err == nil {
		g.announceFirstPush()
	}
	writeJSON(w, http.StatusOK, g.status())
}

func writeJSON(w http.ResponseWriter, code int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(value) // It fails only if the client has gone.
}
