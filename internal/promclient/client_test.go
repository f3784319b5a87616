package promclient

import (
	"compress/gzip"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/client-go/util/cert"
)

const oneSample = `{"status":"success","data":{"resultType":"vector","result":[{"metric":{"a":"b"},"value":[1,"5"]}]}}`

func writeFile(t *testing.T, path string, content []byte) string {
	t.Helper()
	if path == "" {
		path = filepath.Join(t.TempDir(), "file")
	}
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func newClient(t *testing.T, o Options) *Client {
	t.Helper()
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// requiring responds with one sample if the request is authorized, and with 401 otherwise.
func requiring(authorized func(*http.Request) bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !authorized(r) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, oneSample)
	}
}

func wantSample(t *testing.T, c *Client) {
	t.Helper()
	series, err := c.Query(t.Context(), "up")
	if err != nil || len(series) != 1 || series[0].Labels["a"] != "b" || series[0].Points[0].Value != 5 {
		t.Fatalf("got %v, %v; want one sample of 5", series, err)
	}
}

func wantUnauthorized(t *testing.T, c *Client) {
	t.Helper()
	_, err := c.Query(t.Context(), "up")
	if status, ok := errors.AsType[*StatusError](err); !ok || status.Code != http.StatusUnauthorized {
		t.Fatalf("got %v, want HTTP 401", err)
	}
}

func TestBasicAuthAndTenantFromFlags(t *testing.T) {
	url := serve(t, requiring(func(r *http.Request) bool {
		user, password, _ := r.BasicAuth()
		return user == "me" && password == "new" && r.Header.Get("X-Scope-OrgID") == "a|b"
	}))
	file := writeFile(t, "", []byte("old"))
	o, flags := Options{URL: url}, pflag.NewFlagSet("", pflag.ContinueOnError)
	o.BindFlags(flags)
	err := flags.Parse([]string{"--prometheus-tenant=a|b", "--prometheus-username=me", "--prometheus-password-file=" + file})
	if err != nil {
		t.Fatal(err)
	}
	c := newClient(t, o)
	wantUnauthorized(t, c)
	writeFile(t, file, []byte("new\n"))
	wantSample(t, c)
	wantUnauthorized(t, newClient(t, Options{URL: url, Username: "me", PasswordFile: file}))
	wantSample(t, newClient(t, Options{URL: strings.Replace(url, "//", "//me:new@", 1), Tenant: "a|b"}))
}

func TestRotatedTokenIsUsed(t *testing.T) {
	url := serve(t, requiring(func(r *http.Request) bool { return r.Header.Get("Authorization") == "Bearer new" }))
	file := writeFile(t, "", []byte("old"))
	c := newClient(t, Options{URL: url, TokenFile: file})
	wantUnauthorized(t, c)
	writeFile(t, file, []byte("new\n"))
	wantSample(t, c)
}

func TestMutualTLSWithRotation(t *testing.T) {
	generate := func(name string) (certPEM, keyPEM []byte) {
		certPEM, keyPEM, err := cert.GenerateSelfSignedCertKey(name, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		return certPEM, keyPEM
	}
	trustedCert, trustedKey := generate("trusted")
	otherCert, otherKey := generate("other")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(trustedCert)
	server := httptest.NewUnstartedServer(requiring(func(*http.Request) bool { return true }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert, VerifyConnection: func(s tls.ConnectionState) error {
		_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots})
		return err
	}}
	server.StartTLS()
	defer server.Close()

	o := Options{
		URL: server.URL, CAFile: writeFile(t, "", otherCert),
		CertFile: writeFile(t, "", otherCert), KeyFile: writeFile(t, "", otherKey),
	}
	c := newClient(t, o)
	if _, err := c.Query(t.Context(), "up"); err == nil || !strings.Contains(err.Error(), "unknown authority") {
		t.Fatalf("with the wrong CA: %v", err)
	}
	writeFile(t, o.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	for _, rejected := range []*Client{c, newClient(t, Options{URL: server.URL, CAFile: o.CAFile})} {
		if _, err := rejected.Query(t.Context(), "up"); err == nil || strings.Contains(err.Error(), "x509") {
			t.Fatalf("without a trusted client certificate: %v", err)
		}
	}
	writeFile(t, o.CertFile, trustedCert)
	writeFile(t, o.KeyFile, trustedKey)
	wantSample(t, c)
}

func TestErrorsContainNoCredentials(t *testing.T) {
	echo := serve(t, func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		http.Error(w, r.Header.Get("Authorization")+" "+password+" "+r.Header.Get("X-Key")+" "+r.RequestURI, http.StatusBadRequest)
	})
	redirect := serve(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "https://me:hunter2@"+r.Host+"/login?token=hunter2", http.StatusFound)
	})
	hangUp := serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	file := writeFile(t, "", []byte("hunter2"))
	for _, o := range []Options{
		{URL: echo, TokenFile: file},
		{URL: echo, Username: "me", PasswordFile: file},
		{URL: strings.Replace(echo, "//", "//me:hunter2@", 1)},
		{URL: hangUp + "?key=hunter2"},
		{URL: echo + "?key=hunter2"},
		{URL: echo, Header: "X-Key: hunter2"},
		{URL: redirect},
	} {
		_, err := newClient(t, o).Query(t.Context(), "up")
		if err == nil || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "bWU6aHVudGVyMg") {
			t.Errorf("got %v, want an error without the secret", err)
		}
	}
}

func TestPartialRangeResponse(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"status":"success","warnings":["%s %s %s"],"data":{"resultType":"matrix",`+
			`"result":[{"values":[[1,"5"],[2,"6"]]}]}}`, r.FormValue("start"), r.FormValue("end"), r.FormValue("step"))
	})
	c := newClient(t, Options{URL: url})
	series, err := c.QueryRange(t.Context(), "up", time.UnixMilli(1500), time.Unix(60, 0), 1500*time.Millisecond)
	if !errors.Is(err, ErrPartial) || !strings.HasSuffix(err.Error(), "1.5 60 1500ms") || len(series[0].Points) != 2 {
		t.Errorf("got %v, %v; want two points and the warning", series, err)
	}
}

func TestSizeLimitAppliesAfterDecompression(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Encoding", r.Header.Get("Accept-Encoding"))
		compressed := gzip.NewWriter(w)
		defer compressed.Close()
		fmt.Fprint(compressed, oneSample, strings.Repeat(" ", 10000))
	})
	wantSample(t, newClient(t, Options{URL: url}))
	_, err := newClient(t, Options{URL: url, MaxResponseBytes: 5000}).Query(t.Context(), "up")
	if !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v, want ErrTooLarge", err)
	}
}

func TestInvalidOptions(t *testing.T) {
	empty := writeFile(t, "", nil)
	for want, o := range map[string]Options{
		"requires a username":      {PasswordFile: empty},
		"use only one":             {Username: "me", TokenFile: empty},
		"and a key file":           {CertFile: empty},
		"must not be negative":     {Timeout: -1},
		"control characters":       {Tenant: "a\r\nB: c"},
		"the Prometheus tenant is": {Tenant: "a", Header: "x-scope-orgid: b"},
		"is empty":                 {TokenFile: empty},
	} {
		o.URL = "http://127.0.0.1:1"
		if _, err := New(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
