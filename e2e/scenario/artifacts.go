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
	"github.com/metapilot/metapilot/internal/testing/require"
)

// maxLogBytes is how much is saved from the end of each log of the meta cluster's processes.
const maxLogBytes = 4 << 20

// diagnostic is a kubectl command that runs in the scenario's namespace after a failure, to help with debugging.
type diagnostic struct {
	file    string // name of the file in the artifact directory that receives the output
	alsoLog bool   // whether the output also goes to the test's log
	args    []string
}

// diagnostics are collected for every failed scenario.
var diagnostics = []diagnostic{
	{"pods.txt", true, []string{"get", "pods", "-o", "wide"}},
	{"events.txt", true, []string{"get", "events", "--sort-by=.lastTimestamp"}},
	{"objects.yaml", false, []string{"get", "all,configmaps,persistentvolumeclaims,endpointslices", "-o", "yaml"}},
	{"nodes.yaml", false, []string{"get", "nodes,persistentvolumes", "-o", "yaml"}},
	{"kube-system.txt", false, []string{"get", "pods,events", "-n", "kube-system", "-o", "wide"}},
}

// AddDiagnostic registers another kubectl command to run if the scenario fails. Its output is saved under the given file
// name in the artifact directory, and also written to the test's log if alsoLog is set.
func (s *Scenario) AddDiagnostic(file string, alsoLog bool, args ...string) {
	s.extraDiagnostics = append(s.extraDiagnostics, diagnostic{file, alsoLog, args})
}

// saveArtifacts writes what is needed to debug a failed scenario to a new directory below e2e/artifacts: the output of
// the diagnostics, the logs of its pods, and the logs of the meta cluster's own processes, such as etcd and kubelets.
func (s *Scenario) saveArtifacts(ctx context.Context) {
	folder, err := newArtifactDir(s.Name())
	if err != nil {
		s.Logf("nothing is kept of this failure: %v", err)
		return
	}
	for _, d := range slices.Concat(diagnostics, s.extraDiagnostics) {
		out, err := s.TryKubectl(ctx, d.args...)
		if err != nil {
			out += "\n" + err.Error() + "\n"
		}
		if d.alsoLog {
			s.Logf("kubectl %s\n%s", strings.Join(d.args, " "), out)
		}
		s.save(filepath.Join(folder, d.file), out)
	}
	s.savePodLogs(ctx, folder)
	if !s.Cluster.Own() { // An external cluster has no local log files.
		return
	}
	if err := copyLogTails(s.Cluster.Logs(), filepath.Join(folder, "parts")); err != nil {
		s.Logf("keeping the logs of the parts: %v", err)
	}
	s.Logf("logs of all parts and pods, objects and events are in %s", folder)
}

// savePodLogs saves the current and the previous container logs of every pod in the scenario's namespace.
func (s *Scenario) savePodLogs(ctx context.Context, folder string) {
	names, err := s.TryKubectl(ctx, "get", "pods", "-o", "name")
	if err != nil {
		s.Logf("listing pods: %v", err)
	}
	for name := range strings.FieldsSeq(names) {
		for _, previousFlag := range []string{"--previous=false", "--previous=true"} {
			out, err := s.TryKubectl(ctx, "logs", name, "--all-containers", "--prefix", previousFlag)
			if err != nil {
				continue // most containers have no previous run
			}
			s.save(filepath.Join(folder, strings.ReplaceAll(name, "/", "-")+previousFlag+".log"), out)
		}
	}
}

func (s *Scenario) save(path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		s.Logf("keeping %s: %v", path, err)
	}
}

var nonAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]+`)

// KeepLogs copies the logs from a meta cluster's state directory to e2e/artifacts. Call it before a test deletes that
// cluster. The copies are removed again if the test passes.
func KeepLogs(t *testing.T, state string) {
	t.Helper()
	folder, err := newArtifactDir(t.Name())
	require.NoError(t, err)
	require.NoError(t, copyLogTails(supervisor.FilesIn(state).Logs, folder))
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("logs of all parts are in %s", folder)
		} else if err := os.RemoveAll(folder); err != nil {
			t.Error(err)
		}
	})
}

// newArtifactDir creates e2e/artifacts/<test>-<n> with the next free n, so that a retry overwrites nothing.
func newArtifactDir(test string) (string, error) {
	checkout, err := component.Checkout()
	if err != nil {
		return "", err
	}
	base := filepath.Join(checkout, "e2e", "artifacts")
	if err := os.MkdirAll(base, 0o755); err != nil {
		return "", err
	}
	for n := 1; ; n++ {
		folder := filepath.Join(base, fmt.Sprintf("%s-%d", nonAlphanumeric.ReplaceAllString(test, "-"), n))
		if err := os.Mkdir(folder, 0o755); !errors.Is(err, fs.ErrExist) {
			return folder, err
		}
	}
}

// copyLogTails copies the last maxLogBytes of each .log file in one directory to another.
func copyLogTails(from, to string) error {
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
	if _, err := in.Seek(max(0, info.Size()-maxLogBytes), io.SeekStart); err != nil {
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
