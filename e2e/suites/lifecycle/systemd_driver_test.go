package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// TestSystemdCgroupDriver rescues a workload on a node with the systemd cgroup driver. The meta cluster's own nodes
// cannot use that driver, so the guest of hack/e2e-cgroupv2 joins as a node. It is not cleaned up afterwards.
func TestSystemdCgroupDriver(t *testing.T) {
	if os.Getenv("METAPILOT_GUEST") == "" {
		t.Skip("runs in a virtual machine: make e2e-cgroupv2 DRIVER=systemd")
	}
	execute(t, program(t), "up", "--nodes", "1")
	s := scenario.NewOwn(t)
	startScaler(s)
	joinGuest(s)
	const onGuest = "nodeName: guest\n      hostNetwork: true\n      tolerations: [{operator: Exists}]\n      containers:"
	s.Apply(strings.Replace(hogDeployment, "containers:", onGuest, 1))
	killed := awaitPod(s, "the workload is killed", func(pod *corev1.Pod) bool {
		end := pod.Status.ContainerStatuses[0].LastTerminationState.Terminated
		return end != nil && end.ExitCode == 137
	})
	t.Logf("the runtime reports the reason %s", killed.Status.ContainerStatuses[0].LastTerminationState.Terminated.Reason)

	s.Apply(hogScaler)
	awaitPod(s, "the workload's systemd scope has a larger limit", func(pod *corev1.Pod) bool {
		id := strings.TrimPrefix(pod.Status.ContainerStatuses[0].ContainerID, "containerd://")
		scopes, err := filepath.Glob(filepath.Join(cgroup.Mount, "kubepods.slice", "*", "*", "cri-containerd-"+id+".scope"))
		if err != nil || len(scopes) != 1 || !scenario.Ready(pod) {
			return false
		}
		limit, err := cgroup.MemoryLimit(scopes[0])
		return err == nil && limit > 70<<20 && limit != cgroup.Unlimited
	})
	t.Log(s.TryKubectl(t.Context(), "get", "scalingrecords")) // Under emulation, a request can time out.
}

const guestContainerd = `version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = %q
  disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
  SystemdCgroup = true
`

const guestKubelet = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
failSwapOn: false
resolvConf: ""
makeIPTablesUtilChains: false
registerWithTaints: [{key: guest, effect: NoSchedule}]
`

// guestCNI only makes the node Ready. Its pods use the host's network.
const guestCNI = `{"cniVersion": "0.3.1", "name": "lo", "type": "loopback"}`

// joinGuest runs containerd and a kubelet as systemd services.
func joinGuest(s *scenario.Scenario) {
	pause := s.Build(component.Pause, "")
	for path, content := range map[string]string{
		"/etc/guest/containerd.toml": fmt.Sprintf(guestContainerd, pause.ImageRef()),
		"/etc/guest/kubelet.yaml":    guestKubelet, "/etc/cni/net.d/lo.conf": guestCNI,
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			s.Fatal(err)
		}
	}
	execute(s.T, "systemd-run", "--unit=guest-containerd", "-p", "Type=notify", "-p", "Delegate=yes", "-p", "TimeoutStartSec=15min",
		"containerd", "--config", "/etc/guest/containerd.toml")
	for _, image := range []component.Built{pause, s.Build(component.Workload, "")} {
		archive, err := image.Image()
		if err != nil {
			s.Fatal(err)
		}
		execute(s.T, "ctr", "--namespace", "k8s.io", "images", "import", archive)
	}
	address := s.Kubectl("--namespace", "default", "get", "endpointslice", "kubernetes", "-o", "jsonpath={.endpoints[0].addresses[0]}")
	execute(s.T, "systemd-run", "--unit=guest-kubelet", "-p", "Restart=always", s.Build(component.Kubernetes, "").Path("kubelet"),
		"--config=/etc/guest/kubelet.yaml", "--kubeconfig="+s.Cluster.Kubeconfig(), "--node-ip="+address)
	s.Eventually("the guest is a ready node", 2*time.Minute, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", "node", "guest", "-o", `jsonpath={.status.conditions[?(@.type=="Ready")].status}`)
		return out == "True", fmt.Sprint(out, err)
	})
}
