package plan

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestPendingPodsArePackedAndRequestedOnce(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 1, "")
	w.pod("old", "a-1", "7Gi")
	for _, tenant := range []string{"x", "y", "z"} {
		w.pod(tenant, "", "3Gi")
	}
	w.pod("foreign", "", "8Gi").Labels = nil
	w.step(0, "scale a to 3")
	w.step(time.Minute)
	w.expect(g, ready, ReasonScalingOut, "2 more nodes for unschedulable pod x/kcm")
	w.join(g)
	w.join(g)
	w.setReady("a-3", corev1.ConditionFalse)
	w.step(time.Minute)
	w.expect(g, v1alpha1.NodesHealthyCondition, ReasonHealthy, "")
	w.setReady("a-3", corev1.ConditionTrue)
	w.step(time.Minute)
	w.expect(g, capacity, ReasonEnoughNodes, "")
	if g.Status.Removable != 0 {
		t.Errorf("nodes that pending pods are about to use are removable: %v", g.Status.RemovableNodes)
	}
}

func TestSmallestFittingTemplateIsChosen(t *testing.T) {
	for name, c := range map[string]struct {
		memory string
		edit   func(*corev1.PodSpec)
		want   []string
	}{
		"small": {"1Gi", func(*corev1.PodSpec) {}, []string{"scale small to 1"}},
		"large": {"20Gi", func(*corev1.PodSpec) {}, []string{"scale large to 1"}},
		"scratch space": {"1Gi", func(s *corev1.PodSpec) {
			s.Containers[0].Resources.Requests[corev1.ResourceEphemeralStorage] = resource.MustParse("256Mi")
		}, []string{"scale small to 1"}},
		"arm": {"1Gi", func(s *corev1.PodSpec) {
			s.NodeSelector = map[string]string{corev1.LabelArchStable: "arm64"}
		}, []string{"scale arm to 1"}},
		"gpu": {"1Gi", func(s *corev1.PodSpec) {
			s.Containers[0].Resources.Requests["example.org/gpu"] = resource.MustParse("1")
		}, []string{"scale gpu to 1"}},
		"none": {"1Ti", func(*corev1.PodSpec) {}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.machines("gpu", 0, "template: {memory: 4Gi, gpu: {resource: example.org/gpu, count: 1}}")
			w.machines("arm", 0, "template: {memory: 16Gi, architecture: arm64}")
			w.machines("large", 0, "template: {memory: 64Gi}")
			small := w.machines("small", 0, "")
			c.edit(&w.pod("x", "", c.memory).Spec)
			w.step(0, c.want...)
			if c.want == nil {
				w.expect(small, capacity, ReasonNoTemplateFits, "pod x/kcm")
			}
		})
	}
}

func TestNoNodeIsRequestedThatWouldNotHelp(t *testing.T) {
	for name, prepare := range map[string]func(*world, *Group){
		"the template overstates the machines": func(w *world, g *Group) { w.edit(g, "template: {memory: 64Gi}"); w.pod("x", "", "9Gi") },
		"DaemonSets take the difference": func(w *world, _ *Group) {
			w.pod("logs", "a-1", "1Gi").OwnerReferences[0].Kind = "DaemonSet"
			w.pod("x", "", "7500Mi")
		},
		"its volume is on a full node": func(w *world, _ *Group) {
			w.pod("x", "", "4Gi").Spec.Volumes = []corev1.Volume{{
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}
			volume := &corev1.PersistentVolume{Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeBound}}
			volume.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "x", Name: "data"}
			volume.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
				MatchExpressions: []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: "In", Values: []string{"a-1"}}},
			}}}}
			w.Cluster.Volumes = append(w.Cluster.Volumes, volume)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			g := w.machines("a", 1, "")
			w.pod("old", "a-1", "6Gi")
			prepare(w, g)
			w.step(0)
			w.expect(g, capacity, ReasonNoTemplateFits, "pod x/kcm")
		})
	}
}

func TestBoundsAndHeadroom(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 0, "{minNodes: 1, maxNodes: 3}")
	w.step(0, "scale a to 1")
	w.edit(g, "headroom: {pods: 2, memory: 5Gi}")
	w.step(0, "scale a to 2")
	w.edit(g, "headroom: {pods: 5}")
	w.step(0, "scale a to 3")
	w.step(0)
	w.expect(g, stalled, ReasonMaxNodesReached, "5 more nodes")
}

func TestDryRunOnlyReports(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 1, "scaleOut: {mode: DryRun}")
	w.pod("old", "a-1", "7Gi")
	w.pod("x", "", "3Gi")
	w.step(0)
	w.step(time.Hour)
	w.expect(g, ready, ReasonReady, "dry run: would request 1 more node")
}

func TestBlockedScaleUpGetsANodeAndMoves(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 1, "scaleIn: {mode: Auto, after: 1s}")
	w.pod("neighbor", "a-1", "5Gi")
	w.pod("x", "a-1", "2Gi")
	scaler := w.block()
	scaler.Status.Mode.Up = v1alpha1.ModeDryRun
	w.step(0)
	scaler.Status.Mode.Up = v1alpha1.ModeAuto
	w.step(0, "scale a to 2")
	w.step(time.Minute)
	w.join(g)
	w.step(time.Minute, "a.move a-1")
	w.expect(g, ready, ReasonMovingPod, "moves pod x/kcm")
	if pods := w.Operations[0].Spec.Pods; len(pods) != 1 || pods[0].Namespace != "x" {
		t.Fatalf("the operation moves %v", pods)
	}
	w.step(time.Minute)
	w.drain("a-2")
	w.step(time.Minute)
	w.step(time.Minute, "drop a.move")
	w.step(time.Minute) // It now fits in place, and its node is not removable.
	w.expect(g, ready, ReasonReady, "")
}

func TestMovesOfAComponentAreBounded(t *testing.T) {
	w := newWorld(t)
	w.machines("a", 4, "")
	for _, node := range []string{"a-1", "a-2", "a-3"} {
		w.pod("neighbor-"+node, node, "5Gi")
	}
	w.pod("x", "a-1", "2Gi")
	w.block()
	for _, hop := range [][2]string{{"a-1", "a-2"}, {"a-2", "a-3"}} {
		w.step(0, "a.move "+hop[0])
		w.drain(hop[1])
		w.step(0)
		w.step(0, "drop a.move")
	}
	w.step(0)
	w.step(backoff, "a.move a-3")
}

func TestProviderWithoutCapacity(t *testing.T) {
	w := newWorld(t)
	small := w.machines("a", 5, "")
	w.machines("b", 0, "template: {memory: 16Gi}")
	for _, node := range w.Cluster.Nodes[1:] {
		w.pod(node.Name, node.Name, "5Gi")
	}
	w.setReady("a-1", corev1.ConditionUnknown)
	w.pod("x", "", "6Gi")
	w.step(0, "scale a to 6")
	small.Deployment.Machines = append(small.Deployment.Machines, Machine{Name: "stuck", Problem: "quota exceeded"})
	w.step(15*time.Minute, "scale b to 1") // The repair of a-1 is due, and does not start.
	w.expect(small, stalled, ReasonProviderNoCapacity, "Machine stuck: quota exceeded")
	w.step(time.Minute)
	w.join(small)
	w.step(time.Minute, "a.repair a-1")
}

func TestPlaceholdersPublishDemand(t *testing.T) {
	w := newWorld(t)
	g := w.group("a", 1, placeholders)
	w.pod("neighbor", "a-1", "5Gi")
	w.pod("x", "a-1", "2Gi")
	w.pod("pending", "", "2Gi")
	w.block()
	w.step(0, "publish demand 4Gi")
	w.step(15 * time.Minute)
	w.expect(g, stalled, ReasonProviderNoCapacity, "cluster-autoscaler")
	w.step(time.Minute)
	w.join(g)
	w.step(time.Minute, "withdraw demand", "a.move a-1")
}

func TestHeadroomYieldsToAResizeInPlace(t *testing.T) {
	w := newWorld(t)
	w.group("a", 1, "{headroom: {pods: 1, memory: 5Gi}, "+placeholders+"}")
	w.pod("x", "a-1", "2Gi")
	w.step(0, "publish headroom 5Gi")
	w.Cluster.Pods[1].Spec.NodeName = "a-1"
	w.step(0)
	w.block()
	w.step(0, "withdraw headroom")
	w.step(0)
	w.Scalers = nil
	w.step(0, "publish headroom 5Gi")
}
