package lifecycle

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// TestCgroupV2 runs the meta cluster on a machine with systemd, swap and only cgroup v2. It reloads systemd, so it runs
// only in the guest of hack/e2e-cgroupv2. The steps between up and down can be selected with -run on a running cluster.
func TestCgroupV2(t *testing.T) {
	if os.Getenv("METAPILOT_GUEST") == "" {
		t.Skip("runs in a virtual machine: make e2e-cgroupv2")
	}
	if !cgroup.V2Only() || readFile(t, "/proc/1/comm") != "systemd" || !strings.Contains(readFile(t, "/proc/swaps"), "\n") {
		t.Fatal("the guest must have systemd, swap and only cgroup v2")
	}
	var before snapshot
	if !t.Run("up", func(t *testing.T) {
		before = empty(t)
		execute(t, program(t), "up", "--nodes", "1")
	}) {
		return
	}
	t.Run("systemd leaves the cgroups alone", systemdLeavesCgroupsAlone)
	t.Run("the scaler rescues an OOM-killed workload", scalerRescuesWorkload)
	t.Run("status reports memory", statusReportsMemory)
	if t.Failed() {
		return // keep the cluster for inspection
	}
	t.Run("down", func(t *testing.T) {
		execute(t, program(t), "down")
		mustBeAsBefore(t, before)
	})
}

// execute runs a command and shows its output as it comes, because steps take minutes under emulation.
func execute(t *testing.T, name string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(raw))
}

const guaranteedPod = `
apiVersion: v1
kind: Pod
metadata: {name: guaranteed}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: {{image "workload"}}
    imagePullPolicy: Never
    args: [wait]
    resources: {limits: {cpu: 500m, memory: 64Mi}}
`

// Limits, processes and runc's device filter survive what makes systemd rewrite the root's cgroup.subtree_control: a
// unit that needs more controllers and ends, a reload and a re-execution. An in-place resize still works afterwards.
func systemdLeavesCgroupsAlone(t *testing.T) {
	s := scenario.NewOwn(t)
	s.Apply(guaranteedPod)
	dir := containerDir(t, s.RunningPod("guaranteed"))
	processes := readFile(t, dir, "cgroup.procs")

	execute(t, "systemd-run", "-p", "CPUWeight=50", "-p", "AllowedCPUs=0", "-p", "IOWeight=50", "true")
	execute(t, "systemctl", "daemon-reload")
	execute(t, "systemctl", "daemon-reexec")
	execute(t, "systemctl", "daemon-reload") // returns only when the new systemd has applied its state

	for file, want := range map[string]string{
		"cgroup.procs": processes, "cpu.max": "50000 100000", "memory.max": "67108864", "memory.swap.max": "0",
	} {
		if got := readFile(t, dir, file); got != want {
			t.Errorf("%s is %q, want %q", file, got, want)
		}
	}
	if out, err := exec.Command("bpftool", "cgroup", "show", dir).CombinedOutput(); err != nil || !strings.Contains(string(out), "device") {
		t.Errorf("the container has no eBPF device filter: %v: %s", err, out)
	}
	// Under emulation a write can exceed the API server's fixed timeout.
	s.Eventually("the resize is accepted", time.Minute, func(ctx context.Context) (bool, string) {
		_, err := s.TryKubectl(ctx, "patch", "pod", "guaranteed", "--subresource=resize", "--patch",
			`{"spec":{"containers":[{"name":"main","resources":{"requests":{"memory":"96Mi"},"limits":{"memory":"96Mi"}}}]}}`)
		return err == nil, fmt.Sprint(err)
	})
	s.Eventually("the resize reaches the running container", time.Minute, func(context.Context) (bool, string) {
		limit := readFile(t, dir, "memory.max")
		return limit == "100663296", "memory.max is " + limit
	})
}

// containerDir returns the cgroup of a running pod's first container.
func containerDir(t *testing.T, pod *corev1.Pod) string {
	t.Helper()
	dirs, err := cgroup.PodDirs(string(pod.UID))
	if err != nil || len(dirs) != 1 {
		t.Fatalf("pod %s has the cgroups %v (%v), want one", pod.Name, dirs, err)
	}
	return filepath.Join(dirs[0], strings.TrimPrefix(pod.Status.ContainerStatuses[0].ContainerID, "containerd://"))
}

const hogDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: hog}
spec:
  selector: {matchLabels: {app: hog}}
  template:
    metadata: {labels: {app: hog}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: hog
        image: {{image "workload"}}
        imagePullPolicy: Never
        args: [hog, "70"]
        resources: {requests: {cpu: 100m, memory: 32Mi}, limits: {memory: 64Mi}}
`

const hogScaler = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: hog}
spec: {workloads: [{kind: Deployment, name: hog}]}
`

func scalerRescuesWorkload(t *testing.T) {
	s := scenario.NewOwn(t)
	startScaler(s)
	s.Apply(hogDeployment)
	awaitPod(s, "the workload is OOM-killed in spite of swap", func(pod *corev1.Pod) bool {
		status := pod.Status.ContainerStatuses[0]
		return oomKilled(status.State) || oomKilled(status.LastTerminationState)
	})
	events := readFile(t, cgroup.Mount, cgroup.Root, "node-1/kubepods/burstable/memory.events")
	if slices.Contains(strings.Split(events, "\n"), "oom_kill 0") {
		t.Errorf("the kernel counted no OOM kill:\n%s", events)
	}

	s.Apply(hogScaler)
	pod := awaitPod(s, "the workload holds its memory", func(pod *corev1.Pod) bool {
		if !scenario.Ready(pod) {
			return false
		}
		log, err := s.Client.CoreV1().Pods(s.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{}).DoRaw(t.Context())
		return err == nil && strings.Contains(string(log), "holding 70 MiB")
	})
	// The scaler may still take another step, so the spec and the cgroups are compared until they agree.
	awaitPod(s, "memory.max of container and pod is the new limit", func(pod *corev1.Pod) bool { return limitApplied(t, pod) })
	t.Logf("pod %s runs", pod.Name)
	t.Log(s.TryKubectl(t.Context(), "get", "scalingrecords")) // Under emulation, a request can time out.
}

func oomKilled(state corev1.ContainerState) bool {
	return state.Terminated != nil && state.Terminated.Reason == "OOMKilled"
}

// limitApplied reports whether the pod runs with a raised memory limit that both of its cgroups have.
func limitApplied(t *testing.T, pod *corev1.Pod) bool {
	want := pod.Spec.Containers[0].Resources.Limits.Memory().Value()
	if !scenario.Ready(pod) || want <= 64<<20 {
		return false
	}
	container := containerDir(t, pod)
	for _, dir := range []string{container, filepath.Dir(container)} {
		if limit, err := cgroup.MemoryLimit(dir); err != nil || limit != want {
			return false
		}
	}
	t.Logf("memory.max rose from 64 MiB to %d MiB", want>>20)
	return true
}

// awaitPod returns the first pod of the scenario that has a container status and meets the condition.
func awaitPod(s *scenario.Scenario, what string, condition func(*corev1.Pod) bool) (found *corev1.Pod) {
	s.Helper()
	s.Eventually(what, 2*time.Minute, func(ctx context.Context) (bool, string) {
		pods, err := s.Client.CoreV1().Pods(s.Namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err.Error()
		}
		var seen []corev1.ContainerStatus
		for i := range pods.Items {
			found = &pods.Items[i]
			if found.DeletionTimestamp == nil && len(found.Status.ContainerStatuses) > 0 && condition(found) {
				return true, ""
			}
			seen = append(seen, found.Status.ContainerStatuses...)
		}
		return false, fmt.Sprintf("%+v", seen)
	})
	s.Log(what)
	return found
}

// startScaler runs the cluster-scaler beside the cluster. Under emulation that is much cheaper than Helm and an image.
func startScaler(s *scenario.Scenario) {
	s.Helper()
	bin := filepath.Dir(program(s.T))
	crds, err := filepath.Glob(filepath.Join(bin, "..", "charts", "metapilot-crds", "templates", "metapilot.io_*.yaml"))
	if err != nil {
		s.Fatal(err)
	}
	for _, file := range crds {
		createCRD(s, file)
	}
	cmd := exec.CommandContext(s.Context(), filepath.Join(bin, "cluster-scaler"), "--development", "--leader-elect=false",
		"--metrics-address=0", "--health-address=0", "--kubelet-metrics-account=", "--report-schedule=")
	cmd.Env = append(os.Environ(), "KUBECONFIG="+s.Cluster.Kubeconfig())
	log, err := os.Create(s.Cluster.Log("cluster-scaler"))
	if err != nil {
		s.Fatal(err)
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { cmd.Wait() })
}

// createCRD returns when the CRD is served. It retries, because under emulation compiling the validation rules can
// exceed the API server's fixed timeout for a write.
func createCRD(s *scenario.Scenario, file string) {
	s.Helper()
	plural := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), "metapilot.io_"), ".yaml")
	client := s.Client.Discovery().RESTClient()
	const crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
	s.Eventually(plural+" are served", time.Minute, func(ctx context.Context) (bool, string) {
		_, err := client.Get().AbsPath(crds, plural+".metapilot.io").DoRaw(ctx)
		if apierrors.IsNotFound(err) {
			_, err = client.Post().AbsPath(crds).SetHeader("Content-Type", "application/yaml").Body(file).DoRaw(ctx)
		}
		if err == nil {
			_, err = client.Get().AbsPath("/apis/metapilot.io/v1alpha1", plural).DoRaw(ctx)
		}
		return err == nil, fmt.Sprint(err)
	})
	s.Log(plural, "are served")
}

func statusReportsMemory(t *testing.T) {
	c, err := cluster.Open()
	if err != nil {
		t.Fatal(err)
	}
	status, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range status.Parts {
		t.Logf("%-24s %4d MiB, %d restarts", p.Name, p.RSS>>20, p.Restarts)
		if p.RSS == 0 {
			t.Errorf("status reports no memory for %s", p.Name)
		}
	}
}
