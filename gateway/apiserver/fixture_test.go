package apiserver

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out: %s", what)
		}
	}
}

// fixture is a gateway, and the certificates around it.
type fixture struct {
	dir          string
	ca, proxyCA  *pki.Authority
	gateway      *Gateway
	url          string
	stop         func() // waits for the shutdown
	admin, alice *http.Client
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{dir: t.TempDir(), ca: newCA("ca"), proxyCA: newCA("front-proxy")}
	f.write(t, "ca.crt", f.ca.Cert)
	f.write(t, "proxy-ca.crt", f.proxyCA.Cert)
	f.writePair(t, "serving", issue(f.ca, pki.Request{CommonName: "server", Hosts: []string{"127.0.0.1"}}))
	f.writePair(t, "proxy", issue(f.proxyCA, pki.Request{CommonName: "front-proxy-client", Client: true}))
	f.write(t, "rules.json", []byte("{}"))
	f.admin, f.alice = f.clientFor("admin", "system:masters"), f.clientFor("alice", "system:masters")
	return f
}

func newCA(name string) *pki.Authority { return must(pki.NewAuthority(name, time.Now(), time.Hour)) }

func issue(ca *pki.Authority, r pki.Request) pki.Pair {
	r.Validity = 30 * time.Minute
	return must(ca.Issue(r, time.Now()))
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) write(t *testing.T, name string, data []byte) {
	t.Helper()
	if err := os.WriteFile(f.path("next"), data, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(f.path("next"), f.path(name)); err != nil {
		t.Fatal(err)
	}
}

func (f *fixture) writePair(t *testing.T, name string, pair pki.Pair) {
	f.write(t, name+".crt", pair.Cert)
	f.write(t, name+".key", pair.Key)
}

func (f *fixture) start(t *testing.T, upstream string, args ...string) {
	var o Options
	flags := pflag.NewFlagSet("", pflag.PanicOnError)
	o.Register(flags)
	if err := flags.Parse(append([]string{
		"--upstream", upstream, "--client-ca-file", f.path("ca.crt"),
		"--tls-cert-file", f.path("serving.crt"), "--tls-private-key-file", f.path("serving.key"),
		"--proxy-client-cert-file", f.path("proxy.crt"), "--proxy-client-key-file", f.path("proxy.key"),
		"--rules-file", f.path("annotation.json"), "--rules-file", f.path("rules.json"), "--shutdown-timeout=5s",
	}, args...)); err != nil {
		t.Fatal(err)
	}
	f.gateway = must(New(o, slog.New(slog.NewTextHandler(t.Output(), nil))))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	f.url = "https://" + listener.Addr().String()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- f.gateway.Serve(ctx, listener, nil) }()
	f.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(f.stop)
}

func (f *fixture) setRules(t *testing.T, text string) {
	t.Helper()
	f.write(t, "annotation.json", []byte(text))
	eventually(t, "the rules are loaded", func() bool { return f.gateway.status().Digest == gatewayapi.Digest([]byte(text)) })
}

func (f *fixture) tlsConfig(pair *pki.Pair) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(f.ca.Cert)
	if pair != nil {
		cert := must(tls.X509KeyPair(pair.Cert, pair.Key))
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert, nil }
	}
	return config
}

func (f *fixture) client(pair *pki.Pair) *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: f.tlsConfig(pair), ForceAttemptHTTP2: true}}
}

func (f *fixture) clientFor(user string, groups ...string) *http.Client {
	return f.client(new(issue(f.ca, pki.Request{CommonName: user, Organizations: groups, Client: true})))
}

type reply struct {
	code   int
	header http.Header
	body   string
}

func newRequest(ctx context.Context, method, url, body string, headers ...string) *http.Request {
	request := must(http.NewRequestWithContext(ctx, method, url, strings.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		request.Header.Add(name, value)
	}
	return request
}

// send makes a request with headers given as "Name: value". A failure is a reply with code 0.
func send(t *testing.T, c *http.Client, method, url, body string, headers ...string) reply {
	response, err := c.Do(newRequest(t.Context(), method, url, body, headers...))
	if err != nil {
		return reply{body: err.Error()}
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err != nil {
		return reply{body: err.Error()}
	}
	return reply{response.StatusCode, response.Header, string(data)}
}

func (f *fixture) get(t *testing.T, c *http.Client, path string, headers ...string) reply {
	return send(t, c, http.MethodGet, f.url+path, "", headers...)
}

// mustSend sends a request as the administrator, and expects success.
func (f *fixture) mustSend(t *testing.T, method, path, body string) string {
	t.Helper()
	r := send(t, f.admin, method, f.url+path, body)
	if r.code/100 != 2 {
		t.Fatalf("%s %s: %d %s", method, path, r.code, r.body)
	}
	return r.body
}
