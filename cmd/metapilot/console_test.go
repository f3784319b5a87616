package main

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// consoleKubeconfig has two contexts, whose API server has no objects at all.
func consoleKubeconfig(t *testing.T) string {
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	path := filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(path, []byte(`{apiVersion: v1, kind: Config, current-context: eu,
  clusters: [{name: a, cluster: {server: "`+server.URL+`"}}],
  contexts: [{name: eu, context: {cluster: a}}, {name: us, context: {cluster: a}}]}`), 0o600))
	return path
}

func TestConsolePrintsALinkThatWorks(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	printed, out := io.Pipe()
	root := command()
	root.SetOut(out)
	root.SetArgs([]string{
		"--kubeconfig", consoleKubeconfig(t), "console", "--port=0", "--contexts=eu,us", "--kvass-url=us=https://k/?a=b",
	})
	ended := make(chan error, 1)
	go func() { ended <- root.ExecuteContext(ctx); out.Close() }()
	line, _ := bufio.NewReader(printed).ReadString('\n')
	address, token, found := strings.Cut(strings.TrimSpace(strings.TrimPrefix(line, "Open ")), "#token=")
	if !found || !strings.HasPrefix(address, "http://127.0.0.1:") {
		stop()
		t.Fatalf("it printed %q: %v", line, <-ended)
	}
	for path, want := range map[string]string{
		"api/session":   `"regions":[{"name":"eu"},{"name":"us","kvassURL":"https://k/?a=b"}]`,
		"tenants/a/b":   "/assets/app.js",
		"assets/app.js": "metapilot-token",
	} {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, address+path, nil)
		must(t, err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		must(t, err)
		body, _ := io.ReadAll(response.Body)
		if response.Body.Close(); !strings.Contains(string(body), want) {
			t.Errorf("%s: %q is not in %.200s", path, want, body)
		}
	}
	stop()
	must(t, <-ended)
}

func TestConsoleRejectsInvalidFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--contexts=eu,mars":                           `"mars" does not exist`,
		"--contexts=eu,eu":                             "given twice",
		"--contexts=eu --context=us":                   "cannot be used with --context",
		"--contexts=eu,us --prometheus-url=http://p":   "write CONTEXT=URL",
		"--kvass-url=http://a --kvass-url=eu=http://b": "given twice",
		"--kvass-url=kvass:9096":                       "invalid kvass URL",
		"--prometheus-url=prometheus:9090":             "invalid Prometheus URL",
	} {
		root := command()
		root.SetArgs(append([]string{"--kubeconfig", consoleKubeconfig(t), "console", "--port=0"}, strings.Fields(args)...))
		if err := root.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
