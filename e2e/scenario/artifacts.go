package scenario

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/supervisor"
)

// logTail is how many bytes are saved of each meta cluster component's log.
const logTail = 4 << 20

// diagnostic is a kubectl command whose output is saved after a failure, and also logged if show is set.
type diagnostic struct {
	file string
	show bool
	args []string
}

var diagnostics = []diagnostic{
	{"pods.txt", true, []string{"get", "pods", "-o", "wide"}},
	{"events.txt", true, []string{"get", "events", "--sort-by=.lastTimestamp"}},
	{"objects.yaml", false, []string{"get", "all,configmaps,persistentvolumeclaims,endpointslices", "-o", "yaml"}},
	{"nodes.yaml", false, []string{"get", "nodes,persistentvolumes", "-o", "yaml"}},
	{"kube-system.txt", false, []string{"get", "pods,events", "-n", "kube-system", "-o", "wide"}},
}

// AlsoAsk adds a kubectl command whose output is saved in file if the scenario fails, and also logged if show is set.
func (s *Scenario) AlsoAsk(file string, show bool, args ...string) {
	s.extraDiagnostics = append(s.extraDiagnostics, diagnostic{file, show, args})
}

// saveArtifacts saves the diagnostics and logs of a failed scenario.
func (s *Scenario) saveArtifacts(ctx context.Context) {
	folder, err := newFolder(s.Name())
	if err != nil {
		s.Logf("nothing is kept of this failure: %v", err)
		return
	}
	for _, d := range slices.Concat(diagnostics, s.extraDiagnostics) {
		out, err := s.TryKubectl(ctx, d.args...)
		if err != nil {
			out += "\n" + err.Error() + "\n"
		}
		if d.show {
			s.Logf("kubectl %s\n%s", strings.Join(d.args, " "), out)
		}
		s.save(filepath.Join(folder, d.file), out)
	}
	s.savePodLogs(ctx, folder)
	if !s.Cluster.Own() {
		return
	}
	if err := copyTails(s.Cluster.Logs(), filepath.Join(folder, "parts")); err != nil {
		s.Logf("keeping the logs of the parts: %v", err)
	}
	s.Logf("logs of all parts and pods, objects and events are in %s", folder)
}

func (s *Scenario) savePodLogs(ctx context.Context, folder string) {
	names, err := s.TryKubectl(ctx, "get", "pods", "-o", "name")
	if err != nil {
		s.Logf("listing pods: %v", err)
	}
	for _, name := range strings.Fields(names) {
		for _, which := range []string{"--previous=false", "--previous=true"} {
			out, err := s.TryKubectl(ctx, "logs", name, "--all-containers", "--prefix", which)
			if err != nil {
				continue // most containers have no previous run
			}
			s.save(filepath.Join(folder, strings.ReplaceAll(name, "/", "-")+which+".log"), out)
		}
	}
}

func (s *Scenario) save(path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		s.Logf("keeping %s: %v", path, err)
	}
}

var notInFolders = regexp.MustCompile(`[^A-Za-z0-9]+`)

// KeepLogs copies the meta cluster's logs before a test takes it down. They are deleted again if the test passes.
func KeepLogs(t *testing.T, state string) {
	t.Helper()
	folder, err := newFolder(t.Name())
	if err != nil {
		t.Fatal(err)
	}
	if err := copyTails(supervisor.FilesIn(state).Logs, folder); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("logs of all parts are in %s", folder)
		} else if err := os.RemoveAll(folder); err != nil {
			t.Error(err)
		}
	})
}

// newFolder creates e2e/artifacts/<test>-<n> with the next free n, so that a retry overwrites nothing.
func newFolder(test string) (string, error) {
	checkout, err := component.Checkout()
	if err != nil {
		return "", err
	}
	base := filepath.Join(checkout, "e2e", "artifacts")
	if err := os.MkdirAll(base, 0o755); err != nil {
		return "", err
	}
	for n := 1; ; n++ {
		folder := filepath.Join(base, fmt.Sprintf("%s-%d", notInFolders.ReplaceAllString(test, "-"), n))
		if err := os.Mkdir(folder, 0o755); !errors.Is(err, fs.ErrExist) {
			return folder, err
		}
	}
}

func copyTails(from, to string) error {
	logs, err := filepath.Glob(filepath.Join(from, "*.log"))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	for _, log := range logs {
		if err := copyTail(log, filepath.Join(to, filepath.Base(log))); err != nil {
			return err
		}
	}
	return nil
}

func copyTail(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	if _, err := in.Seek(max(0, info.Size()-logTail), io.SeekStart); err != nil {
		return err
	}
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	defer out.Close()
	_, err = io.Copy(out, in)
	return err
}
