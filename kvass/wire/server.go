package wire

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"time"
)

// Shard is the server side of the protocol.
type Shard interface {
	State() *State
	// Order applies or rejects an order.
	Order(o *Order) (*State, *Problem)
}

// Handler serves the protocol for a shard.
func Handler(s Shard) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/state", func(w http.ResponseWriter, _ *http.Request) { respond(w, s.State(), nil) })
	mux.HandleFunc("PUT /v1/order", func(w http.ResponseWriter, r *http.Request) {
		o := &Order{}
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBodyBytes)).Decode(o); err != nil {
			respond(w, nil, &Problem{Reason: Invalid, Message: "decoding the target assignment: " + err.Error()})
			return
		}
		state, problem := s.Order(o)
		respond(w, state, problem)
	})
	return mux
}

var statusCodes = map[Reason]int{
	OldEpoch: http.StatusConflict, OtherBase: http.StatusConflict, Unauthorized: http.StatusUnauthorized, Invalid: http.StatusBadRequest,
	Failed: http.StatusInternalServerError,
}

func respond(w http.ResponseWriter, state *State, problem *Problem) {
	w.Header().Set("Content-Type", "application/json")
	var body any = state
	if problem != nil {
		body = problem
		w.WriteHeader(statusCodes[problem.Reason])
	}
	_ = json.NewEncoder(w).Encode(body) // The client may have disconnected.
}

// Serve serves h until ctx is canceled, with TLS if there is a certificate.
func (a Access) Serve(ctx context.Context, l net.Listener, h http.Handler) error {
	if a.CertFile != "" {
		l = tls.NewListener(l, &tls.Config{GetConfigForClient: a.serverTLSConfig, MinVersion: tls.VersionTLS12})
	}
	server := &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 5 * time.Minute}
	stop := context.AfterFunc(ctx, func() {
		shutdownCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		_ = server.Shutdown(shutdownCtx)
	})
	defer stop()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
