package release

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// workload needs 72 MiB and has a limit of 64.
const workload = `
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: cluster-scaler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-scaler-workloads"}
subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cache}
spec:
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: cache
        image: {{image "workload"}}
        imagePullPolicy: Never
        args: [hog, "72"]
        resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 64Mi}}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: shop}
spec: {workloads: [{kind: Deployment, name: cache}]}
`

// run runs a program in a directory and returns its output.
func run(t *testing.T, dir string, argv ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
	}
	return string(out)
}

// cli is a metapilot binary. It runs in its own directory, outside the checkout.
type cli string

func (c cli) run(s *scenario.Scenario, args ...string) (string, error) {
	cmd := exec.CommandContext(s.Context(), string(c), append([]string{"--namespace", s.Namespace}, args...)...)
	cmd.Dir = filepath.Dir(string(c))
	cmd.Env = []string{"KUBECONFIG=" + s.Cluster.Kubeconfig(), "HOME=" + cmd.Dir, "PATH=" + os.Getenv("PATH")}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// expect waits until the command succeeds and prints the text.
func (c cli) expect(s *scenario.Scenario, text string, args ...string) {
	s.Helper()
	var out string
	s.Eventually(fmt.Sprintf("metapilot %s prints %q", strings.Join(args, " "), text), time.Minute, func(context.Context) (bool, string) {
		var err error
		out, err = c.run(s, args...)
		return err == nil && strings.Contains(out, text), fmt.Sprint(out, err)
	})
	s.Logf("metapilot %s\n%.3000s", strings.Join(args, " "), out)
}

// rescueAndExplain is the main job: a workload is rescued from an OOM kill, and the CLI explains that.
func rescueAndExplain(s *scenario.Scenario, metapilot cli) {
	s.Helper()
	s.Apply(workload)
	s.Eventually("the workload runs with enough memory", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods, err := s.Client.CoreV1().Pods(s.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=cache"})
		if err != nil || len(pods.Items) != 1 {
			return false, fmt.Sprintf("not exactly one pod (%v)", err)
		}
		pod := &pods.Items[0]
		limit := pod.Spec.Containers[0].Resources.Limits.Memory()
		return scenario.Ready(pod) && limit.Value() > 72<<20, fmt.Sprintf("limit %s, %+v", limit, pod.Status.ContainerStatuses)
	})
	metapilot.expect(s, "OOM", "explain", "shop")
	metapilot.expect(s, "64Mi", "records", "shop")
	metapilot.expect(s, "held by a leader: master-operator, workload-recommender, cluster-scaler", "doctor")
	metapilot.expect(s, "Saved 1 ClusterScaler with", "snapshot", "--output", "shop.snapshot")
	simulate(s, metapilot)
}
