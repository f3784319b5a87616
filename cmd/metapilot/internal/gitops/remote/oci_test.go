package remote

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// chartRegistry serves one manifest under every tag. Its only layer is announced as "chart".
func chartRegistry(mediaType string, size int, layer string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(path.Dir(r.URL.Path)) {
		case "tags":
			fmt.Fprint(w, `{"tags": ["latest", "1.2.0", "1.10.0_build", "2.0.0"]}`)
		case "manifests":
			w.Header().Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
			fmt.Fprintf(w, `{"schemaVersion": 2, "layers": [{"mediaType": %q, "size": %d, "digest": "sha256:%x"}]}`,
				mediaType, size, sha256.Sum256([]byte("chart")))
		default:
			fmt.Fprint(w, layer)
		}
	}
}

func TestOnlyAnIntactChartIsCached(t *testing.T) {
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	for want, registry := range map[string]http.HandlerFunc{
		"mismatched digest": chartRegistry(chartLayer, 5, "other"),
		"not a Helm chart":  chartRegistry("application/vnd.oci.image.layer.v1.tar+gzip", 5, "chart"),
		"at most 256 MiB":   chartRegistry(chartLayer, maxDownload+1, "chart"),
	} {
		c := open(t, t.TempDir(), true)
		_, err := c.Chart("oci://"+serve(t, registry), "shops", "1.2.0")
		if cached := filesIn(t, c.folder); !strings.Contains(fmt.Sprint(err), want) || len(cached) > 0 {
			t.Errorf("got %v and cached %v, want the error %q", err, cached, want)
		}
	}
}

func TestDockerCredentialsReachOnlyTheirRegistry(t *testing.T) {
	registry := chartRegistry(chartLayer, 5, "chart")
	private := func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password == "hunter2" {
			registry(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="charts"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
	known, other, folder := serve(t, private), serve(t, private), t.TempDir()
	t.Setenv("DOCKER_CONFIG", folder)
	config := fmt.Appendf(nil, `{"auths": {%q: {"auth": %q}}}`, known, base64.StdEncoding.EncodeToString([]byte("user:hunter2")))
	must(t, os.WriteFile(filepath.Join(folder, "config.json"), config, 0o600))

	c := open(t, t.TempDir(), true)
	_, err := c.Chart("oci://"+known, "shops", "^1")
	must(t, err)
	if _, err := c.Chart("oci://"+other, "shops", "^1"); err == nil {
		t.Error("another registry got the password")
	}
	if cached := filesIn(t, c.folder); len(cached) != 1 || path.Base(cached[0]) != "shops-1.10.0+build.tgz" {
		t.Errorf("cached %v, want the highest version in the range", cached)
	}
}
