package flux

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// repository is a Git repository on this machine. What Flux's source-controller does with one is done here: each commit is packed, served, and told of in
// ExternalArtifacts.
type repository struct {
	*scenario.Scenario
	folder    string
	served    string // folder
	url       string
	charts    []string          // They are published each by itself, as Helm packages them.
	published map[string]string // name of an ExternalArtifact -> hash of the tree that it holds
}

// newRepository copies a folder into a repository; nothing is committed yet.
func newRepository(s *scenario.Scenario, from string, charts ...string) *repository {
	s.Helper()
	r := &repository{Scenario: s, folder: filepath.Join(s.TempDir(), "fleet"), served: s.TempDir(), charts: charts, published: map[string]string{}}
	run(s, "", "cp", "--recursive", "--dereference", from, r.folder)
	r.git("init", "--quiet", "--initial-branch=main")
	r.git("add", "--all")
	listener, err := net.Listen("tcp", net.JoinHostPort(network.HostAddress.String(), "0"))
	if err != nil {
		s.Fatal(err)
	}
	r.url = "http://" + listener.Addr().String()
	server := &http.Server{Handler: http.FileServer(http.Dir(r.served)), ReadHeaderTimeout: 10 * time.Second}
	go server.Serve(listener) //nolint:errcheck // it ends with the test
	s.Cleanup(func() { server.Close() })
	return r
}

func (r *repository) git(args ...string) string {
	r.Helper()
	return run(r.Scenario, r.folder, "git", append([]string{"-c", "user.name=provider", "-c", "user.email=provider@example.org"}, args...)...)
}

// replace changes a text in a file, which has to be there.
func (r *repository) replace(file, old, text string) {
	r.Helper()
	file = filepath.Join(r.folder, file)
	raw, err := os.ReadFile(file)
	if err != nil {
		r.Fatal(err)
	}
	if !strings.Contains(string(raw), old) {
		r.Fatalf("%s has no %q:\n%s", file, old, raw)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(raw), old, text, 1)), 0o644); err != nil {
		r.Fatal(err)
	}
}

// push commits what has changed and publishes it.
func (r *repository) push(message string) {
	r.Helper()
	r.git("add", "--all")
	r.git("commit", "--quiet", "--message", message)
	r.publishAll()
}

// publishAll tells Flux of the newest commit.
func (r *repository) publishAll() {
	r.Helper()
	r.publish(home, "HEAD:", "main@sha1:"+strings.TrimSpace(r.git("rev-parse", "HEAD")))
	for _, chart := range r.charts {
		tree := "HEAD:charts/" + chart
		var metadata struct{ Version string } // The helm-controller refuses a revision of another version.
		if err := yaml.Unmarshal([]byte(r.git("show", tree+"/Chart.yaml")), &metadata); err != nil {
			r.Fatal(err)
		}
		r.publish(chart, tree, metadata.Version+"@sha1:"+strings.TrimSpace(r.git("rev-parse", tree)), "--prefix="+chart+"/")
	}
}

// publish packs a tree and tells Flux of it, unless it has not changed.
func (r *repository) publish(name, tree, revision string, how ...string) {
	r.Helper()
	if r.published[name] == revision {
		return
	}
	r.published[name] = revision
	packed := r.git(append(append([]string{"archive", "--format=tar.gz"}, how...), tree)...)
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(packed)))
	if err := os.WriteFile(filepath.Join(r.served, sum+".tar.gz"), []byte(packed), 0o644); err != nil {
		r.Fatal(err)
	}
	r.ApplyIn(home, fmt.Sprintf("apiVersion: source.toolkit.fluxcd.io/v1\nkind: ExternalArtifact\nmetadata: {name: %s}\n", name))
	now := time.Now().UTC().Format(time.RFC3339)
	status, err := json.Marshal(map[string]any{"status": map[string]any{
		"artifact": map[string]any{
			"url": r.url + "/" + sum + ".tar.gz", "path": sum + ".tar.gz", "revision": revision, "digest": "sha256:" + sum, "lastUpdateTime": now, "size": len(packed),
		},
		"conditions": []map[string]any{{"type": "Ready", "status": "True", "reason": "Succeeded", "message": revision, "lastTransitionTime": now}},
	}})
	if err != nil {
		r.Fatal(err)
	}
	r.Kubectl("--namespace", home, "patch", "externalartifact", name, "--subresource=status", "--type=merge", "--patch", string(status))
}
