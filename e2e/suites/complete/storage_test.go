package complete

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// Events live in their own etcd, which is resized in place, and which hibernates and wakes with its data and size.
func TestDedicatedEtcdAndHibernation(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "sleepy", "  etcd: {dedicated: [events, leases]}")
	tc.CreateMarker("before")
	event := &corev1.Event{
		Name:           "kept",
		InvolvedObject: corev1.ObjectReference{Kind: "ConfigMap", Namespace: "default", Name: "before"},
	}
	events := tc.API.CoreV1().Events("default")
	if _, err := events.Create(t.Context(), event, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	awaitKeysOf(tc, "sleepy-events", "events")

	member := tc.Pods(t.Context(), "etcd-events")[0].UID
	patchSleepy(tc, `{"sizing":{"etcdEvents":{"resources":{"limits":{"memory":"600Mi"}}}}}`)
	if resized := awaitLimit(tc, "etcd-events", "600Mi"); resized.UID != member {
		t.Error("etcd-events was replaced instead of resized")
	}

	patchSleepy(tc, `{"hibernate":true}`)
	tc.Kubectl("wait", "tenantcluster/sleepy", "--for=jsonpath={.status.hibernation.phase}=Hibernated", "--timeout=3m")
	tc.Kubectl("wait", "tenantcluster/sleepy", "etcdcluster/sleepy", "etcdcluster/sleepy-events", "--for=condition=Ready")
	const unfinished = "--field-selector=status.phase!=Succeeded,status.phase!=Failed" // The kubelet deletes a pod after it has stopped.
	if pods := tc.Kubectl("--namespace", tc.Home, "get", "pods", unfinished, "--ignore-not-found", "-o", "name"); pods != "" {
		t.Errorf("a hibernated tenant has pods: %s", pods)
	}

	patchSleepy(tc, `{"hibernate":null}`)
	tc.Kubectl("wait", "tenantcluster/sleepy", "--for=condition=ControlPlaneComponentsHealthy", "--timeout=3m")
	tc.AwaitReady()
	tc.AwaitMarker("before")
	if _, err := events.Get(t.Context(), "kept", metav1.GetOptions{}); err != nil {
		t.Errorf("reading the event after the wake: %v", err)
	}
	awaitLimit(tc, "etcd-events", "600Mi")
	stalls := tc.Kubectl("get", "events", "--field-selector=type=Warning", "-o", "jsonpath={.items[*].reason}")
	if strings.Contains(stalls, "Lost") || strings.Contains(stalls, "Hibernat") || strings.Contains(stalls, "Waking") {
		t.Errorf("hibernation caused warnings: %s", stalls)
	}
}

func TestDedicatedEtcdIsSizedApartFromTheMainOne(t *testing.T) {
	tc := hosted.New(scenario.NewOwn(t), "apart", "  etcd: {dedicated: [secrets]}")
	override := func(component, memory string) {
		tc.Apply(fmt.Sprintf(`{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: apart},
  spec: {overrides: [{name: %s, memory: %s, reason: test}]}}`, component, memory))
	}
	member := awaitLimit(tc, "etcd-secrets", "512Mi").UID
	override("etcd", "1Gi")
	awaitLimit(tc, "etcd", "1Gi")
	awaitLimit(tc, "etcd-secrets", "512Mi")
	override("etcd-secrets", "700Mi")
	if awaitLimit(tc, "etcd-secrets", "700Mi").UID != member {
		t.Error("etcd-secrets was replaced instead of resized")
	}
}

func patchSleepy(tc *hosted.Tenant, spec string) {
	tc.Helper()
	tc.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch", `{"spec":`+spec+`}`)
}

// awaitKeysOf has an EtcdInspection count the keys of a cluster, which must all be of one resource.
func awaitKeysOf(tc *hosted.Tenant, cluster, resource string) {
	tc.Helper()
	tc.Apply(fmt.Sprintf(`{"apiVersion": "metapilot.io/v1alpha1", "kind": "EtcdInspection", "metadata": {"name": %q},
"spec": {"clusterRef": {"name": %[1]q}}}`, cluster))
	tc.Eventually(cluster+" stores "+resource, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.TryKubectl(ctx, "get", "etcdinspection", cluster, "-o", "jsonpath={.status.resources[*].name}")
		return strings.Contains(out, resource) && !strings.Contains(out, "configmaps"), fmt.Sprint(out, err)
	})
}

func awaitLimit(tc *hosted.Tenant, component, limit string) (pod corev1.Pod) {
	tc.Helper()
	tc.Eventually(component+" runs with "+limit, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		for _, pod = range tc.Pods(ctx, component) {
			for _, status := range pod.Status.ContainerStatuses {
				if r := status.Resources; r != nil {
					return r.Limits.Memory().String() == limit, r.Limits.Memory().String()
				}
			}
		}
		return false, "no container runs"
	})
	return pod
}
