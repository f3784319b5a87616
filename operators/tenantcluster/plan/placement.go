package plan

import (
	"fmt"
	"maps"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Place gives a pod the tenant's node selector, tolerations, priority class and runtime class. Every pod that runs for
// a tenant needs it, once. It changes nothing if the tenant is nil or has no placement.
func Place(t *v1alpha1.TenantCluster, pod *corev1.PodSpec) {
	if t == nil || t.Spec.Placement == nil {
		return
	}
	p := t.Spec.Placement.DeepCopy()
	if len(p.NodeSelector) > 0 {
		maps.Copy(p.NodeSelector, pod.NodeSelector)
		pod.NodeSelector = p.NodeSelector
	}
	for _, tol := range p.Tolerations {
		pod.Tolerations = append(pod.Tolerations, corev1.Toleration{
			Key: tol.Key, Operator: corev1.TolerationOperator(tol.Operator), Value: tol.Value,
			Effect: corev1.TaintEffect(tol.Effect), TolerationSeconds: tol.TolerationSeconds,
		})
	}
	pod.PriorityClassName = p.PriorityClassName
	if p.RuntimeClassName != "" {
		pod.RuntimeClassName = &p.RuntimeClassName
	}
}

// Spread replaces a pod's spread constraints by those of the tenant's placement, if it has one. peers are the labels
// of the pods to spread. quorum is true for etcd members, and false for the pods of a Deployment.
func Spread(t *v1alpha1.TenantCluster, pod *corev1.PodSpec, peers map[string]string, quorum bool) {
	if t == nil || t.Spec.Placement == nil {
		return
	}
	pod.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{
		spreadOver(corev1.LabelHostname, t.Spec.Placement.NodeSpread, peers, quorum),
		spreadOver(corev1.LabelTopologyZone, t.Spec.Placement.ZoneSpread, peers, quorum),
	}
	preferOtherNodes(pod, peers)
}

func spreadOver(key string, how v1alpha1.Spread, peers map[string]string, quorum bool) corev1.TopologySpreadConstraint {
	c := corev1.TopologySpreadConstraint{
		MaxSkew: 1, TopologyKey: key, WhenUnsatisfiable: corev1.ScheduleAnyway,
		LabelSelector: &metav1.LabelSelector{MatchLabels: peers},
	}
	if how != v1alpha1.SpreadRequired {
		return c
	}
	// With fewer domains than MinDomains, each takes one pod. Three do for any number of members, so that scaling etcd
	// does not change its template.
	c.WhenUnsatisfiable, c.MinDomains = corev1.DoNotSchedule, new(int32(3))
	c.NodeTaintsPolicy = new(corev1.NodeInclusionPolicyHonor)
	if !quorum { // Only pods of one template count, or a surge pod would need a further domain.
		c.MinDomains, c.MatchLabelKeys = new(int32(2)), []string{appsv1.DefaultDeploymentUniqueLabelKey}
	}
	return c
}

// preferOtherNodes keeps pods apart on nodes without a zone label, where the scheduler ignores all soft spread
// constraints of a pod that has one for zones.
func preferOtherNodes(pod *corev1.PodSpec, peers map[string]string) {
	if pod.Affinity == nil {
		pod.Affinity = &corev1.Affinity{}
	}
	pod.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{
		PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{{
			Weight: 100,
			PodAffinityTerm: corev1.PodAffinityTerm{
				TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: peers},
			},
		}},
	}
}

func placeComponent(o Observed, component string, r revision, pod *corev1.PodSpec) {
	Place(o.Tenant, pod)
	Spread(o.Tenant, pod, selector(component), component == Etcd)
	if component == Etcd && r >= revisionWorkers {
		preferOtherNodes(pod, selector(Etcd))
	}
}

// requiredTopology lists the labels that a node needs for the pod's required spread constraints.
func requiredTopology(pod corev1.PodSpec) (keys []string) {
	for _, c := range pod.TopologySpreadConstraints {
		if c.WhenUnsatisfiable == corev1.DoNotSchedule {
			keys = append(keys, c.TopologyKey)
		}
	}
	return keys
}

func onNodesWith(labelKeys []string) *corev1.NodeAffinity {
	var term corev1.NodeSelectorTerm
	for _, key := range labelKeys {
		term.MatchExpressions = append(term.MatchExpressions,
			corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpExists})
	}
	return &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}},
	}
}

// placementSummary describes what of a placement can keep a pod from starting; it is empty for a pod without one.
func placementSummary(pod corev1.PodSpec) []string {
	var parts []string
	for _, key := range sortedKeys(pod.NodeSelector) {
		parts = append(parts, key+"="+pod.NodeSelector[key])
	}
	for _, tol := range pod.Tolerations {
		parts = append(parts, fmt.Sprintf("tolerates %s %s %s %s", tol.Key, tol.Operator, tol.Value, tol.Effect))
	}
	if pod.PriorityClassName != "" {
		parts = append(parts, "priority "+pod.PriorityClassName)
	}
	if pod.RuntimeClassName != nil {
		parts = append(parts, "runtime "+*pod.RuntimeClassName)
	}
	return append(parts, requiredTopology(pod)...)
}

const labelName = `[a-zA-Z0-9]([a-zA-Z0-9._-]{0,61}[a-zA-Z0-9])?`

var (
	labelKey   = regexp.MustCompile(`^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?` + labelName + `$`)
	labelValue = regexp.MustCompile(`^(` + labelName + `)?$`)
)

// placementFault checks what the CRD cannot within its cost budget.
func placementFault(t *v1alpha1.TenantCluster) fault {
	p := t.Spec.Placement
	if p == nil {
		return fault{}
	}
	invalid := func(field, key, value string) fault {
		return fault{v1alpha1.InvalidPlacementReason, fmt.Sprintf("spec.placement.%s: %q is not a valid key and value; "+
			"use up to 63 letters, digits, '-', '_' and '.' for each", field, key+"="+value)}
	}
	for _, key := range sortedKeys(p.NodeSelector) {
		if !labelKey.MatchString(key) || !labelValue.MatchString(p.NodeSelector[key]) {
			return invalid("nodeSelector", key, p.NodeSelector[key])
		}
	}
	for _, tol := range p.Tolerations {
		if tol.Key != "" && !labelKey.MatchString(tol.Key) || !labelValue.MatchString(tol.Value) {
			return invalid("tolerations", tol.Key, tol.Value)
		}
	}
	return fault{}
}

// quorumSpread repeats the EtcdCluster's warning that members share a node or a zone. A single member is the user's
// choice, and no cause for one.
func quorumSpread(o Observed) metav1.Condition {
	if o.EtcdCluster != nil && o.Tenant.Spec.Etcd.Members > 1 {
		if c := findCondition(o.EtcdCluster.Status.Conditions, v1alpha1.QuorumSpreadCondition); c != nil {
			return metav1.Condition{Type: c.Type, Status: c.Status, Reason: c.Reason, Message: c.Message}
		}
	}
	return metav1.Condition{
		Type: v1alpha1.QuorumSpreadCondition, Status: metav1.ConditionUnknown, Reason: "NotApplicable",
		Message: "etcd has one member, or its EtcdCluster has not reported the members' nodes",
	}
}
