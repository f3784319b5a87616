package migration

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// kwokStages make nodes ready, and start and delete pods at once.
var kwokStages = []string{
	"node/fast/node-initialize.yaml", "node/heartbeat-with-lease/node-heartbeat-with-lease.yaml",
	"pod/fast/pod-ready.yaml", "pod/fast/pod-delete.yaml",
}

// startNodes runs kwok as a process until the test ends, and waits until its simulated nodes are ready.
func startNodes(tc *hosted.Tenant, count int) {
	tc.Helper()
	args := []string{"--kubeconfig=" + tc.KubeconfigFile(), "--manage-all-nodes", "--node-lease-duration-seconds=40", "--cidr=10.128.0.1/12"}
	stages := filepath.Join(kwokSource(tc), "kustomize", "stage")
	for _, stage := range kwokStages {
		args = append(args, "--config="+filepath.Join(stages, stage))
	}
	log, err := os.Create(tc.Cluster.Log("kwok-" + tc.Namespace))
	noError(tc, err)
	defer log.Close()
	kwok := exec.CommandContext(tc.Context(), tc.Build(component.Kwok, "").Path(component.Kwok), args...)
	kwok.Env = append(os.Environ(), "KWOK_WORKDIR="+tc.TempDir())
	kwok.Stdout, kwok.Stderr, kwok.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	noError(tc, kwok.Start())
	tc.Cleanup(func() { kwok.Wait() })

	capacity := corev1.ResourceList{"cpu": resource.MustParse("32"), "memory": resource.MustParse("256Gi"), "pods": resource.MustParse("110")}
	for i := range count {
		_, err := tc.API.CoreV1().Nodes().Create(tc.Context(), &corev1.Node{
			Name: fmt.Sprint("node-", i), Status: corev1.NodeStatus{Capacity: capacity, Allocatable: capacity},
		}, metav1.CreateOptions{})
		noError(tc, err)
	}
	awaitReadyNodes(tc, count)
}

func awaitReadyNodes(tc *hosted.Tenant, count int) {
	tc.Helper()
	tc.Eventually("all nodes are ready", patience, func(ctx context.Context) (bool, string) {
		nodes, err := tc.API.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err.Error()
		}
		ready := slices.DeleteFunc(nodes.Items, func(n corev1.Node) bool {
			return !slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
				return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
			})
		})
		return len(ready) == count, fmt.Sprintf("%d of %d", len(ready), count)
	})
}

// awaitRenewedLeases waits until every node has renewed its Lease once more.
func awaitRenewedLeases(tc *hosted.Tenant, count int) {
	tc.Helper()
	since := time.Now()
	tc.Eventually("all nodes renew their Leases", patience, func(ctx context.Context) (bool, string) {
		time.Sleep(2 * time.Second) // The list is large.
		leases, err := tc.API.CoordinationV1().Leases(corev1.NamespaceNodeLease).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err.Error()
		}
		renewed := slices.DeleteFunc(leases.Items, func(l coordinationv1.Lease) bool {
			return l.Spec.RenewTime == nil || l.Spec.RenewTime.Time.Before(since)
		})
		return len(renewed) == count, fmt.Sprintf("%d of %d", len(renewed), count)
	})
}

func kwokSource(tc *hosted.Tenant) string {
	tc.Helper()
	store, err := component.NewStore()
	noError(tc, err)
	download := exec.CommandContext(tc.Context(), "go", "mod", "download", "-json", "sigs.k8s.io/kwok")
	download.Dir = filepath.Join(store.Source, component.Kwok)
	out, err := download.Output()
	noError(tc, err)
	var module struct{ Dir string }
	noError(tc, json.Unmarshal(out, &module))
	return module.Dir
}

func noError(tc *hosted.Tenant, err error) {
	tc.Helper()
	if err != nil {
		tc.Fatal(err)
	}
}
