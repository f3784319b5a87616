package notify

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/credentials/pki"
)

func TestOptionsThatMakeNoSense(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Options)
		want   string
	}{
		"no receiver for a token":    {func(o *Options) { o.URL, o.TokenFile = "", "token" }, "require --events-url"},
		"no address":                 {func(o *Options) { o.URL = "events.example.org" }, "use one such as https://"},
		"another protocol":           {func(o *Options) { o.URL = "ftp://secret.example.org" }, "use one such as https://"},
		"an address with a user":     {func(o *Options) { o.URL = "https://me:secret@example.org" }, "use --events-token-file"},
		"http by mistake":            {func(o *Options) { o.URL = "http://example.org/?key=secret" }, "or set --events-plain-http"},
		"a token over http":          {func(o *Options) { o.URL, o.PlainHTTP, o.TokenFile = "http://example.org", true, "token" }, "use https"},
		"a certificate without key":  {func(o *Options) { o.CertificateFile = "certificate" }, "must be set together"},
		"no source":                  {func(o *Options) { o.Source = "" }, "--events-source"},
		"a source that is no URI":    {func(o *Options) { o.Source = "%" }, "--events-source"},
		"no patience":                {func(o *Options) { o.Timeout = time.Millisecond }, "--events-timeout 1ms: must be between 100ms"},
		"too much patience":          {func(o *Options) { o.Timeout = time.Hour }, "--events-timeout"},
		"more than is worth sending": {func(o *Options) { o.Replay = 48 * time.Hour }, "--events-replay 48h: must be between 0 (no replay) and 24h"},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{URL: "https://example.org", Source: "/metapilot", Timeout: time.Second}
			if err := o.Check(); err != nil {
				t.Fatalf("what makes sense is refused: %v", err)
			}
			tc.change(&o)
			if err := o.Check(); err == nil || !strings.Contains(err.Error(), tc.want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("it says %v, want %q and no secret", err, tc.want)
			}
		})
	}
}

// write a file of the test.
func write(t *testing.T, name string, text []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// A receiver that asks for a certificate and a token gets both, by a connection that is checked.
func TestShowsWhoItIs(t *testing.T) {
	clients, err := pki.NewAuthority("clients", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := clients.Issue(pki.Request{CommonName: "metapilot", Client: true, Validity: time.Hour}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	r := newReceiver(t)
	r.answer = func(_ http.ResponseWriter, request *http.Request, _ int) {
		if got := request.Header.Get("Authorization") + " " + request.TLS.PeerCertificates[0].Subject.CommonName; got != "Bearer secret metapilot" {
			t.Errorf("it shows %s", got)
		}
	}
	server := httptest.NewUnstartedServer(r)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(clients.Cert)
	server.TLS = &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: pool}
	server.StartTLS()
	t.Cleanup(server.Close)
	o := Options{
		URL: server.URL, Source: "/metapilot/eu-1", Timeout: 10 * time.Second, TokenFile: write(t, "token", []byte("secret\n")),
		CertificateFile: write(t, "tls.crt", certificate.Cert), KeyFile: write(t, "tls.key", certificate.Key),
		CAFile: write(t, "ca.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
	}
	r.sends(o).Enqueue(one("a", 1))
	r.awaits(1)
}

// A server with a certificate of somebody else gets nothing.
func TestUntrustedReceiverGetsNothing(t *testing.T) {
	r := newReceiver(t)
	server := httptest.NewTLSServer(r)
	t.Cleanup(server.Close)
	again := counted(retried)
	o := Options{URL: server.URL, Source: "/metapilot/eu-1", Timeout: 10 * time.Second}
	r.sends(o).Enqueue(one("a", 1))
	eventually(t, func() string {
		if again() < 3 {
			return "it was not tried"
		}
		return ""
	})
	if all := r.requests(); len(all) > 0 {
		t.Errorf("a stranger was told %v", all)
	}
}

func TestMissingFilesAreNamed(t *testing.T) {
	o := Options{URL: "https://example.org", Source: "/metapilot", Timeout: time.Second, CAFile: "/nowhere/ca.crt"}
	if _, err := New(o, nil); err == nil || !strings.Contains(err.Error(), "/nowhere/ca.crt") {
		t.Errorf("it says %v", err)
	}
}
