package apiserver

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	utilnet "k8s.io/apimachinery/pkg/util/net"

	"github.com/metapilot/metapilot/internal/credentials/pki"
)

func TestAuditedAddressesEndWithTheRealOne(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, func(w http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = "192.0.2.9:1" // as if the gateway's address differed from the client's
		fmt.Fprint(w, utilnet.SourceIPs(r))
	})
	got := f.get(t, f.alice, "/api", "X-Forwarded-For: 192.0.2.1", "X-Real-Ip: 192.0.2.2").body
	if want := "[192.0.2.1 192.0.2.2 127.0.0.1 192.0.2.9]"; got != want {
		t.Errorf("sourceIPs are %s, want %s", got, want)
	}
}

func TestInvalidCertificateReachesTheAPIServerWithoutIdentity(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, len(r.TLS.PeerCertificates), r.Header["X-Remote-User"], r.Header["Authorization"])
	})
	foreign := f.client(new(issue(newCA("foreign"), pki.Request{CommonName: "alice", Client: true})))
	got := f.get(t, foreign, "/api/v1/pods", "X-Remote-User: admin", "Authorization: Basic YTpi").body
	if want := "0 [] [" + invalidToken + "]"; got != want {
		t.Errorf("the API server got %s, want %s", got, want)
	}
}

func TestProxyCertificateOfTheClientCAIsRefused(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, http.NotFound)
	f.stop()
	f.writePair(t, "proxy", issue(f.ca, pki.Request{CommonName: "front-proxy-client", Client: true}))
	if _, err := New(f.gateway.options, f.gateway.log); err == nil || !strings.Contains(err.Error(), "separate front-proxy CA") {
		t.Errorf("got %v", err)
	}
}
