package podspec

import (
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Place gives a pod the node selector, tolerations, priority class and runtime class of a placement, which may be nil.
// Call it once.
func Place(p *v1alpha1.Placement, pod *corev1.PodSpec) {
	p = p.DeepCopy()
	if p == nil {
		return
	}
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

// SetNodeLossTolerations shortens the five minutes for which a pod stays on a node that is down. The first toleration
// of a taint counts, so a user's own one wins only if Place was called before.
func SetNodeLossTolerations(pod *corev1.PodSpec, seconds int64) {
	for _, taint := range []string{corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable} {
		tolerated := slices.ContainsFunc(pod.Tolerations, func(t corev1.Toleration) bool {
			return (t.Key == "" || t.Key == taint) && (t.Effect == "" || t.Effect == corev1.TaintEffectNoExecute)
		})
		if !tolerated {
			pod.Tolerations = append(pod.Tolerations, corev1.Toleration{
				Key: taint, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute, TolerationSeconds: new(seconds),
			})
		}
	}
}

// Spread replaces a pod's spread constraints by those of a placement, unless that is nil. peers are the labels of the
// pods to spread. quorum is true for etcd members, and false for the pods of a Deployment.
func Spread(p *v1alpha1.Placement, pod *corev1.PodSpec, peers map[string]string, quorum bool) {
	if p == nil {
		return
	}
	pod.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{
		SpreadOver(corev1.LabelHostname, p.NodeSpread, peers, quorum),
		SpreadOver(corev1.LabelTopologyZone, p.ZoneSpread, peers, quorum),
	}
	Avoid(pod, peers, corev1.LabelHostname)
}

// SpreadOver returns one constraint of Spread.
func SpreadOver(key string, how v1alpha1.Spread, peers map[string]string, quorum bool) corev1.TopologySpreadConstraint {
	c := corev1.TopologySpreadConstraint{
		MaxSkew: 1, TopologyKey: key, WhenUnsatisfiable: corev1.ScheduleAnyway,
		LabelSelector: &metav1.LabelSelector{MatchLabels: peers},
	}
	if how != v1alpha1.SpreadRequired {
		return c
	}
	// With fewer domains than MinDomains, each domain takes only one pod. MinDomains is 3 for any number of members, so
	// that scaling etcd does not change its template.
	c.WhenUnsatisfiable, c.MinDomains = corev1.DoNotSchedule, new(int32(3))
	c.NodeTaintsPolicy = new(corev1.NodeInclusionPolicyHonor)
	if !quorum { // Only pods of one template count, or a surge pod would need a further domain.
		c.MinDomains, c.MatchLabelKeys = new(int32(2)), []string{appsv1.DefaultDeploymentUniqueLabelKey}
	}
	return c
}

// CheckPlacement checks what the CRD cannot within its cost budget. The error starts with the name of a field of p.
func CheckPlacement(p *v1alpha1.Placement) error {
	if p == nil {
		return nil
	}
	const invalid = "%s: %q is not a valid key and value; use up to 63 letters, digits, '-', '_' and '.' for each"
	for _, key := range slices.Sorted(maps.Keys(p.NodeSelector)) {
		if len(validation.IsQualifiedName(key)) > 0 || len(validation.IsValidLabelValue(p.NodeSelector[key])) > 0 {
			return fmt.Errorf(invalid, "nodeSelector", key+"="+p.NodeSelector[key])
		}
	}
	for _, tol := range p.Tolerations {
		if tol.Key != "" && len(validation.IsQualifiedName(tol.Key)) > 0 || len(validation.IsValidLabelValue(tol.Value)) > 0 {
			return fmt.Errorf(invalid, "tolerations", tol.Key+"="+tol.Value)
		}
	}
	return nil
}
