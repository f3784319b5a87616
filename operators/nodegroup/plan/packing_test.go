package plan

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

const packing = `packing: {mode: Auto, targetPercent: 90, hotPercent: 95, window: 5m}`

// busyPod adds a running pod with a CPU request, and a ClusterScaler that knows its mean.
func (w *world) busyPod(tenant, node, request, mean string) *corev1.Pod {
	pod := w.pod(tenant, node, "100Mi")
	pod.Status.Phase, pod.Spec.Containers[0].Resources.Requests[corev1.ResourceCPU] = corev1.PodRunning, resource.MustParse(request)
	scaler := v1alpha1.ClusterScaler{Namespace: "fleet", Name: tenant}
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
		if nodepack.MarksOf(node, w.Now).Full {
			full = append(full, node.Name)
		}
	}
	if !slices.Equal(full, want) {
		w.Fatalf("the full nodes are %q, want %q", full, want)
	}
}

func (w *world) packed(node string) bool { return nodepack.MarksOf(w.node(node), w.Now).Packed }

// catchAll adds the group that savings.enabled creates, and nodes that no group selects.
func (w *world) catchAll(nodes int) (g *Group, addNode func()) {
	g = w.group("all", nodes, "{catchAll: true, "+packing+", "+placeholders+"}")
	machines := &Group{NodeGroup: g.DeepCopy()}
	g.Spec.Selector, g.Spec.Template, g.Spec.MaxNodes = metav1.LabelSelector{}, v1alpha1.NodeGroupTemplate{}, 0
	return g, func() { w.join(machines) }
}

func TestPackingStartsAsADryRunAndCanBeSwitchedOff(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 4, packing)
	w.edit(g, "packing: {mode: DryRun}")
	for _, node := range w.Cluster.Nodes {
		w.busyPod(node.Name, node.Name, "4", "1")
	}
	w.use(map[string]int64{"a-1": 1000, "a-2": 1000, "a-3": 1000, "a-4": 1000})
	w.step(0)
	w.expect(g, ready, ReasonReady, "needs more usage history")
	for i := range w.Scalers {
		w.Scalers[i].Status.Components[0].LeastRequests.CPU = new(resource.MustParse("2"))
	}
	w.step(0)
	w.expect(g, ready, ReasonReady, "dry run: packing would need about 3 nodes")
	for _, off := range []string{"packing: {mode: DryRun}", "paused: true", "selector: {matchLabels: {pool: b}}"} {
		for _, spec := range []string{"{paused: false, packing: {mode: Auto}}", off} {
			w.edit(g, spec)
			w.step(0, "update a-1", "update a-2", "update a-3", "update a-4")
			w.expectFull() // CPU requests may fill a node.
			if w.packed("a-1") != (spec != off) {
				t.Fatalf("packed is %t after %s", w.packed("a-1"), spec)
			}
		}
	}
}

func TestPackingSurvivesAnUpgradeAndLapsesWithoutUsage(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 1, packing)
	w.node("a-1").Annotations = map[string]string{
		v1alpha1.PackedUntilAnnotation: w.Now.Add(10 * time.Minute).Format(time.RFC3339), v1alpha1.CPUHistoryAnnotation: "{}",
	}
	w.Usage = nodepack.Usage{Since: w.Now, Error: "the server is currently unable to handle the request"}
	w.step(0, "update a-1")
	w.step(20*time.Minute, "update a-1")
	w.expect(g, stalled, reasonUsageUnavailable, "unable to handle")
	if annotations := w.node("a-1").Annotations; !w.packed("a-1") || len(annotations) != 1 {
		t.Fatalf("the node has %v", annotations)
	}
	w.step(11*time.Minute, "update a-1")
	if w.packed("a-1") {
		t.Fatal("the node stays packed without usage")
	}
}

func TestNodeKeepsMemoryForARescue(t *testing.T) {
	w := newWorld(t)
	w.machines("a", 1, "{headroom: {pods: 1, memory: 500Mi}, "+packing+"}")
	w.pod("x", "a-1", "7500Mi")
	w.step(0, "update a-1")
	w.expectFull("a-1")
}

func TestScaleInRespectsVolumeLimits(t *testing.T) {
	for limit, removable := range map[int32]int32{1: 0, 2: 1} {
		w := newWorld(t)
		g := w.machines("a", 2, packing)
		for _, name := range []string{"a-1", "a-2"} {
			claim := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}
			w.pod(name, name, "1Gi").Spec.Volumes = []corev1.Volume{{PersistentVolumeClaim: claim}}
			volume, csi := &corev1.PersistentVolume{}, &storagev1.CSINode{Name: name}
			volume.Spec.ClaimRef, volume.Status.Phase = &corev1.ObjectReference{Namespace: name, Name: "data"}, corev1.VolumeBound
			volume.Spec.CSI = &corev1.CSIPersistentVolumeSource{Driver: "disk"}
			csi.Spec.Drivers = []storagev1.CSINodeDriver{{Name: "disk", Allocatable: &storagev1.VolumeNodeResources{Count: &limit}}}
			w.Cluster.Volumes, w.Cluster.CSINodes = append(w.Cluster.Volumes, volume), append(w.Cluster.CSINodes, csi)
		}
		if w.step(0); g.Status.Removable != removable {
			t.Errorf("with a limit of %d, %d nodes are removable", limit, g.Status.Removable)
		}
	}
}

func TestReliefGetsANodeFromAnAutoscaler(t *testing.T) {
	for name, setUp := range map[string]func(*world) (addNode func()){
		"placeholders": func(w *world) func() {
			g := w.group("all", 2, "{"+packing+", "+placeholders+"}")
			return func() { w.join(g) }
		},
		"catch-all": func(w *world) func() {
			_, addNode := w.catchAll(2)
			return addNode
		},
		"no provider, beside the catch-all": func(w *world) func() {
			g := w.group("all", 2, "{}")
			catchAll, _ := w.catchAll(0)
			catchAll.Name, catchAll.UID = "savings", "savings"
			return func() { w.join(g) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			addNode := setUp(w)
			w.busyPod("steady", "all-1", "2", "2")
			w.busyPod("burst", "all-1", "200m", "200m")
			w.busyPod("other", "all-2", "1", "1") // Its node has the capacity by requests, but not by usage.
			w.use(map[string]int64{"steady": 2100, "burst": 1800, "other": 2500})
			w.step(0, "update all-1", "update all-2", "publish demand 100Mi")
			w.use(map[string]int64{"steady": 1900, "burst": 2050, "other": 2500})
			w.step(0)
			for _, want := range []string{"", "all-3"} {
				if node, why := nodefit.New(w.Cluster.Nodes, w.Cluster.Pods).Find(w.Cluster.Pods[3]); node != want {
					t.Fatalf("the placeholder goes to %q, want %q: %s", node, want, why)
				}
				addNode()
			}
			if len(w.Groups) == 1 {
				w.step(0, "update all-2", "withdraw demand", "all.relief all-1")
			} else {
				w.step(0, "update all-2", "all.relief all-1", "withdraw demand")
			}
		})
	}
}

func TestCatchAllLeavesOtherNodesAlone(t *testing.T) {
	w := newWorld(t)
	all, _ := w.catchAll(2)
	own := w.group("own", 1, `packing: {mode: "Off"}`)
	w.use(nil)
	w.step(0)
	w.expect(all, ready, ReasonReady, "0 nodes")
	w.pod("x", "all-1", "1Gi")
	w.pod("y", "own-1", "1Gi")
	w.step(0, "update all-1")
	w.expect(own, ready, ReasonReady, "1 node")
}

func TestBlockedScaleUpLeavesAPackedNodeWithoutAProvider(t *testing.T) {
	w := newWorld(t)
	w.group("a", 3, packing)
	w.pod("x", "a-1", "2Gi")
	w.pod("y", "a-1", "5Gi")
	w.pod("z", "a-2", "5Gi")
	w.block()
	w.step(0, "update a-1", "update a-2", "a.move a-1")
	w.expectFull("a-1", "a-2") // The pod would fit on a-2, but could not grow there.
}

func TestScaleInMakesNoNodeHot(t *testing.T) {
	for peak, removable := range map[int64]int32{1000: 1, 2000: 0} {
		w := newWorld(t)
		g := w.machines("a", 2, packing)
		w.busyPod("x", "a-1", "500m", "500m")
		w.busyPod("y", "a-2", "500m", "500m")
		w.use(map[string]int64{"x": peak, "y": peak})
		if w.step(0, "update a-1", "update a-2"); g.Status.Removable != removable {
			t.Errorf("with a usage of %dm, %d nodes are removable, want %d", peak, g.Status.Removable, removable)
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
	w.use(map[string]int64{"steady": 2100, "burst": 1800, "other": 2000})
	w.step(10*time.Second, "update a-2", "update a-3", "a.relief a-1")
	if pods := w.Operations[0].Spec.Pods; len(pods) != 1 || pods[0].Namespace != "burst" || !w.packed("a-3") {
		t.Fatalf("the operation moves %v, or the new node is not packed", pods)
	}
	w.expectFull("a-1", "a-2") // The scheduler would otherwise choose a-2, where the request fits and the usage does not.
	w.drain("a-3")
	w.Usage = nodepack.Usage{}
	w.use(map[string]int64{"steady": 2100, "burst": 1800, "other": 2000})
	w.step(0, "update a-1", "update a-2")
	w.step(10*time.Second, "drop a.relief")
	if w.step(10 * time.Second); g.Status.Packing.HotNodes != 0 {
		t.Fatal("a node is still hot")
	}
}

func TestOnlyNodeGetsAnotherWhenItIsHot(t *testing.T) {
	w := newWorld(t)
	w.machines("a", 1, packing)
	w.busyPod("steady", "a-1", "2", "2")
	w.busyPod("burst", "a-1", "200m", "200m")
	w.use(map[string]int64{"steady": 2100, "burst": 1800})
	w.step(0, "update a-1", "scale a to 2")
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

func TestStormIsMovedBeforeItsNodeRunsOutOfMemory(t *testing.T) {
	w := newWorld(t)
	w.group("a", 3, packing)
	w.pod("steady", "a-1", "5Gi").Status.Phase = corev1.PodRunning
	w.pod("storm", "a-1", "1Gi").Status.Phase = corev1.PodRunning
	w.pod("other", "a-2", "1Gi").Status.Phase = corev1.PodRunning // Its node has the memory by requests, but not by usage.
	report := func(stormMiB int64) {
		w.Now = w.Now.Add(time.Minute)
		w.Usage = w.Usage.With(w.Now, map[string]nodepack.Sample{
			"steady/kcm": {At: w.Now, Memory: 5000 << 20}, "storm/kcm": {At: w.Now, Memory: stormMiB << 20},
			"other/kcm": {At: w.Now, Memory: 5000 << 20},
		}, w.Cluster.Nodes, w.Cluster.Pods)
	}
	for range 6 {
		report(2000)
	}
	w.step(0, "update a-1", "update a-2", "update a-3")
	w.expectFull()

	report(2900)
	w.step(0, "update a-1", "update a-2", "a.relief a-1")
	w.expectFull("a-1", "a-2")
	if pods := w.Operations[0].Spec.Pods; len(pods) != 1 || pods[0].Namespace != "storm" {
		t.Errorf("the operation moves %v", pods)
	}
}
