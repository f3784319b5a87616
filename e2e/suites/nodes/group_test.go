package nodes

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/capi"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const nodeGroupManifest = `
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata: {name: e2e}
spec:
  selector: {matchLabels: {pool: e2e}}
  template: {cpu: 1, memory: 512Mi, labels: {role: rescue}, taints: [{key: e2e, effect: NoSchedule}]}
  minNodes: 1
  maxNodes: 2
  rollout: {soak: 1s}
  provider: {machineDeployment: {name: ` + capi.Deployment + `, namespace: %s}}`

// groupWorkload runs on the group's nodes. It needs the label of the template, and its requests are its limits.
const groupWorkload = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s}}
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: {role: rescue}
      tolerations: [{key: e2e, operator: Exists}]
      containers:
      - {name: main, image: {{image "workload"}}, imagePullPolicy: Never, args: [%[2]s], resources: {limits: {cpu: 200m, memory: %[3]dMi}}}`

const hungryScaler = `
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: cluster-scaler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-scaler-workloads"}
subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: hungry}
spec: {workloads: [{kind: Deployment, name: hungry}]}`

// startGroup creates a NodeGroup whose machines have this much memory, and these images.
func startGroup(s *scenario.Scenario, manifest string, memory int64, images ...string) {
	capi.StartMachines(s, cluster.NodeOptions{
		Memory: memory, Labels: map[string]string{"pool": "e2e"}, Images: images,
		Taints: []corev1.Taint{{Key: "e2e", Effect: corev1.TaintEffectNoSchedule}},
	})
	s.ApplyIn(install.Namespace, fmt.Sprintf(manifest, s.Namespace))
	s.Cleanup(func() {
		ctx := context.WithoutCancel(s.Context())
		if s.Failed() {
			for _, args := range [][]string{
				{"-n", install.Namespace, "get", "nodegroups,nodeoperations", "-o", "yaml"},
				{"get", "clusterscalers,machines", "-o", "yaml"}, {"get", "pods,nodes", "-o", "wide"},
			} {
				s.Log(s.TryKubectl(ctx, args...))
			}
		}
		if _, err := s.TryKubectl(ctx, "-n", install.Namespace, "delete", "nodegroup/e2e"); err != nil {
			s.Error(err)
		}
	})
}

// awaitOnlyPod waits until a workload has one pod, which is ready and has at least that memory, and returns its node.
func awaitOnlyPod(s *scenario.Scenario, app string, mebibytes int64) (node string) {
	s.Helper()
	s.Eventually(fmt.Sprintf("%s runs with %d MiB", app, mebibytes), 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods, err := s.Client.CoreV1().Pods(s.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=" + app, Limit: 10})
		if err != nil || len(pods.Items) != 1 {
			return false, fmt.Sprint("not one pod; ", err)
		}
		pod := &pods.Items[0]
		node = pod.Spec.NodeName
		memory := pod.Spec.Containers[0].Resources.Requests.Memory()
		return scenario.Ready(pod) && memory.Value() >= mebibytes<<20, fmt.Sprintf("%s on %q: %+v", memory, node, pod.Status.Conditions)
	})
	return node
}

func awaitNodeGroup(s *scenario.Scenario, want string) {
	s.Helper()
	s.Eventually("the NodeGroup reports "+want, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "-n", install.Namespace, "get", "nodegroup/e2e", "-o",
			`jsonpath={range .status.conditions[?(@.type=="Ready")]}{.message}{end}`)
		return out == want, fmt.Sprint(out, err)
	})
}

// A container is OOM-killed on a full node, and no other node accepts it.
func TestRescueGetsANewNodeAndScaleInReturnsOne(t *testing.T) {
	s := scenario.NewOwn(t)
	startGroup(s, nodeGroupManifest, 512<<20, s.Cluster.Images[component.Workload])
	s.Apply(fmt.Sprintf(groupWorkload, "neighbor", "wait", 416))
	first := awaitOnlyPod(s, "neighbor", 416)
	s.Apply(fmt.Sprintf(groupWorkload, "hungry", `hog, "70"`, 64))
	s.Apply(hungryScaler)

	second := awaitOnlyPod(s, "hungry", 96)
	if second == first {
		t.Fatalf("the pod grew on %s, which should have been full", first)
	}
	awaitNodeGroup(s, "2 nodes")
	const events = "involvedObject.name=e2e,reason=MovingPod"
	if out := s.Kubectl("-n", install.Namespace, "get", "events", "--field-selector", events); !strings.Contains(out, s.Namespace+"/hungry") {
		t.Errorf("the NodeGroup did not move the pod for its blocked scale-up:\n%s", out)
	}

	s.Apply(fmt.Sprintf(groupWorkload, "neighbor", "wait", 16))
	awaitNodeGroup(s, "2 nodes; dry run: would remove "+first)
	s.Kubectl("-n", install.Namespace, "patch", "nodegroup/e2e", "--type=merge", "-p", `{"spec":{"scaleIn":{"mode":"Auto","after":"1s"}}}`)
	awaitNodeGroup(s, "1 node")
	if nodes := strings.TrimSpace(s.Kubectl("get", "nodes", "-l", "pool=e2e", "-o", "name")); nodes != "node/"+second {
		t.Errorf("the group has %q, want only %s", nodes, second)
	}
	if node := awaitOnlyPod(s, "neighbor", 16); node != second {
		t.Errorf("the neighbor runs on %s, want %s", node, second)
	}
	s.Eventually("the machine of "+first+" is off", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		_, err := s.Cluster.InNode(ctx, first, "true")
		return err != nil, "it still runs"
	})
}
