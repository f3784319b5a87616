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

// Shard is what is asked and given orders.
type Shard interface {
	State() *State
	// Order is followed, or refused.
	Order(o *Order) (*State, *Problem)
}

// Handler of a shard's side of the protocol.
func Handler(s Shard) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/state", func(w http.ResponseWriter, _ *http.Request) { answer(w, s.State(), nil) })
	mux.HandleFunc("PUT /v1/order", func(w http.ResponseWriter, r *http.Request) {
		o := &Order{}
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, longest)).Decode(o); err != nil {
			answer(w, nil, &Problem{Reason: Invalid, Message: "decoding the target assignment: " + err.Error()})
			return
		}
		state, problem := s.Order(o)
		answer(w, state, problem)
	})
	return mux
}

// codes of refusals in HTTP.
var codes = map[Reason]int{
	OldEpoch: http.StatusConflict, OtherBase: http.StatusConflict, Unauthorized: http.StatusUnauthorized, Invalid: http.StatusBadRequest,
	Failed: http.StatusInternalServerError,
}

func answer(w http.ResponseWriter, state *State, problem *Problem) {
	w.Header().Set("Content-Type", "application/json")
	var body any = state
	if problem != nil {
		body = problem
		w.WriteHeader(codes[problem.Reason])
	}
	_ = json.NewEncoder(w).Encode(body) // fails only if the other side has gone
}

// Serve until the context ends. It answers by TLS if there is a certificate.
func (a Access) Serve(ctx context.Context, l net.Listener, h http.Handler) error {
	if a.CertFile != "" {
		l = tls.NewListener(l, &tls.Config{GetConfigForClient: a.server, MinVersion: tls.VersionTLS12})
	}
	server := &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 5 * time.Minute}
	stop := context.AfterFunc(ctx, func() {
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		_ = server.Shutdown(last)
	})
	defer stop()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
