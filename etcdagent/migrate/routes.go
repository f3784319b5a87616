package migrate

import (
	"net/http"

	"github.com/metapilot/metapilot/etcdagent/internal/server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

func (a *agent) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+agentapi.StatusPath, func(w http.ResponseWriter, _ *http.Request) {
		server.WriteJSON(w, a.currentStatus())
	})
	mux.HandleFunc("GET "+agentapi.ResultPath, func(w http.ResponseWriter, _ *http.Request) {
		server.WriteJSON(w, a.currentSeed())
	})
	mux.HandleFunc("GET "+agentapi.SnapshotPath, func(w http.ResponseWriter, r *http.Request) {
		if !a.currentSeed().Done {
			http.Error(w, "there is no database to seed from", http.StatusNotFound)
			return
		}
		http.ServeFile(w, r, a.seedPath())
	})
	mux.HandleFunc("POST "+agentapi.SealPath, func(w http.ResponseWriter, r *http.Request) {
		seal, err := a.sealFor(r.Context(), r.URL.Query().Get("fence"))
		status := a.currentStatus()
		status.Seal, status.Refusal = seal, agentapi.AsRefusal(err)
		server.WriteJSON(w, status)
	})
	mux.HandleFunc("POST "+agentapi.UnsealPath, func(w http.ResponseWriter, r *http.Request) {
		if err := a.unseal(r.Context(), r.URL.Query().Get("fence")); err != nil {
			http.Error(w, agentapi.AsRefusal(err).Error(), http.StatusConflict)
		}
	})
	mux.HandleFunc("GET "+agentapi.ObjectsPath, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = http.NewResponseController(w).Flush() // It fails only if the client has gone.
		objects, err := a.objects(r.Context(), r.URL.Query().Get("prefix"))
		server.WriteJSON(w, agentapi.ObjectsResponse{Objects: objects, Refusal: agentapi.AsRefusal(err)})
	})
	return mux
}
