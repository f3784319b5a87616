package nodes

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const packedGroup = `
apiVersion: metapilot.io/v1alpha1
kind: NodeGroup
metadata: {name: e2e}
spec:
  selector: {matchLabels: {pool: e2e}}
  template: {cpu: 2, memory: 6Gi, labels: {role: rescue}, taints: [{key: e2e, effect: NoSchedule}]}
  minNodes: 2
  maxNodes: 2
  rollout: {soak: 1s}
  packing: {window: 20s}
  provider: {machineDeployment: {name: nodes, namespace: %s}}`

const onPackedGroup = `  placement: {nodeSelector: {pool: e2e}, tolerations: [{key: e2e, operator: Exists}]}`

// hastyScaler has a day's caution in a minute. The rig's nodes all report the whole machine's CPU, so boosts are off.
const hastyScaler = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %s}
spec:
  mode: {down: Auto}
  defaults:
    scaleDown: {window: 20s, history: 30s, watch: 10s, maxStepPercent: 50}
    cooldown: {down: 10s}
    outcome: {early: 10s, late: 10m}
    restarts: {quietFor: 30m}
    sources: {cpu: {enabled: false}, pressure: {enabled: false}}`

// spinner uses 450m. Its ClusterScaler only makes it Metapilot's to move.
const spinner = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s}
spec:
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s}}
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: {role: rescue}
      tolerations: [{key: e2e, operator: Exists}]
      containers:
      - {name: main, image: {{image "workload"}}, imagePullPolicy: Never, args: [spin], resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {cpu: 450m}}}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %[1]s}
spec: {workloads: [{kind: Deployment, name: %[1]s}], mode: {up: "Off", down: "Off"}}`

// ballast requests more than a fifth of a node's memory.
const ballast = `
apiVersion: v1
kind: Pod
metadata: {name: ballast}
spec:
  nodeName: %s
  terminationGracePeriodSeconds: 1
  containers:
  - {name: main, image: {{image "workload"}}, imagePullPolicy: Never, args: [spin], resources: {requests: {memory: 1300Mi}, limits: {cpu: 10m}}}`

func TestPacking(t *testing.T) {
	s := scenario.NewOwn(t)
	images := s.Cluster.Images
	startGroup(s, packedGroup, 6<<30, images[component.Workload], images[component.Etcd], images[component.Kubernetes],
		images["kube-apiserver@"+component.SelectedVersion()])
	awaitNodeGroup(s, "2 nodes; dry run: packing needs more usage history for an estimate")
	nodes := groupNodes(s)
	var tenants []*hosted.Tenant
	for i, name := range []string{"left", "right"} {
		s.Kubectl("cordon", nodes[1-i].Name)
		tenants = append(tenants, hosted.New(s, name, onPackedGroup))
		s.Kubectl("uncordon", nodes[1-i].Name)
		tenants[i].CreateMarker("probe")
		s.Apply(fmt.Sprintf(hastyScaler, name))
	}

	patchGroup(s, `{"packing": {"mode": "Auto"}}`)
	for _, tc := range tenants {
		awaitPackedRequest(tc)
	}
	consolidate(s, tenants)
	full := relieve(s)
	s.Apply(fmt.Sprintf(ballast, full))
	rescue(tenants[0], full)
	s.Kubectl("delete", "pod", "ballast")

	s.Kubectl("-n", install.Namespace, "patch", "nodegroup/e2e", "--type=json", "-p", `[{"op": "remove", "path": "/spec/packing"}]`)
	// The rescued member counts as packed for five minutes after its start.
	s.Eventually("nothing is packed", 7*time.Minute, func(ctx context.Context) (bool, string) {
		packed, err := s.TryKubectl(ctx, "get", "clusterscalers", "-o", "jsonpath={.items[*].status.components[*].packed}")
		marks, _ := s.TryKubectl(ctx, "get", "nodes", "-o", "jsonpath={.items[*].metadata.annotations} {.items[*].spec.taints}")
		return err == nil && packed == "" && !strings.Contains(marks, v1alpha1.PackedAnnotation) && !strings.Contains(marks, v1alpha1.FullTaint), packed + marks
	})
	s.Kubectl("delete", "tenantclusters", "--all", "--timeout=3m") // While their nodes exist.
}

func patchGroup(s *scenario.Scenario, spec string) {
	s.Kubectl("-n", install.Namespace, "patch", "nodegroup/e2e", "--type=merge", "-p", `{"spec": `+spec+`}`)
}

func groupNodes(s *scenario.Scenario) []corev1.Node {
	list, err := s.Client.CoreV1().Nodes().List(s.Context(), metav1.ListOptions{LabelSelector: "pool=e2e"})
	if err != nil {
		s.Fatal(err)
	}
	return list.Items
}

// awaitPackedRequest waits until the API server's pod is near its least request, and below the preset's 100m.
func awaitPackedRequest(tc *hosted.Tenant) {
	tc.Eventually(tc.Name+"'s API server has its packed request", 8*time.Minute, func(ctx context.Context) (bool, string) {
		var cs v1alpha1.ClusterScaler
		out, _ := tc.TryKubectl(ctx, "get", "clusterscaler", tc.Name, "-o", "json")
		pods := tc.Pods(ctx, "kube-apiserver")
		if json.Unmarshal([]byte(out), &cs) != nil || len(pods) != 1 {
			return false, out
		}
		for _, c := range cs.Status.Components {
			if request := pods[0].Spec.Containers[0].Resources.Requests.Cpu().MilliValue(); c.Name == "kube-apiserver" && c.LeastRequests.CPU != nil {
				return c.Packed && request < 100 && request <= c.LeastRequests.CPU.MilliValue()*125/100+10,
					fmt.Sprintf("packed: %t, request %dm, least %s: %s", c.Packed, request, c.LeastRequests.CPU, c.WhyNotSmaller)
			}
		}
		return false, "no leastRequests yet"
	})
}

func consolidate(s *scenario.Scenario, tenants []*hosted.Tenant) {
	probers := []*hosted.Prober{hosted.Probe(tenants[0]), hosted.Probe(tenants[1])}
	patchGroup(s, `{"minNodes": 1, "scaleIn": {"mode": "Auto", "after": "1s"}}`)
	s.Eventually("one node is left", drainTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "-n", install.Namespace, "get", "nodegroups,nodeoperations", "-o", "wide")
		return len(groupNodes(s)) == 1, fmt.Sprint(out, err)
	})
	for _, prober := range probers {
		prober.MustHaveSeenNoFailure(100)
	}
}

// relieve overloads the only node, and returns it once a pod has moved to a new one.
func relieve(s *scenario.Scenario) (hot string) {
	hot = groupNodes(s)[0].Name
	s.Apply(strings.Split(hungryScaler, "---")[0])
	for _, name := range []string{"spin-a", "spin-b"} {
		s.Apply(fmt.Sprintf(spinner, name))
		awaitOnlyPod(s, name, 16)
	}
	// A starting node takes CPU from the spinners, so an immediate scale-in could remove it before theirs is hot again.
	patchGroup(s, `{"scaleIn": {"mode": "Off"}, "packing": {"targetPercent": 30, "hotPercent": 35}}`)
	s.Eventually("the spinners run on different nodes", drainTimeout, func(ctx context.Context) (bool, string) {
		on, _ := s.TryKubectl(ctx, "get", "pods", "-l", "app in (spin-a,spin-b)", "-o", "jsonpath={.items[*].spec.nodeName}")
		out, err := s.TryKubectl(ctx, "-n", install.Namespace, "get", "nodegroups,nodeoperations", "-o", "wide")
		nodes := strings.Fields(on)
		return len(nodes) == 2 && nodes[0] != nodes[1], fmt.Sprint(on, "\n", out, err)
	})
	const events = "involvedObject.name=e2e,reason=RelievingNode"
	if out := s.Kubectl("-n", install.Namespace, "get", "events", "--field-selector", events); !strings.Contains(out, s.Namespace+"/spin-") {
		s.Errorf("the NodeGroup did not move a spinner:\n%s", out)
	}
	s.Kubectl("delete", "deployments,clusterscalers", "spin-a", "spin-b")
	patchGroup(s, `{"packing": {"targetPercent": 20, "hotPercent": 100}}`)
	return hot
}

// rescue has a list storm kill an etcd member on a node that is full.
func rescue(tc *hosted.Tenant, full string) {
	tc.Eventually("the node is tainted for its memory requests", time.Minute, func(ctx context.Context) (bool, string) {
		taints, _ := tc.TryKubectl(ctx, "get", "node", full, "-o", "jsonpath={.spec.taints[*].key}")
		return strings.Contains(taints, v1alpha1.FullTaint), taints
	})
	if err := load.Fill(tc.Context(), tc.Config, load.Etcd, 1000, 50_000); err != nil {
		tc.Fatal(err)
	}
	ctx, stop := context.WithCancel(tc.Context())
	defer stop()
	if _, err := load.Storm(ctx, tc.Config, load.Etcd, 8); err != nil {
		tc.Fatal(err)
	}
	tc.Eventually("the killed etcd member runs on the full node with more memory", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods := tc.Pods(ctx, "etcd")
		out, _ := hosted.Metapilot(ctx, tc.Scenario, "records", tc.Name)
		return len(pods) == 1 && pods[0].Spec.NodeName == full && scenario.Ready(&pods[0]) && strings.Contains(out, "OOM") &&
			pods[0].Spec.Containers[0].Resources.Limits.Memory().Value() > 512<<20, out
	})
	stop()
	tc.AwaitReady()
}
