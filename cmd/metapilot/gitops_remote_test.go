package main

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

// remoteSources serves two versions of a chart, a base and a file. The second of each hibernates its tenant.
func remoteSources(t *testing.T) (server *httptest.Server, folder string, requests *atomic.Int32) {
	folder, requests = t.TempDir(), &atomic.Int32{}
	script(t, folder, `git init -q -b main base.git; echo 'entries: {shops: [' > index.yaml
for v in 1 2; do
  spec=$([ $v = 1 ] || echo 'hibernate: true')
  chart shops "$spec"; sed -i "s/1.0.0/$v.0.0/" shops/Chart.yaml; tar czf shops-$v.0.0.tgz shops
  echo "  {version: $v.0.0, urls: [shops-$v.0.0.tgz]}," >> index.yaml
  tenant shop "$spec" > shop-$v.0.0.yaml
  (cd base.git; mkdir -p fleet; cp ../shop-$v.0.0.yaml fleet/shop.yaml; echo 'resources: [shop.yaml]' > fleet/kustomization.yaml; commit; git tag v$v.0.0)
done
echo '  ]}' >> index.yaml`)
	git, err := exec.LookPath("git")
	must(t, err)
	mux := http.NewServeMux()
	mux.Handle("/", http.FileServer(http.Dir(folder)))
	mux.Handle("/base.git/", &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + folder, "GIT_HTTP_EXPORT_ALL=1"}})
	for _, version := range []string{"1.0.0", "2.0.0"} {
		archive, err := os.ReadFile(filepath.Join(folder, "shops-"+version+".tgz"))
		must(t, err)
		digest := fmt.Sprintf("sha256:%x", sha256.Sum256(archive))
		manifest := fmt.Sprintf(`{"schemaVersion":2,"layers":[{"mediaType":"application/vnd.cncf.helm.chart.content.v1.tar+gzip","digest":%q,"size":%d}]}`, digest, len(archive))
		mux.HandleFunc("/v2/shops/blobs/"+digest, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, string(archive)) })
		mux.HandleFunc("/v2/shops/manifests/"+version, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
			fmt.Fprint(w, manifest)
		})
	}
	server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server, folder, requests
}

func TestRemoteSourcesAreRenderedOnRequest(t *testing.T) {
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	server, pulled, requests := remoteSources(t)
	const flux = "flux; rm tenants/shop.yaml; "
	for name, setup := range map[string]string{
		"HelmRepository": flux + `(remote shops; echo ---; fluxsource HelmRepository 'url: "SERVER"') > tenants/a.yaml`,
		"version range":  flux + `(remote shops | sed 's/1.0.0/"~1.0.0"/'; echo ---; fluxsource HelmRepository 'url: "SERVER"') > tenants/a.yaml`,
		"OCIRepository": flux + `(remote shops | sed 's/  chart: .*/  chartRef: {kind: OCIRepository, name: public}/'; echo ---
			fluxsource OCIRepository 'url: "oci://HOST/shops", ref: {tag: 1.0.0}') > tenants/a.yaml`,
		"Application": `mkdir tenants; application a x | sed 's#source: .*#source: {repoURL: "SERVER", chart: shops, targetRevision: 1.0.0}#' > tenants/a.yaml`,
		"dependency": `mkdir tenants; application a tenants > a.yaml
			echo '{apiVersion: v2, name: all, version: 0.1.0, dependencies: [{name: shops, version: 1.0.0, repository: "SERVER"}]}' > tenants/Chart.yaml`,
		"base": flux + `echo 'resources: ["SERVER/base.git//fleet?ref=v1.0.0"]' > tenants/kustomization.yaml`,
		"file": flux + `echo 'resources: ["SERVER/shop-1.0.0.yaml"]' > tenants/kustomization.yaml`,
	} {
		t.Run(name, func(t *testing.T) {
			cache := t.TempDir()
			folder := scriptedRepository(t, strings.NewReplacer("SERVER", server.URL, "HOST", server.Listener.Addr().String()).Replace(setup))
			script(t, folder, "sed -i s/1.0.0/2.0.0/ tenants/*")
			expect := func(want string, fetches bool, args ...string) {
				t.Helper()
				requests.Store(0)
				if got := reportSummary(t, folder, args...); !strings.Contains(got, want) || fetches != (requests.Load() > 0) {
					t.Errorf("%v makes %d requests and gives\n%s\nwant %q", args, requests.Load(), got, want)
				}
			}
			expect("NotAssessed", false)
			expect("NotAssessed", false, "--remote-cache", cache)
			expect("hibernates", true, "--remote-cache", cache, "--fetch-remote")
			expect("hibernates", false, "--remote-cache", cache)
			if name != "base" && name != "file" {
				expect("hibernates", false, "--remote-cache", pulled)
			}
		})
	}
	expectGitops(t, scriptedRepository(t, "flux"), 1, []string{"report", "--remote-cache", filepath.Join(pulled, "missing")}, "is not a directory")
}
