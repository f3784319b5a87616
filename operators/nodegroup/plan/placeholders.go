package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// PlaceholderPriorityClass is created by the chart. Its value is negative, but not below the -10 under which
// cluster-autoscaler adds no node for a pod.
const PlaceholderPriorityClass = "metapilot-placeholder"

func (g *group) headroomRequests() corev1.ResourceList {
	spec, requests := g.Spec.Headroom, corev1.ResourceList{}
	if spec.CPU != nil {
		requests[corev1.ResourceCPU] = *spec.CPU
	}
	if spec.Memory != nil {
		requests[corev1.ResourceMemory] = *spec.Memory
	}
	if spec.GPUs > 0 {
		requests[corev1.ResourceName(g.Spec.Template.GPU.Resource)] = *resource.NewQuantity(int64(spec.GPUs), resource.DecimalSI)
	}
	return requests
}

// collectHeadroom adds simulated pods that stand for the spare capacity in spec.headroom.
func (d *decision) collectHeadroom(g *group) {
	if g.Spec.Headroom == nil {
		return
	}
	for i := range g.Spec.Headroom.Pods {
		pod := &corev1.Pod{Spec: g.podSpec(g.headroomRequests())}
		pod.Namespace, pod.Name = g.Namespace, fmt.Sprintf("%s-headroom-%d", g.Name, i+1)
		d.demand = append(d.demand,
			&demand{kind: headroom, description: fmt.Sprintf("headroom %d of %s", i+1, g.Name), pod: pod, owner: g})
	}
}

// podSpec returns the spec of a pod that can run only on the group's nodes.
func (g *group) podSpec(requests corev1.ResourceList) corev1.PodSpec {
	spec := corev1.PodSpec{NodeSelector: map[string]string{corev1.LabelArchStable: g.Spec.Template.Architecture}}
	maps.Copy(spec.NodeSelector, g.Spec.Selector.MatchLabels)
	var term corev1.NodeSelectorTerm
	for _, e := range g.Spec.Selector.MatchExpressions {
		term.MatchExpressions = append(term.MatchExpressions,
			corev1.NodeSelectorRequirement{Key: e.Key, Operator: corev1.NodeSelectorOperator(e.Operator), Values: e.Values})
	}
	if len(term.MatchExpressions) > 0 {
		spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}},
		}}
	}
	for _, key := range g.taintKeys() {
		spec.Tolerations = append(spec.Tolerations, corev1.Toleration{Key: key, Operator: corev1.TolerationOpExists})
	}
	limits := maps.Clone(requests) // Extended resources, such as GPUs, need a limit.
	delete(limits, corev1.ResourceCPU)
	spec.Containers = []corev1.Container{{Name: "pause", Resources: corev1.ResourceRequirements{Requests: requests, Limits: limits}}}
	return spec
}

// taintKeys returns the taint keys of the spec and of the last completed rollout, which nodes may still have.
func (g *group) taintKeys() (keys []string) {
	taints := g.Spec.Template.Taints
	if stable := g.out.Status.Rollout.Stable; stable != nil {
		taints = slices.Concat(taints, stable.Taints)
	}
	for _, taint := range taints {
		keys = append(keys, taint.Key)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// placeholder returns a pause pod that makes an autoscaler provide capacity for dem.pod. Its name hashes its spec.
func (d *decision) placeholder(g *group, dem *demand) *corev1.Pod {
	spec := g.podSpec(nodefit.Requests(dem.pod))
	if own := &dem.pod.Spec; g.Spec.CatchAll {
		spec.NodeSelector, spec.Tolerations = maps.Clone(own.NodeSelector), slices.Clone(own.Tolerations)
		spec.Affinity = &corev1.Affinity{NodeAffinity: cmp.Or(own.Affinity, &corev1.Affinity{}).NodeAffinity.DeepCopy()}
	}
	spec.PriorityClassName, spec.TerminationGracePeriodSeconds = PlaceholderPriorityClass, new(int64(0))
	spec.AutomountServiceAccountToken, spec.EnableServiceLinks = new(false), new(false)
	spec.SecurityContext = podspec.Security(true)
	spec.Containers[0].Image = g.Spec.Provider.Placeholders.Image
	spec.Containers[0].SecurityContext = &corev1.SecurityContext{
		AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
	role, id := "demand", digest(podName(dem.pod), spec)
	if dem.kind == hotPod { // Pods with equal constraints share one placeholder, whatever their usage.
		id = digest(spec.NodeSelector, spec.Affinity, spec.Tolerations)
		requireNewNode(&spec, d.nodes[dem.running.Spec.NodeName])
	}
	if dem.kind == headroom {
		role = "headroom"
	}
	return &corev1.Pod{Spec: spec,
		Namespace: g.Namespace, Name: g.Name + "-" + role + "-" + id,
		Labels: map[string]string{v1alpha1.NodeGroupLabel: g.Name, v1alpha1.PlaceholderLabel: role},
		Annotations: map[string]string{
			"kubernetes.io/description": dem.description, "cluster-autoscaler.kubernetes.io/safe-to-evict": "true",
		},
		OwnerReferences: []metav1.OwnerReference{g.ownerReference()}}
}

// requireNewNode keeps a placeholder off the busy nodes on which its requests would fit. Node affinity cannot do that:
// Karpenter ignores pods that select by node name, and cluster-autoscaler expects a node's labels on the next one too.
// It also asks for at least half of the hot node's CPU, because Karpenter launches the cheapest machine that fits.
func requireNewNode(spec *corev1.PodSpec, hot *corev1.Node) {
	requests := spec.Containers[0].Resources.Requests
	cpu := max(requests.Cpu().MilliValue(), hot.Status.Allocatable.Cpu().MilliValue()/2)
	requests[corev1.ResourceCPU] = *resource.NewMilliQuantity(cpu, resource.DecimalSI)
	tenants := []metav1.LabelSelectorRequirement{{Key: v1alpha1.TenantLabel, Operator: metav1.LabelSelectorOpExists}}
	spec.Affinity = cmp.Or(spec.Affinity, &corev1.Affinity{})
	spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
		TopologyKey: corev1.LabelHostname, NamespaceSelector: &metav1.LabelSelector{},
		LabelSelector: &metav1.LabelSelector{MatchExpressions: tenants},
	}}}
}

// syncPlaceholders creates and deletes the pause pods that show demand to an autoscaler. A paused group keeps its pods.
func (d *decision) syncPlaceholders(g *group) {
	if g.Spec.Paused {
		return
	}
	wanted, nodesToVacate := d.wantedPlaceholders(g), d.nodesForGrowth()
	for _, pod := range d.Cluster.Pods {
		if pod.Labels[v1alpha1.PlaceholderLabel] == "" || !metav1.IsControlledBy(pod, g.NodeGroup) {
			continue
		}
		if pod.DeletionTimestamp == nil && (wanted[pod.Name] == nil || nodefit.IsFinished(pod) || nodesToVacate[pod.Spec.NodeName]) {
			g.out.DeletePlaceholders = append(g.out.DeletePlaceholders, pod)
		}
		delete(wanted, pod.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		// A new headroom pod could take the capacity that was just freed for a scale-up.
		if pod := wanted[name]; len(nodesToVacate) == 0 || pod.Labels[v1alpha1.PlaceholderLabel] != "headroom" {
			g.out.CreatePlaceholders = append(g.out.CreatePlaceholders, pod)
		}
	}
}

func (d *decision) wantedPlaceholders(g *group) map[string]*corev1.Pod {
	wanted := map[string]*corev1.Pod{}
	if g.inactive || !g.hasPlaceholders() || g.Spec.ScaleOut.Mode != v1alpha1.ModeAuto {
		return wanted
	}
	for _, dem := range d.demand {
		if dem.kind != pendingPod && dem.group == g && !dem.denied || dem.kind == headroom && dem.owner == g && dem.node != "" {
			pod := d.placeholder(g, dem)
			wanted[pod.Name] = pod
		}
	}
	return wanted
}

// nodesForGrowth returns the nodes on which a blocked scale-up fits. Placeholders have to leave them, because an
// in-place resize preempts no pod. A scale-up that is held until a later time (Held.Until) does not count yet.
func (d *decision) nodesForGrowth() map[string]bool {
	nodes := map[string]bool{}
	for _, dem := range d.demand {
		if dem.kind == blockedGrowth && dem.node != "" && dem.target.component.Held.Until == nil {
			nodes[dem.node] = true
		}
	}
	return nodes
}
