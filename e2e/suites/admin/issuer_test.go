package admin

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// issuer is an OpenID Connect provider with the authorization code flow and PKCE, whose one user is logged in.
type issuer struct {
	url    string
	ca     []byte
	key    *rsa.PrivateKey
	up     atomic.Bool
	grants sync.Map // the query of an authorization request, by code
}

var encode = base64.RawURLEncoding.EncodeToString

// startIssuer listens on this machine's address in the meta cluster's network. It fails all requests until up is set.
func startIssuer(s *scenario.Scenario) *issuer {
	host := network.HostAddress.String()
	check := func(err error) {
		if err != nil {
			s.Fatal(err)
		}
	}
	ca, err := pki.NewAuthority("issuer", time.Now(), time.Hour)
	check(err)
	pair, err := ca.Issue(pki.Request{CommonName: "issuer", Hosts: []string{host}, Validity: time.Hour}, time.Now())
	check(err)
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	check(err)
	i := &issuer{ca: ca.Cert}
	i.key, err = rsa.GenerateKey(rand.Reader, 2048)
	check(err)
	listener, err := (&net.ListenConfig{}).Listen(s.Context(), "tcp", net.JoinHostPort(host, "0"))
	check(err)
	s.LetPodsReach(listener.Addr().String())
	i.url = "https://" + listener.Addr().String()
	server := &httptest.Server{
		Listener: listener, Config: &http.Server{Handler: i, ReadHeaderTimeout: time.Minute},
		TLS: &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12},
	}
	server.StartTLS()
	s.Cleanup(server.Close)
	return i
}

func (i *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var response any
	switch path := r.URL.Path; {
	case !i.up.Load():
	case path == "/.well-known/openid-configuration":
		response = map[string]any{
			"issuer": i.url, "authorization_endpoint": i.url + "/authorize", "token_endpoint": i.url + "/token", "jwks_uri": i.url + "/keys",
			"id_token_signing_alg_values_supported": []string{"RS256"}, "code_challenge_methods_supported": []string{"S256"},
		}
	case path == "/keys":
		response = map[string]any{"keys": []any{map[string]string{"kty": "RSA", "alg": "RS256", "e": "AQAB", "n": encode(i.key.N.Bytes())}}}
	case path == "/authorize":
		code := rand.Text()
		i.grants.Store(code, r.URL.Query())
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+url.Values{"code": {code}, "state": {r.FormValue("state")}}.Encode(), http.StatusFound)
		return
	case path == "/token":
		response = i.redeem(r)
	}
	if w.Header().Set("Content-Type", "application/json"); response == nil {
		w.WriteHeader(http.StatusBadRequest)
	}
	_ = json.NewEncoder(w).Encode(response)
}

// redeem issues only the claims of the requested scopes.
func (i *issuer) redeem(r *http.Request) any {
	stored, found := i.grants.Load(r.FormValue("code"))
	grant, _ := stored.(url.Values)
	if challenge := sha256.Sum256([]byte(r.FormValue("code_verifier"))); !found || encode(challenge[:]) != grant.Get("code_challenge") {
		return nil
	}
	claims := map[string]any{
		"iss": i.url, "aud": grant.Get("client_id"), "sub": "1", "nonce": grant.Get("nonce"), "exp": time.Now().Add(time.Hour).Unix(),
	}
	for scope, value := range map[string]any{"email": "user@example.org", "groups": []string{"viewers"}} {
		if strings.Contains(grant.Get("scope"), scope) {
			claims[scope] = value
		}
	}
	payload, _ := json.Marshal(claims)
	signed := encode([]byte(`{"alg":"RS256"}`)) + "." + encode(payload)
	digest := sha256.Sum256([]byte(signed))
	signature, _ := rsa.SignPKCS1v15(nil, i.key, crypto.SHA256, digest[:])
	return map[string]string{"access_token": "none", "token_type": "Bearer", "id_token": signed + "." + encode(signature)}
}
