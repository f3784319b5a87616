package main

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// arguments point the console at an API server that has nothing.
func arguments(t *testing.T, more ...string) []string {
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	path := filepath.Join(t.TempDir(), "kubeconfig")
	err := os.WriteFile(path, []byte(`{apiVersion: v1, kind: Config, current-context: a,
  clusters: [{name: a, cluster: {server: "`+server.URL+`"}}], contexts: [{name: a, context: {cluster: a}}]}`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return append([]string{"--kubeconfig", path, "--bind-address=127.0.0.1:0", "--health-probe-bind-address=127.0.0.1:0"}, more...)
}

func TestItServesTLSAndRequiresAToken(t *testing.T) {
	free := httptest.NewServer(nil)
	free.Close()
	address := free.Listener.Addr().String()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	args, ended := arguments(t, "--bind-address="+address), make(chan error, 1)
	go func() { ended <- run(ctx, args) }()
	c := &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true, // The certificate is self-signed.
	}}
	etcdtest.Eventually(t, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/api/fleet", nil)
		if err != nil {
			return err
		}
		response, err := c.Do(request)
		if err != nil {
			return err
		}
		if response.StatusCode != http.StatusUnauthorized {
			t.Errorf("got %s without a token", response.Status)
		}
		return response.Body.Close()
	})
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestInvalidFlagsAreRejected(t *testing.T) {
	for flag, want := range map[string]string{
		"--cert-dir=" + t.TempDir():        "invalid --cert-dir",
		"--prometheus-url=prometheus:9090": "invalid Prometheus URL",
		"--bind-address=127.0.0.1":         "invalid --bind-address",
		"fleet":                            "unexpected argument",
	} {
		if err := run(t.Context(), arguments(t, flag)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", flag, err, want)
		}
	}
}
