package plan

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

const (
	// packedFor is how long after a node's last usage sample its pods may request their mean.
	packedFor = time.Hour
	// renewAfter is how often that is written while nothing else changes.
	renewAfter = 10 * time.Minute
)

// load is what a group with packing knows of a node.
type load struct {
	nodepack.Node
	measured, hot bool
}

func (g *group) packingMode() v1alpha1.ModeType {
	if g.Spec.Packing == nil {
		return v1alpha1.ModeOff
	}
	return g.Spec.Packing.Mode
}

func (g *group) packs() bool { return !g.inactive && g.packingMode() == v1alpha1.ModeAuto }

func (g *group) limits() nodepack.Limits {
	return nodepack.Limits{Target: int64(g.Spec.Packing.TargetPercent), Hot: int64(g.Spec.Packing.HotPercent)}
}

// measure adds the latest usage to the history of each node.
func (d *decision) measure(g *group) {
	if g.packingMode() == v1alpha1.ModeOff {
		return
	}
	status := &v1alpha1.NodeGroupPackingStatus{}
	g.loads, g.out.Status.Packing = map[string]*load{}, status
	for _, node := range g.nodes {
		l := &load{Node: d.loadOf(node)}
		g.loads[node.Name] = l
		average, latest, known := d.Usage.Nodes[node.Name].Average(d.Now, g.Spec.Packing.Window.Duration)
		if !known || !nodefit.IsReady(node) {
			continue
		}
		l.measured, l.hot = true, g.limits().IsHot(&l.Node, min(average, latest))
		if status.MeasuredNodes++; l.hot {
			status.HotNodes++
		}
		next := l.History.With(d.Now, average, l.Mean)
		if !slices.Equal(next.Excess, l.History.Excess) || d.Now.Sub(l.History.Sampled).Abs() >= renewAfter {
			l.History = next
		}
	}
}

func (d *decision) loadOf(node *corev1.Node) nodepack.Node {
	allocatable := node.Status.Allocatable
	n := nodepack.Node{
		Allocatable: nodepack.Amounts{CPU: allocatable.Cpu().MilliValue(), Memory: allocatable.Memory().Value()},
		History:     nodepack.ParseHistory(nodepack.MarksOf(node).History),
	}
	for _, pod := range d.podsOn[node.Name] {
		if !nodefit.IsExpendable(pod) {
			requests := nodefit.Requests(pod)
			n.Mean, n.Memory = n.Mean+d.meanCPU(pod), n.Memory+requests.Memory().Value()
		}
	}
	return n
}

// meanCPU is a pod's mean usage. The request stands in for that of a container that no ClusterScaler has measured.
func (d *decision) meanCPU(pod *corev1.Pod) int64 {
	requests := nodefit.Requests(pod)
	others, measured := requests.Cpu().MilliValue(), int64(0)
	for _, t := range d.targetsOf(pod) {
		if mean, request := t.component.MeanCPU, t.component.Size.Requests.CPU; mean != nil {
			if measured += mean.MilliValue(); request != nil {
				others -= request.MilliValue()
			}
		}
	}
	return measured + max(others, 0)
}

// reserve keeps the simulation from using the room that packed nodes need for their peaks and for rescues.
func reserve(cluster *nodefit.Cluster, groups []*group, forScaleIn bool) {
	for _, g := range groups {
		if !g.packs() {
			continue
		}
		limits := g.limits()
		if forScaleIn {
			limits = limits.ForScaleIn()
		}
		for name, l := range g.loads {
			room := limits.Room(&l.Node)
			if cluster.LimitFree(name, room.CPU, room.Memory); l.hot {
				cluster.Exclude(name)
			}
		}
	}
}

// collectOpenNode asks for a node that is not full. No pod becomes unschedulable to show that need, because the taint is soft.
func (d *decision) collectOpenNode(g *group) {
	if !g.packs() || len(g.nodes) == 0 {
		return
	}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: g.Namespace, Name: g.Name + "-room"},
		Spec: g.podSpec(corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("1m"), corev1.ResourceMemory: resource.MustParse("1Mi"),
		}),
	}
	d.demand = append(d.demand, &demand{kind: headroom, description: "new pods, because all nodes are full", pod: pod, owner: g})
}

// withPeak returns a pod as it has to fit when its packed node is removed: with its share of that node's peak.
func (d *decision) withPeak(g *group, pod *corev1.Pod) *corev1.Pod {
	if !g.packs() {
		return pod
	}
	return withCPU(pod, g.loads[pod.Spec.NodeName].PeakShare(d.meanCPU(pod)))
}

// withCPU returns the pod with a CPU request of at least this many millicores.
func withCPU(pod *corev1.Pod, milliCPU int64) *corev1.Pod {
	requests := nodefit.Requests(pod)
	missing := milliCPU - requests.Cpu().MilliValue()
	if missing <= 0 {
		return pod
	}
	larger := *pod
	larger.Spec.Containers = append(slices.Clip(pod.Spec.Containers), corev1.Container{
		Name:      "peak",
		Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: *resource.NewMilliQuantity(missing, resource.DecimalSI)}},
	})
	return &larger
}

// markNodes stores the histories, and sets or removes the taints and the permission to request the mean.
func (d *decision) markNodes(g *group) {
	arriving := g.relievedCPU()
	for i, node := range g.nodes {
		var marks nodepack.Marks
		if l := g.loads[node.Name]; l != nil {
			full := g.limits().IsFull(&l.Node, arriving)
			if full {
				g.out.Status.Packing.FullNodes++
			}
			if len(l.History.Excess) > 0 {
				marks.History = l.History.String()
			}
			if g.packs() {
				marks.Full, marks.PackedUntil = full, d.packedUntil(g, node)
			}
		}
		if marks != nodepack.MarksOf(node) {
			d.write(g, i, marks.On(node))
		}
	}
}

// packedUntil trusts a new node at first, or the pods that move to it would all be resized twice.
func (d *decision) packedUntil(g *group, node *corev1.Node) string {
	l, until := g.loads[node.Name], nodepack.MarksOf(node).PackedUntil
	switch {
	case l.measured:
		return l.History.Sampled.Add(packedFor).UTC().Format(time.RFC3339)
	case until == "" && g.out.Status.Packing.MeasuredNodes > 0:
		return d.Now.Add(packedFor).UTC().Format(time.RFC3339)
	}
	return until
}

// reportPacking needs the group's NodeUsage.
func (d *decision) reportPacking(g *group) {
	status := g.out.Status.Packing
	if status == nil || len(g.nodes) == 0 {
		return
	}
	status.EstimatedNodes = g.estimateNodes()
	switch {
	case status.MeasuredNodes == 0 && d.Usage.Error != "":
		g.stall(reasonUsageUnavailable, "packing has no usage of the nodes, so pods return to their usual CPU requests; "+
			"install or repair metrics-server: "+d.Usage.Error)
	case status.MeasuredNodes == 0:
		g.note("packing: waiting for %s of node usage", g.Spec.Packing.Window.Duration)
	case g.packs():
		g.note("packed: %d full, %d hot", status.FullNodes, status.HotNodes)
	case status.EstimatedNodes == 0:
		g.note("dry run: packing needs a day of usage for an estimate")
	default:
		g.note("dry run: packing would need about %s", count(status.EstimatedNodes, "node"))
	}
}

// estimateNodes ignores affinities and the sizes of single pods, but keeps the three members of an etcd apart.
func (g *group) estimateNodes() int32 {
	const members = 3
	var capacity, need nodepack.Amounts
	var nodes int64
	for _, node := range g.nodes {
		l := g.loads[node.Name]
		if !nodefit.IsReady(node) {
			continue
		} else if !l.History.CoversADay() {
			return 0
		}
		nodes++
		capacity.CPU, capacity.Memory = capacity.CPU+l.Allocatable.CPU, capacity.Memory+l.Allocatable.Memory
		need.CPU, need.Memory = need.CPU+l.History.Peak(l.Mean), need.Memory+l.Memory
	}
	if nodes == 0 {
		return 0
	}
	fill := func(need, perNode int64) int64 { return (need + max(perNode, 1) - 1) / max(perNode, 1) }
	target, usage := g.limits().Target, cmp.Or(g.out.Status.NodeUsage, &v1alpha1.NodeUsage{})
	return int32(max(fill(need.CPU, capacity.CPU/nodes*target/100), fill(need.Memory, capacity.Memory/nodes*target/100),
		fill(nodes*int64(max(usage.PodsPercent, usage.VolumesPercent)), 100), int64(g.Spec.MinNodes), min(nodes, members)))
}
