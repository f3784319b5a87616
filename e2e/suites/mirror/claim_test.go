package mirror

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestLearnerIsPromotedAfterItsClaimWasDeleted(t *testing.T) {
	s := newLearnerScenario(t)
	want, volume := s.loseSourceAndClaim()

	s.runFromReference("ns=fleet mirror=prod-learner")

	s.awaitReady("etcdmirror/dr", "Promoted")
	s.requireInTarget(want)
	s.setReclaimPolicy(volume, "Delete")
}

func TestLearnerIsPromotedFromARetainedVolume(t *testing.T) {
	s := newLearnerScenario(t)
	want, volume := s.loseSourceAndClaim()
	s.setReclaimPolicy(volume, "Retain")
	s.Kubectl("delete", "pod", "dr-learner-0")
	s.Kubectl("wait", "etcdmirror/dr", "--for=condition=Promotable=False", "--timeout=2m")

	s.runFromReference("ns=fleet mirror=prod-learner volume=pvc-0f3c", "volume="+volume)

	s.awaitReady("etcdmirror/dr", "Promoted")
	s.requireInTarget(want)
	s.setReclaimPolicy(volume, "Delete")
}

// loseSourceAndClaim returns the source's data, and the name of the volume that has its only copy.
func (s mirrorScenario) loseSourceAndClaim() (data *clientv3.GetResponse, volume string) {
	s.Helper()
	s.writer.Stop()
	data = s.readSource()
	s.Kubectl("wait", "etcdmirror/dr", fmt.Sprint("--for=jsonpath={.status.revision}=", data.Header.Revision), "--timeout=2m")
	s.Kubectl("delete", "etcdcluster/prod")
	s.Kubectl("wait", "pod/prod-0", "--for=delete", "--timeout=2m")
	volume = s.Kubectl("get", "pvc", "dr-learner", "-o", "jsonpath={.spec.volumeName}")
	s.Kubectl("delete", "pvc", "dr-learner", "--wait=false")
	s.awaitReady("etcdmirror/dr", "VolumeDeleted")
	return data, volume
}

func (s mirrorScenario) setReclaimPolicy(volume, policy string) {
	s.Helper()
	s.Kubectl("patch", "pv", volume, "-p", fmt.Sprintf(`{"spec":{"persistentVolumeReclaimPolicy":%q}}`, policy))
}

// runFromReference runs the commands that follow a line of the reference.
func (s mirrorScenario) runFromReference(line string, env ...string) {
	s.Helper()
	page, err := os.ReadFile("../../../docs/reference/mirrors.md")
	require.NoError(s, err)
	_, commands, found := strings.Cut(string(page), line+"\n")
	if !found {
		s.Fatalf("the reference has no line %q", line)
	}
	commands, _, _ = strings.Cut(commands, "```")
	kubectl := s.Cluster.Kubectl(s.Context())
	const prelude = `argv=("$@"); kubectl() { command "${argv[@]}" "$@"; }; `
	shell := exec.CommandContext(s.Context(), "bash", append([]string{"-c", prelude + commands, "bash"}, kubectl.Args...)...)
	shell.Dir, shell.Env = s.TempDir(), append(kubectl.Environ(), "ns="+s.Namespace, "mirror=dr")
	shell.Env = append(shell.Env, env...)
	if out, err := shell.CombinedOutput(); err != nil {
		s.Fatalf("%v: %s", err, out)
	}
}
