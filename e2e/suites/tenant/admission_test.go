package tenant

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A LimitRange adds a CPU limit that the size does not set. The pod is not replaced for it, and is resized in place.
func TestDefaultCPULimitDoesNotBlockResizing(t *testing.T) {
	t.Parallel()
	tc := newTenant(scenario.New(t), "defaulted", "")
	tc.ApplyIn(tc.Home, `
apiVersion: v1
kind: LimitRange
metadata: {name: defaults}
spec: {limits: [{type: Container, default: {cpu: "2"}}]}`)
	tc.Kubectl("--namespace", tc.Home, "delete", "pod", "etcd-0")
	pod := tc.awaitEtcdLimit("512Mi")
	if cpu := pod.Spec.Containers[0].Resources.Limits.Cpu().String(); cpu != "2" {
		t.Fatalf("the new pod has the CPU limit %s, not the LimitRange's", cpu)
	}
	tc.setEtcdLimit("768Mi")
	if resized := tc.awaitEtcdLimit("768Mi"); resized.UID != pod.UID {
		t.Error("the pod was replaced instead of resized")
	}
	tc.awaitSizeCondition("SizeApplied", "True", "")
	tc.AwaitReady()
}

// A size beyond the quota costs no pod, and a pod that is lost meanwhile comes back at the last admitted size.
func TestSizeBeyondQuotaKeepsEtcd(t *testing.T) {
	t.Parallel()
	tc := newTenant(scenario.New(t), "quota", "")
	tc.CreateMarker("before")
	quota := func(hard string) {
		tc.ApplyIn(tc.Home, `
apiVersion: v1
kind: ResourceQuota
metadata: {name: budget}
spec: {hard: {limits.memory: `+hard+`}}`)
	}
	quota("3584Mi")
	tc.setEtcdLimit("768Mi")
	before := tc.awaitEtcdLimit("768Mi")

	tc.setEtcdLimit("2304Mi")
	tc.awaitSizeCondition("Stalled", "True", "exceeded quota: budget")
	tc.awaitSizeCondition("SizeApplied", "False", "exceeded quota: budget")
	if tc.awaitEtcdLimit("768Mi").UID != before.UID {
		t.Fatal("the pod was replaced for a size that is refused")
	}

	tc.Kubectl("--namespace", tc.Home, "delete", "pod", "etcd-0")
	tc.awaitEtcdLimit("768Mi")
	tc.AwaitMarker("before")

	quota("5Gi")
	tc.awaitEtcdLimit("2304Mi")
	tc.AwaitReady()
}

func (tc tenant) setEtcdLimit(memory string) {
	tc.Helper()
	tc.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch",
		fmt.Sprintf(`{"spec":{"sizing":{"etcd":{"resources":{"limits":{"memory":%q}}}}}}`, memory))
}

// awaitEtcdLimit waits until the only etcd pod is ready and its kubelet reports the memory limit.
func (tc tenant) awaitEtcdLimit(memory string) (pod corev1.Pod) {
	tc.Helper()
	tc.Eventually("etcd runs with "+memory, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods := tc.Pods(ctx, "etcd")
		if len(pods) != 1 || pods[0].DeletionTimestamp != nil || !scenario.Ready(&pods[0]) {
			return false, "no ready pod"
		}
		pod = pods[0]
		has := pod.Status.ContainerStatuses[0].Resources
		return has != nil && has.Limits.Memory().String() == memory, fmt.Sprint(has)
	})
	return pod
}

func (tc tenant) awaitSizeCondition(condition, status, text string) {
	tc.Helper()
	tc.Eventually(fmt.Sprintf("%s is %s %s", condition, status, text), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.TryKubectl(ctx, "get", "tenantcluster", tc.Name, "-o",
			fmt.Sprintf(`jsonpath={range .status.conditions[?(@.type==%q)]}{.status} {.reason}: {.message}{end}`, condition))
		return strings.HasPrefix(out, status) && strings.Contains(out, text), fmt.Sprint(out, err)
	})
}
