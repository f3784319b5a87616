package migrate

import (
	"net/http"

	"github.com/metapilot/metapilot/etcdagent/internal/server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// routes returns the operator's HTTP API for a migration. The seed is a database file from which the target starts.
// Sealing copies the last changes and stops all writes to the target, before clients switch over. The fence is the ID of
// a cutover attempt, so that a request can be repeated, and cannot undo the seal of another attempt.
func (a *agent) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+agentapi.StatusPath, func(w http.ResponseWriter, _ *http.Request) {
		server.WriteJSON(w, a.currentStatus())
	})
	mux.HandleFunc("GET "+agentapi.ResultPath, func(w http.ResponseWriter, _ *http.Request) {
		server.WriteJSON(w, a.currentSeed()) // whether the seed is built, and its revision and size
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
		server.WriteJSON(w, status) // 200 even on failure: Client.Seal reads the error and its reason from Refusal.
	})
	mux.HandleFunc("POST "+agentapi.UnsealPath, func(w http.ResponseWriter, r *http.Request) {
		if err := a.unseal(r.Context(), r.URL.Query().Get("fence")); err != nil {
			http.Error(w, agentapi.AsRefusal(err).Error(), http.StatusConflict)
		}
	})
	mux.HandleFunc("GET "+agentapi.ObjectsPath, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = http.NewResponseController(w).Flush() // Send the headers before the long scan. Fails if the client left.
		objects, err := a.objects(r.Context(), r.URL.Query().Get("prefix"))
		server.WriteJSON(w, agentapi.ObjectsResponse{Objects: objects, Refusal: agentapi.AsRefusal(err)})
	})
	return mux
}
