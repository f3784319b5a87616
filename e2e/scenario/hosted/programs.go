package hosted

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// Metapilot runs the CLI binary built by make e2e.
func Metapilot(ctx context.Context, s *scenario.Scenario, args ...string) (string, error) {
	s.Helper()
	checkout, err := component.Checkout()
	require.NoError(s, err)
	binary := filepath.Join(checkout, "bin", "metapilot")
	out, err := exec.CommandContext(ctx, binary, append([]string{"--kubeconfig", s.Cluster.Kubeconfig(), "-n", s.Namespace}, args...)...).CombinedOutput()
	return string(out), err
}

const system = "metapilot-system"

// The names of Metapilot's controllers.
const (
	MasterOperator      = "master-operator"
	ClusterScaler       = "cluster-scaler"
	WorkloadRecommender = "workload-recommender"
)

// Programs lists all controllers.
var Programs = []string{MasterOperator, WorkloadRecommender, ClusterScaler}

// Without scales the given controllers to zero, calls do, and starts them again.
func Without(s *scenario.Scenario, controllers []string, do func()) {
	s.Helper()
	scale(s, controllers, 0)
	defer scale(s, controllers, 1)
	do()
}

// Kill force-deletes a controller's pods. Its Deployment replaces them.
func Kill(s *scenario.Scenario, controller string) {
	s.Helper()
	s.Kubectl("--namespace", system, "delete", "pods", "-l", "app.kubernetes.io/name="+controller, "--grace-period=0", "--force", "--ignore-not-found")
}

func scale(s *scenario.Scenario, controllers []string, n int) {
	s.Helper()
	for _, controller := range controllers {
		s.Kubectl("--namespace", system, "scale", "deployment/"+controller, fmt.Sprintf("--replicas=%d", n))
		if n == 0 {
			Kill(s, controller)
		}
	}
	for _, controller := range controllers {
		s.Eventually(fmt.Sprintf("%d of %s run", n, controller), ReadyTimeout, func(ctx context.Context) (bool, string) { return running(ctx, s, controller, n) })
	}
}

func running(ctx context.Context, s *scenario.Scenario, controller string, n int) (bool, string) {
	pods, err := s.Client.CoreV1().Pods(system).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=" + controller, Limit: 10})
	if err != nil {
		return false, err.Error()
	}
	ready := 0
	for _, p := range pods.Items {
		if scenario.Ready(&p) {
			ready++
		}
	}
	return len(pods.Items) == n && ready == n, fmt.Sprintf("%d pods, %d ready", len(pods.Items), ready)
}
