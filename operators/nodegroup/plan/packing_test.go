package plan

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

const packing = `packing: {mode: Auto, targetPercent: 90, hotPercent: 95, window: 5m}`

// busyPod adds a running pod with a CPU request, and a ClusterScaler that knows its mean.
func (w *world) busyPod(tenant, node, request, mean string) *corev1.Pod {
	pod := w.pod(tenant, node, "100Mi")
	pod.Status.Phase, pod.Spec.Containers[0].Resources.Requests[corev1.ResourceCPU] = corev1.PodRunning, resource.MustParse(request)
	scaler := v1alpha1.ClusterScaler{ObjectMeta: metav1.ObjectMeta{Namespace: "fleet", Name: tenant}}
	scaler.Status.Components = []v1alpha1.ScaledComponent{{
		Name: "kcm", Replicas: 1, MeanCPU: new(resource.MustParse(mean)),
		Size: v1alpha1.Size{Requests: v1alpha1.Quantities{CPU: new(resource.MustParse(request))}},
	}}
	w.Scalers = append(w.Scalers, scaler)
	return pod
}

// use lets a window pass in which the tenants' pods use these millicores.
func (w *world) use(tenants map[string]int64) {
	for range 6 {
		w.Now = w.Now.Add(time.Minute)
		pods := map[string]nodepack.Sample{}
		for tenant, used := range tenants {
			pods[tenant+"/kcm"] = nodepack.Sample{At: w.Now, CPU: used}
		}
		w.Usage = w.Usage.With(w.Now, pods, w.Cluster.Nodes, w.Cluster.Pods)
	}
}

func (w *world) expectFull(want ...string) {
	w.Helper()
	var full []string
	for _, node := range w.Cluster.Nodes {
		if nodepack.MarksOf(node).Full {
			full = append(full, node.Name)
		}
	}
	if !slices.Equal(full, want) {
		w.Fatalf("the full nodes are %q, want %q", full, want)
	}
}

func (w *world) packed(node string) bool {
	until, err := time.Parse(time.RFC3339, nodepack.MarksOf(w.node(node)).PackedUntil)
	return err == nil && w.Now.Before(until)
}

func TestPackingStartsAsADryRunAndCanBeSwitchedOff(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 4, packing)
	w.edit(g, "{packing: {mode: DryRun}, scaleIn: {mode: \"Off\"}}")
	w.busyPod("x", "a-1", "3", "1")
	w.step(0)
	w.expect(g, ready, ReasonReady, "waiting for 5m0s of node usage")
	all := []string{"update a-1", "update a-2", "update a-3", "update a-4"}
	w.use(map[string]int64{"x": 3700})
	w.step(0, all...)
	w.step(10 * time.Second)
	w.Now = w.Now.Add(24 * time.Hour)
	w.use(map[string]int64{"x": 500})
	w.step(0, all...)
	w.expect(g, ready, ReasonReady, "dry run: packing would need about 3 nodes")
	if w.expectFull(); w.packed("a-1") || g.Status.Packing.FullNodes != 1 {
		t.Fatalf("the dry run has packed the node, or forgot its peak: %+v", g.Status.Packing)
	}

	w.edit(g, "packing: {mode: Auto}")
	w.step(0, all...)
	if w.expectFull("a-1"); !w.packed("a-1") {
		t.Fatal("the node is not packed")
	}
	g.Spec.Packing = nil
	w.step(0, all...)
	if marks := nodepack.MarksOf(w.node("a-1")); marks != (nodepack.Marks{}) || g.Status.Packing != nil {
		t.Fatalf("the node keeps %+v", marks)
	}
}

func TestPackingLapsesWithoutUsage(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 1, packing)
	w.busyPod("x", "a-1", "1", "1")
	w.use(map[string]int64{"x": 1000})
	w.step(0, "update a-1")
	w.Usage.Error = "the server is currently unable to handle the request"
	w.step(30 * time.Minute)
	w.expect(g, stalled, reasonUsageUnavailable, "unable to handle")
	if before := w.packed("a-1"); !before {
		t.Fatal("a short outage has unpacked the node")
	}
	if w.step(31 * time.Minute); w.packed("a-1") {
		t.Fatal("the node stays packed without usage")
	}
}

func TestNodeKeepsMemoryForARescue(t *testing.T) {
	w := newWorld(t)
	w.machines("a", 1, packing)
	w.pod("x", "a-1", "7500Mi")
	w.use(nil)
	w.step(0, "update a-1", "scale a to 2")
	w.expectFull("a-1")
}

func TestScaleInLeavesRoomForPeaks(t *testing.T) {
	for peak, removable := range map[int64]int32{1000: 1, 2000: 0} {
		w := newWorld(t)
		g := w.machines("a", 2, packing)
		w.busyPod("x", "a-1", "500m", "500m")
		w.busyPod("y", "a-2", "500m", "500m")
		w.use(map[string]int64{"x": peak, "y": peak})
		if w.step(0, "update a-1", "update a-2"); g.Status.Removable != removable {
			t.Errorf("with peaks of %dm, %d nodes are removable, want %d", peak, g.Status.Removable, removable)
		}
	}
}

func TestHotNodeIsRelieved(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 2, packing)
	w.busyPod("steady", "a-1", "2", "2")
	w.busyPod("burst", "a-1", "200m", "200m")
	w.busyPod("other", "a-2", "2", "2")
	w.use(map[string]int64{"steady": 2100, "burst": 1800, "other": 2000})
	w.step(0, "update a-1", "update a-2", "scale a to 3")
	w.expect(g, capacity, ReasonScalingOut, "pod burst/kcm of the hot node a-1")

	w.join(g)
	w.step(10*time.Second, "update a-2", "update a-3", "a.relief a-1")
	if pods := w.Operations[0].Spec.Pods; len(pods) != 1 || pods[0].Namespace != "burst" || !w.packed("a-3") {
		t.Fatalf("the operation moves %v, or the new node is not packed", pods)
	}
	w.expectFull("a-1", "a-2") // The scheduler would otherwise choose a-2, where the request fits and the usage does not.
	w.drain("a-3")
	w.Usage = nodepack.Usage{}
	w.use(map[string]int64{"steady": 2100, "burst": 1800, "other": 2000})
	w.step(0, "update a-2", "update a-3")
	w.step(10*time.Second, "drop a.relief")
	if w.step(10 * time.Second); g.Status.Packing.HotNodes != 0 {
		t.Fatal("a node is still hot")
	}
}

func TestHotNodeWithoutADestinationIsReported(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 2, packing)
	w.busyPod("steady", "a-1", "2", "2")
	w.busyPod("burst", "a-1", "200m", "200m")
	w.busyPod("other", "a-2", "2", "2")
	w.use(map[string]int64{"steady": 2100, "burst": 1800, "other": 2000})
	w.step(0, "update a-1", "update a-2")
	w.expect(g, stalled, reasonNodeHot, "pod burst/kcm of the hot node a-1 cannot move")
}

func TestHotNodeWithoutAMovablePodIsReported(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 2, packing)
	w.busyPod("huge", "a-1", "1", "1")
	w.busyPod("pinned", "a-1", "100m", "100m").Annotations = map[string]string{doNotDisruptAnnotation: "true"}
	w.use(map[string]int64{"huge": 3700, "pinned": 250})
	w.step(0, "update a-1", "update a-2")
	w.expect(g, stalled, reasonNodeHot, "node a-1 uses more than 95%")
}
