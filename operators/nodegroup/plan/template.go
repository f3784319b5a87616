package plan

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// defaultMaxPods is the kubelet's default.
const defaultMaxPods = 110

// assumedEphemeralStorage is the disk size assumed until the group has a node, because a template states none.
const assumedEphemeralStorage = 100 << 30

func (g *group) templateResources() corev1.ResourceList {
	template := &g.Spec.Template
	resources := corev1.ResourceList{corev1.ResourceCPU: template.CPU, corev1.ResourceMemory: template.Memory}
	if gpu := template.GPU; gpu != nil {
		resources[corev1.ResourceName(gpu.Resource)] = *resource.NewQuantity(int64(gpu.Count), resource.DecimalSI)
	}
	return resources
}

// sample returns the newest usable node as a model for future nodes, or nil. It must be replaceable, that is, belong to
// the group's MachineDeployment if there is one, because other nodes say nothing about the machines that it creates.
func (g *group) sample() (newest *corev1.Node) {
	for _, node := range g.nodes {
		if isUsable(node) && g.replaceable(node) && (newest == nil || node.CreationTimestamp.After(newest.CreationTimestamp.Time)) {
			newest = node
		}
	}
	return newest
}

// futureNode predicts the next node that the group's provider will create, for scheduling simulations. sample may be nil.
func (g *group) futureNode(sample *corev1.Node) *corev1.Node {
	node := &corev1.Node{Labels: g.joinLabels()}
	node.Labels[corev1.LabelHostname] = "new"
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	node.Status.Allocatable = corev1.ResourceList{corev1.ResourcePods: *resource.NewQuantity(defaultMaxPods, resource.DecimalSI)}
	node.Status.Allocatable[corev1.ResourceEphemeralStorage] = *resource.NewQuantity(assumedEphemeralStorage, resource.BinarySI)
	if sample != nil {
		maps.Copy(node.Status.Allocatable, sample.Status.Allocatable)
	}
	// A node of an up-to-date Machine caps the template's resources. Otherwise a template that overstates them would
	// request one too small node after another.
	representative := sample != nil && g.machines[sample.Name] != nil && !g.machines[sample.Name].Outdated
	for name, amount := range g.templateResources() {
		if actual := node.Status.Allocatable[name]; !representative || actual.IsZero() || amount.Cmp(actual) < 0 {
			node.Status.Allocatable[name] = amount
		}
	}
	if g.out.Status.Rollout.Failure != "" {
		return g.withStableMetadata(node) // The rollout was reverted: use the labels and taints of the last completed one.
	}
	return g.withTemplateMetadata(node)
}

// joinLabels predicts the labels that a new node registers with: those common to the group's nodes, such as the
// zone, and those implied by the spec.
func (g *group) joinLabels() map[string]string {
	common := map[string]string{}
	for i, node := range g.nodes {
		own := withoutMetadata(node).Labels
		if i == 0 {
			common = own
		}
		maps.DeleteFunc(common, func(key, value string) bool { return own[key] != value })
	}
	for _, e := range g.Spec.Selector.MatchExpressions {
		if e.Operator == metav1.LabelSelectorOpIn && !slices.Contains(e.Values, common[e.Key]) {
			common[e.Key] = e.Values[0]
		} else if _, exists := common[e.Key]; e.Operator == metav1.LabelSelectorOpExists && !exists {
			common[e.Key] = ""
		}
	}
	maps.Copy(common, g.Spec.Selector.MatchLabels)
	common[corev1.LabelOSStable], common[corev1.LabelArchStable] = "linux", g.Spec.Template.Architecture
	return common
}

// blueprint is a future node with the DaemonSet pods that it will run.
type blueprint struct {
	node    *corev1.Node
	daemons []*corev1.Pod
}

func (d *decision) newBlueprint(g *group) blueprint {
	sample := g.sample()
	b := blueprint{node: g.futureNode(sample)}
	if sample != nil {
		b.daemons = slices.DeleteFunc(slices.Clone(d.podsOn[sample.Name]), func(pod *corev1.Pod) bool {
			return controllerOf(pod).Kind != "DaemonSet"
		})
	}
	return b
}

func (b blueprint) addTo(cluster *nodefit.Cluster, name string) {
	node := b.node.DeepCopy()
	node.Name, node.Labels[corev1.LabelHostname] = name, name
	cluster.AddNode(node)
	for _, daemon := range b.daemons {
		pod := *daemon
		pod.Name += "-" + name
		cluster.Add(&pod, name)
	}
}
