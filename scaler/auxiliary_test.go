package scaler_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/convert"
)

func rescuesAuxiliaryComponents(t *testing.T, w *world) {
	tc := w.tenantOf(t, "aux")
	w.remove(t, tc.apiServer)
	gateway, tunnel := auxiliary.Sidecar(auxiliary.APIGateway), auxiliary.Sidecar(auxiliary.TunnelServer)
	etcdGateway, agent := auxiliary.EtcdGateway(""), auxiliary.BackupAgent("nightly")
	w.tell(t, tc.TenantCluster, func() {
		for _, c := range []auxiliary.Component{gateway, tunnel, etcdGateway, agent} {
			initial := convert.SizeToAPI(convert.SizeFromRequirements(new(c.InitialSize(nil))))
			tc.Status.Sizes = append(tc.Status.Sizes, v1alpha1.ComponentSize{Name: c.Name, Replicas: 1, Size: initial, Initial: initial})
		}
	})
	server := w.serverWithSidecars(t, tc, gateway, tunnel)
	gatewayLabels, agentLabels := etcdGateway.Selector("aux"), agent.Selector("aux")
	gatewayLabels[v1alpha1.TenantLabel], gatewayLabels[v1alpha1.FleetLabel] = "aux", "default"
	agentLabels[v1alpha1.EtcdClusterLabel] = "aux"
	gatewayPod := w.pod(t, "tc-aux", "etcd-gateway-1", gatewayLabels, etcdGateway.Container, etcdGateway.InitialSize(nil))
	agentPod := w.pod(t, "default", "nightly-backup-1", agentLabels, agent.Container, agent.InitialSize(nil))
	cs := w.scalerOf(t, "aux", "{components: [{name: etcd-gateway, bounds: {max: {memory: 160Mi}}}]}")
	for _, c := range []auxiliary.Component{gateway, tunnel} {
		w.awaitDebt(t, c.Name, "")
	}

	w.tell(t, server, func() {
		for _, c := range []auxiliary.Component{gateway, tunnel} {
			podresize.Status(server, c.Container).LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
				Reason: "OOMKilled", ExitCode: 137, ContainerID: "containerd://" + c.Name, FinishedAt: metav1.Now(),
			}
		}
	})
	w.kill(t, gatewayPod)
	w.kill(t, agentPod)
	w.awaitSize(t, tc, gateway.Name, "10m 256Mi/384Mi")
	w.awaitSize(t, tc, tunnel.Name, "10m 256Mi/384Mi")
	w.awaitSize(t, tc, etcdGateway.Name, "50m 128Mi/160Mi")
	w.awaitSize(t, tc, agent.Name, "20m 256Mi/384Mi")
	if tc.Spec.Sizing.APIServer != nil {
		t.Errorf("kube-apiserver was resized for its sidecars: %+v", tc.Spec.Sizing.APIServer)
	}

	// Only the tunnel server needs a restart for its GOMEMLIMIT, and it gets that with kube-apiserver's pods.
	for _, c := range []auxiliary.Component{gateway, tunnel} {
		w.get(t, server)
		_, _, err := podresize.Resize(t.Context(), w, server, c.Container, size("10m", "256Mi", "384Mi"), w.clock.Now())
		must(t, err)
	}
	w.awaitDebt(t, tunnel.Name, "GOMEMLIMIT 200Mi")
	w.awaitDebt(t, gateway.Name, "")
	writer, key := actuator.Tenant{Client: w, Live: w}, client.ObjectKeyFromObject(tc.TenantCluster)
	_, err := writer.Apply(t.Context(), writer.Read(t.Context(), key), tunnel.Name, actuator.Change{RestartedAt: new(metav1.Now())})
	must(t, err)
	if w.get(t, tc.TenantCluster); actuator.RestartedAt(tc.TenantCluster, "kube-apiserver").IsZero() {
		t.Errorf("the API servers are not restarted: %+v", tc.Spec.Sizing)
	}

	w.carriesOutFor(t, tc, agent, agentPod)
	w.edit(t, cs, func() {
		cs.Spec.Overrides = []v1alpha1.SizeOverride{{Name: agent.Name, Memory: quantities("", "1Gi").Memory, Reason: "large values"}}
	})
	w.awaitSize(t, tc, agent.Name, "20m 256Mi/1Gi")
}

func (w *world) serverWithSidecars(t *testing.T, tc *tenant, gateway, tunnel auxiliary.Component) *corev1.Pod {
	t.Helper()
	sidecar := func(c auxiliary.Component) corev1.Container {
		r := c.InitialSize(nil)
		env := []corev1.EnvVar{{Name: "GOMEMLIMIT", Value: c.GoMemLimit(r.Limits.Memory().Value())}}
		return corev1.Container{Name: c.Container, Image: "example.org/sidecar", Resources: r, Env: env}
	}
	pod := &corev1.Pod{
		Namespace: tc.Status.Namespace, Name: "kube-apiserver-1", Labels: tc.apiServer.Labels,
		Spec: corev1.PodSpec{
			NodeName: "node-1", InitContainers: []corev1.Container{sidecar(tunnel)},
			Containers: []corev1.Container{
				{Name: "kube-apiserver", Image: "example.org/server", Resources: size("100m", "320Mi", "1Gi")}, sidecar(gateway),
			},
		},
	}
	pod.Spec.InitContainers[0].RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
	must(t, w.Create(t.Context(), pod))
	w.runs(t, pod)
	w.tell(t, pod, func() {
		running := func(c *corev1.Container) corev1.ContainerStatus {
			s := pod.Status.ContainerStatuses[0]
			s.Name, s.Resources = c.Name, &c.Resources
			return s
		}
		pod.Status.InitContainerStatuses = []corev1.ContainerStatus{running(&pod.Spec.InitContainers[0])}
		pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, running(&pod.Spec.Containers[1]))
	})
	return pod
}

func (w *world) carriesOutFor(t *testing.T, tc *tenant, c auxiliary.Component, pod *corev1.Pod) {
	t.Helper()
	w.get(t, pod)
	_, _, err := podresize.Resize(t.Context(), w, pod, c.Container, c.Size(tc.TenantCluster, c.InitialSize(nil)), w.clock.Now())
	must(t, err)
	w.runs(t, pod)
}

// awaitDebt waits until a component of tenant aux has a pending restart with a text, or none for "".
func (w *world) awaitDebt(t *testing.T, component, want string) {
	t.Helper()
	eventually(t, func() string {
		cs := &v1alpha1.ClusterScaler{Namespace: "default", Name: "aux"}
		w.get(t, cs)
		if !slices.ContainsFunc(cs.Status.Components, func(c v1alpha1.ScaledComponent) bool {
			return c.Name == component && strings.Contains(c.RestartDebt, want) && (c.RestartDebt == "") == (want == "")
		}) {
			return fmt.Sprintf("want restartDebt %q for %s, got %+v", want, component, cs.Status.Components)
		}
		return ""
	})
}
