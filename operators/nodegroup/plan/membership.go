package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metav1validation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// assignNodes finds the nodes of each group, and deactivates groups that are invalid or overlap.
func (d *decision) assignNodes() {
	for _, catchAll := range []bool{false, true} {
		for _, g := range d.groups {
			if g.Spec.CatchAll == catchAll && !g.inactive {
				d.selectNodes(g)
			}
		}
	}
	for _, g := range d.groups {
		if !g.inactive {
			d.checkMembership(g)
		}
		g.inactive = g.inactive || g.Spec.Paused || g.DeletionTimestamp != nil
		g.packing = cmp.Or(g.Spec.Packing, cmp.Or(d.catchAll, g).Spec.Packing)
	}
}

func (d *decision) selectNodes(g *group) {
	if g.Spec.CatchAll {
		d.catchAll = cmp.Or(d.catchAll, g)
	}
	for _, node := range d.Cluster.Nodes {
		eligible := !g.Spec.CatchAll || d.groupOf[node.Name] == nil && slices.ContainsFunc(d.podsOn[node.Name], isControlPlane)
		if eligible && g.selector.Matches(labels.Set(node.Labels)) {
			g.nodes = append(g.nodes, node)
			d.groupOf[node.Name] = g
		}
	}
	g.out.Status.Nodes = int32(len(g.nodes))
}

func (g *group) refuse(reason, message string) {
	g.inactive = true
	g.stall(reason, message)
	g.setCondition(v1alpha1.NodesSelectedCondition, false, reason, message)
}

// parseSelector sets the group's selector, or refuses the group if it may not select any node.
func (d *decision) parseSelector(g *group) {
	switch selector, err := metav1.LabelSelectorAsSelector(&g.Spec.Selector); {
	case g.Namespace != d.Namespace:
		g.refuse(ReasonWrongNamespace, "NodeGroups take effect only in namespace "+d.Namespace+"; create it there")
	case err != nil:
		g.refuse(ReasonInvalidSpec, "spec.selector: "+err.Error())
	case selector.Empty() && !g.Spec.CatchAll:
		g.refuse(ReasonSelectsEverything, "spec.selector is empty, which selects every node; select the nodes by a label")
	default:
		g.selector = selector
	}
}

func (d *decision) checkMembership(g *group) {
	for _, other := range d.groups {
		if shared := overlap(g, other); shared != "" {
			g.refuse(ReasonOverlappingGroups, fmt.Sprintf(
				"%s is also in NodeGroup %s, so neither group changes anything; give each group nodes of its own",
				shared, other.Name))
			return
		}
	}
	missing := "no node has the labels " + g.selector.String()
	switch problem := cmp.Or(g.invalidMetadata(), g.invalidHeadroom()); {
	case problem != "":
		g.refuse(ReasonInvalidSpec, problem)
	case len(g.nodes) > 0 || g.Spec.CatchAll:
		g.setCondition(v1alpha1.NodesSelectedCondition, true, ReasonSelected, "the selector matches "+render.Count(len(g.nodes), "node"))
	case g.Spec.Provider == nil:
		g.refuse(ReasonSelectsNothing, missing+"; correct spec.selector, or set spec.provider to create nodes")
	default:
		g.setCondition(v1alpha1.NodesSelectedCondition, false, ReasonSelectsNothing,
			missing+"; the provider's nodes must join with them")
	}
}

// overlap names a MachineDeployment or node that two groups share, now or with their templates' labels; or returns "".
func overlap(a, b *group) string {
	if a == b || a.Namespace != b.Namespace || a.Spec.CatchAll || b.Spec.CatchAll {
		return ""
	}
	if name := DeploymentName(a.NodeGroup); name.Name != "" && name == DeploymentName(b.NodeGroup) {
		return "MachineDeployment " + name.String()
	}
	for _, pair := range [][2]*group{{a, b}, {b, a}} {
		for _, node := range pair[0].nodes {
			if pair[1].selector.Matches(labels.Set(node.Labels)) {
				return "node " + node.Name
			}
			if pair[1].selector.Matches(labels.Merge(node.Labels, pair[0].Spec.Template.Labels)) {
				return "with the labels of its template, node " + node.Name
			}
		}
	}
	return ""
}

// kubeletLabels are reset by the kubelet, or identify a node.
var kubeletLabels = []string{corev1.LabelHostname, corev1.LabelArchStable, corev1.LabelOSStable}

func (g *group) invalidMetadata() string {
	template, path := &g.Spec.Template, field.NewPath("spec", "template")
	requirements, _ := g.selector.Requirements()
	var errs field.ErrorList
	for _, key := range slices.Sorted(maps.Keys(template.Labels)) {
		errs = append(errs, metav1validation.ValidateLabels(map[string]string{key: template.Labels[key]}, path.Child("labels"))...)
		if slices.Contains(kubeletLabels, key) {
			errs = append(errs, field.Forbidden(path.Child("labels").Key(key), "the kubelet sets this label"))
		}
		if slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return r.Key() == key }) {
			errs = append(errs, field.Forbidden(path.Child("labels").Key(key), "spec.selector uses this label"))
		}
	}
	for i, taint := range template.Taints {
		at := path.Child("taints").Index(i)
		errs = append(errs, metav1validation.ValidateLabels(map[string]string{taint.Key: taint.Value}, at)...)
		if strings.HasPrefix(taint.Key, "node.kubernetes.io/") {
			errs = append(errs, field.Forbidden(at, "Kubernetes sets the taints of node.kubernetes.io"))
		}
	}
	if len(errs) > 0 {
		return errs[0].Error()
	}
	return ""
}

func (g *group) invalidHeadroom() string {
	if g.Spec.Headroom == nil {
		return ""
	}
	if g.Spec.Headroom.GPUs > 0 && g.Spec.Template.GPU == nil {
		return "spec.headroom.gpus needs spec.template.gpu"
	}
	allocatable, requests := g.templateResources(), g.headroomRequests()
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if request, most := requests[name], allocatable[name]; request.Sign() < 0 || request.Cmp(most) > 0 {
			return fmt.Sprintf("spec.headroom: %s of %s is not between 0 and the template's %s; for more, raise spec.headroom.pods",
				&request, name, &most)
		}
	}
	return ""
}
