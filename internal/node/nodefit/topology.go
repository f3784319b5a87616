package nodefit

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// domain is the set of nodes with one value of a topology label.
type domain struct{ key, value string }

// topology holds the constraints that pod affinity, anti-affinity and topology spread put on one pod.
type topology struct {
	// forbidden are the domains that anti-affinity excludes, in either direction.
	forbidden map[domain]bool
	affinity  []allowedDomains
	spread    []allowedDomains
}

// allowedDomains admits the nodes whose label has one of the values, or any value if values is nil.
type allowedDomains struct {
	key    string
	values map[string]bool
}

func (a allowedDomains) rejects(n *node) bool {
	value, labeled := n.Labels[a.key]
	return !labeled || (a.values != nil && !a.values[value])
}

func (t topology) rejects(n *node) string {
	for d := range t.forbidden {
		if value, labeled := n.Labels[d.key]; labeled && value == d.value {
			return "violating pod anti-affinity"
		}
	}
	rejects := func(a allowedDomains) bool { return a.rejects(n) }
	switch {
	case slices.ContainsFunc(t.affinity, rejects):
		return "not matching pod affinity"
	case slices.ContainsFunc(t.spread, rejects):
		return "violating topology spread constraints"
	}
	return ""
}

func (c *Cluster) topologyOf(p *candidate) topology {
	t := topology{forbidden: c.forbiddenDomains(p.pod)}
	if a := p.pod.Spec.Affinity; a != nil && a.PodAffinity != nil {
		for _, term := range a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution {
			values := c.domainsWith(p.pod, term)
			if len(values) == 0 && termMatches(p.pod, term, p.pod) { // The first pod of a group may go anywhere.
				values = nil
			}
			t.affinity = append(t.affinity, allowedDomains{term.TopologyKey, values})
		}
	}
	for _, constraint := range p.pod.Spec.TopologySpreadConstraints {
		if constraint.WhenUnsatisfiable == corev1.DoNotSchedule {
			t.spread = append(t.spread, c.spreadDomains(p, constraint))
		}
	}
	return t
}

func antiAffinityTerms(pod *corev1.Pod) []corev1.PodAffinityTerm {
	if a := pod.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		return a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	}
	return nil
}

func spansNamespaces(term corev1.PodAffinityTerm) bool {
	return len(term.Namespaces) > 0 || term.NamespaceSelector != nil
}

// coversNamespace assumes that any namespace selector matches, because the labels of namespaces are not known here.
func coversNamespace(owner *corev1.Pod, term corev1.PodAffinityTerm, namespace string) bool {
	if !spansNamespaces(term) {
		return namespace == owner.Namespace
	}
	return term.NamespaceSelector != nil || slices.Contains(term.Namespaces, namespace)
}

func termMatches(owner *corev1.Pod, term corev1.PodAffinityTerm, other *corev1.Pod) bool {
	return coversNamespace(owner, term, other.Namespace) && selectorOf(term.LabelSelector).Matches(labels.Set(other.Labels))
}

func selectorOf(s *metav1.LabelSelector) labels.Selector {
	selector, err := metav1.LabelSelectorAsSelector(s)
	if err != nil {
		return labels.Nothing()
	}
	return selector
}

// domainsWith returns the values of the term's topology label on the nodes that run a matching pod.
func (c *Cluster) domainsWith(owner *corev1.Pod, term corev1.PodAffinityTerm) map[string]bool {
	namespaces, selector, values := []string{owner.Namespace}, selectorOf(term.LabelSelector), map[string]bool{}
	if spansNamespaces(term) {
		namespaces = slices.Collect(maps.Keys(c.pods))
	}
	for _, namespace := range namespaces {
		if !coversNamespace(owner, term, namespace) {
			continue
		}
		for _, other := range c.pods[namespace] {
			if value, labeled := other.node.Labels[term.TopologyKey]; labeled && selector.Matches(labels.Set(other.pod.Labels)) {
				values[value] = true
			}
		}
	}
	return values
}

func (c *Cluster) forbiddenDomains(pod *corev1.Pod) map[domain]bool {
	forbidden := map[domain]bool{}
	for _, term := range antiAffinityTerms(pod) {
		for value := range c.domainsWith(pod, term) {
			forbidden[domain{term.TopologyKey, value}] = true
		}
	}
	applyAntiAffinityOf := func(other *placement) {
		for _, term := range antiAffinityTerms(other.pod) {
			if value, labeled := other.node.Labels[term.TopologyKey]; labeled && termMatches(other.pod, term, pod) {
				forbidden[domain{term.TopologyKey, value}] = true
			}
		}
	}
	for _, other := range c.pods[pod.Namespace] {
		applyAntiAffinityOf(other)
	}
	for other := range c.wideAntiAffinity {
		applyAntiAffinityOf(other)
	}
	return forbidden
}

// spreadDomains returns the domains in which the pod keeps within the constraint's skew.
func (c *Cluster) spreadDomains(p *candidate, constraint corev1.TopologySpreadConstraint) allowedDomains {
	counts, peers := map[string]int32{}, spreadPeers(p.pod, constraint)
	for _, n := range c.nodes {
		if p.countsNode(n, constraint) {
			counts[n.Labels[constraint.TopologyKey]] = 0
		}
	}
	for _, other := range c.pods[p.pod.Namespace] {
		if other.pod.DeletionTimestamp == nil && peers(other.pod) && p.countsNode(other.node, constraint) {
			counts[other.node.Labels[constraint.TopologyKey]]++
		}
	}
	limit := constraint.MaxSkew + globalMinimum(counts, constraint.MinDomains)
	if peers(p.pod) {
		limit--
	}
	allowed := allowedDomains{constraint.TopologyKey, map[string]bool{}}
	for value, count := range counts {
		allowed.values[value] = count <= limit
	}
	return allowed
}

func globalMinimum(counts map[string]int32, minDomains *int32) int32 {
	if len(counts) == 0 || (minDomains != nil && len(counts) < int(*minDomains)) {
		return 0
	}
	return slices.Min(slices.Collect(maps.Values(counts)))
}

func spreadPeers(pod *corev1.Pod, constraint corev1.TopologySpreadConstraint) func(*corev1.Pod) bool {
	selector := selectorOf(constraint.LabelSelector)
	return func(other *corev1.Pod) bool {
		return selector.Matches(labels.Set(other.Labels)) && !slices.ContainsFunc(constraint.MatchLabelKeys, func(key string) bool {
			value, labeled := pod.Labels[key]
			return labeled && other.Labels[key] != value
		})
	}
}

// countsNode applies the constraint's node inclusion policies. A cordoned node has a taint, or is about to get one.
func (p *candidate) countsNode(n *node, constraint corev1.TopologySpreadConstraint) bool {
	for _, required := range p.pod.Spec.TopologySpreadConstraints {
		if _, labeled := n.Labels[required.TopologyKey]; !labeled && required.WhenUnsatisfiable == corev1.DoNotSchedule {
			return false
		}
	}
	if honors(constraint.NodeAffinityPolicy, true) && !p.selects(n) {
		return false
	}
	return !honors(constraint.NodeTaintsPolicy, false) || (!n.excluded && !n.Spec.Unschedulable && p.tolerates(n))
}

func honors(policy *corev1.NodeInclusionPolicy, byDefault bool) bool {
	if policy == nil {
		return byDefault
	}
	return *policy == corev1.NodeInclusionPolicyHonor
}
