package main

import (
	"encoding/json"
	"net/http"
	"path/filepath"
)

// serveWebhook is a validating admission webhook that denies every request.
func serveWebhook(certificates string) error {
	deny := func(w http.ResponseWriter, r *http.Request) {
		var review struct{ Request struct{ UID string } }
		if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]any{ // The API server reports a broken response.
			"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
			"response": map[string]any{
				"uid": review.Request.UID, "allowed": false, "status": map[string]any{"message": "denied by the test webhook"},
			},
		})
	}
	return http.ListenAndServeTLS(":8443", filepath.Join(certificates, "tls.crt"), filepath.Join(certificates, "tls.key"),
		http.HandlerFunc(deny))
}
