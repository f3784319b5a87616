package etcdgatewayapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// The admin API. It requires mutual TLS with a CA of its own, so that etcd's clients cannot change the rules.
const (
	// AdminPort serves the admin API in the operator's pods.
	AdminPort = 2382
	// ConfigPath takes a Config with PUT, and returns a Status.
	ConfigPath = "/v1/config"
	// ServerName is the name in the certificate of the admin API.
	ServerName = "etcd-gateway"
)

// Status is the state of a gateway replica, which it returns to acknowledge a pushed configuration.
type Status struct {
	// Config is the configuration in effect.
	Config `json:"config"`
	// Error is why the latest configuration was not applied.
	Error string `json:"error,omitempty"`
	// Fences are the states of Routing.Fences.
	Fences []FenceStatus `json:"fences,omitempty"`
	// Unreachable explains, by name, each backend that has no healthy member.
	Unreachable map[string]string `json:"unreachable,omitempty"`
	// Credentials is the CredentialsDigest of the serving certificate in use.
	Credentials string `json:"credentials,omitempty"`
}

// FenceStatus is the state of a fence in one replica.
type FenceStatus struct {
	ID string `json:"id"`
	// Drained is true if the fence queues writes, and no earlier write to its prefix can still be applied.
	Drained bool `json:"drained"`
	// Committed is true if the fence will not lift before it has an outcome.
	Committed bool `json:"committed"`
	// Lifted is true if the deadline passed before the commit arrived or the outcome is Aborted, so that writes may have
	// gone through.
	Lifted bool `json:"lifted"`
	// Outcome is empty until this replica knows it, and has released its clients.
	Outcome Outcome `json:"outcome,omitempty"`
	// InFlight and Queued count writes.
	InFlight int `json:"inFlight"`
	Queued   int `json:"queued"`
}

// CredentialsDigest identifies a trust bundle together with a certificate.
func CredentialsDigest(ca, cert []byte) string {
	sum := sha256.Sum256(bytes.Join([][]byte{ca, cert}, []byte{0}))
	return hex.EncodeToString(sum[:8])
}

// Push sends a configuration to the replica at host:port, and returns its state afterwards. Repeating it is harmless.
func Push(ctx context.Context, trust *tls.Config, address string, c Config) (Status, error) {
	body, err := json.Marshal(c)
	if err != nil {
		return Status{}, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, "https://"+address+ConfigPath, bytes.NewReader(body))
	if err != nil {
		return Status{}, err
	}
	trust = trust.Clone()
	trust.ServerName = ServerName
	response, err := (&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return Status{}, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return Status{}, fmt.Errorf("the gateway responded with %s", response.Status)
	}
	var status Status
	err = json.NewDecoder(io.LimitReader(response.Body, 2*MaxConfigBytes)).Decode(&status)
	return status, err
}
