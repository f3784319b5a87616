package admission

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	resourcehelper "k8s.io/component-helpers/resource"

	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// dimension is a key of a ResourceQuota's spec.hard that container sizes or replicas count against.
type dimension struct {
	name     corev1.ResourceName
	kind     model.ConstraintKind
	resource model.Resource
}

var dimensions = [...]dimension{
	{corev1.ResourceLimitsMemory, model.MaxLimit, model.Memory},
	{corev1.ResourceRequestsMemory, model.MaxRequest, model.Memory},
	{corev1.ResourceMemory, model.MaxRequest, model.Memory},
	{corev1.ResourceLimitsCPU, model.MaxLimit, model.CPU},
	{corev1.ResourceRequestsCPU, model.MaxRequest, model.CPU},
	{corev1.ResourceCPU, model.MaxRequest, model.CPU},
	{corev1.ResourcePods, model.MaxPods, ""},
	{"count/pods", model.MaxPods, ""},
}

// quotaConstraints returns one quota's constraints on components[i]. Usage is summed from the pods and not taken from
// status.used, because the two arrive through different watches and would disagree after every pod change.
func (n *Namespace) quotaConstraints(quota *corev1.ResourceQuota, components []Component, i int) (all []model.Constraint) {
	c := &components[i]
	spec := c.spec()
	for _, d := range dimensions {
		hard, set := d.hard(quota)
		if !set || setAtPodLevel(spec, d.kind, d.resource) {
			continue
		}
		rule := model.Constraint{
			Source: fmt.Sprintf("ResourceQuota %s/%s", quota.Namespace, quota.Name), Field: string(d.name),
			Kind: d.kind, Resource: d.resource, Amount: hard, Quota: true, Used: n.usedOutside(c, quota, d),
		}
		rule.Others, rule.Init = otherContainers(spec, c.Container)
		rule.Others.Requests = sum(rule.Others.Requests, convert.AmountsFromResourceList(spec.Overhead))
		rule.Others.Limits = sum(rule.Others.Limits, convert.AmountsFromResourceList(spec.Overhead))
		counted := map[string]bool{c.Workload: true} // workloads whose pods are accounted for
		for j := range components {
			switch other := &components[j]; {
			case j == i || !inScope(quota, other.spec()):
			case other.Workload != "" && counted[other.Workload]:
				rule.Used += d.growth(other)
			default:
				n.addPendingUsage(&rule, d, other)
				counted[other.Workload] = true
			}
		}
		all = append(all, rule)
	}
	return all
}

// hard returns the lower of spec.hard and status.hard. Admission enforces the status, which lags behind the spec.
func (d dimension) hard(quota *corev1.ResourceQuota) (int64, bool) {
	hard, set := quota.Spec.Hard[d.name]
	if enforced, known := quota.Status.Hard[d.name]; known && (!set || enforced.Cmp(hard) < 0) {
		hard, set = enforced, true
	}
	return d.value(hard), set
}

func (d dimension) value(q resource.Quantity) int64 {
	if d.resource == model.CPU {
		return q.MilliValue()
	}
	return q.Value()
}

// usedOutside sums the usage of the pods that are not the component's.
func (n *Namespace) usedOutside(c *Component, quota *corev1.ResourceQuota, d dimension) (used int64) {
	for i := range n.Pods {
		pod := &n.Pods[i]
		if !slices.ContainsFunc(c.Pods, func(own *corev1.Pod) bool { return own.Name == pod.Name }) && inScope(quota, &pod.Spec) {
			used += d.usage(pod)
		}
	}
	return used
}

// usage is what a quota charges for a pod.
func (d dimension) usage(pod *corev1.Pod) int64 {
	options := resourcehelper.PodResourcesOptions{UseStatusResources: true}
	switch {
	case nodefit.IsFinished(pod) && d.name != "count/pods":
		return 0
	case d.kind == model.MaxPods:
		return 1
	case d.kind == model.MaxLimit:
		return d.value(resourcehelper.PodLimits(pod, options)[corev1.ResourceName(d.resource)])
	}
	return d.value(resourcehelper.PodRequests(pod, options)[corev1.ResourceName(d.resource)])
}

// growth returns the quota that a component's decided size needs beyond its current one, over all replicas.
func (d dimension) growth(c *Component) int64 {
	have := podresize.Container(&corev1.Pod{Spec: *c.spec()}, c.Container).Resources
	var perPod int64
	if r := d.resource; d.kind == model.MaxLimit {
		perPod = c.Size.Limits.Of(r) - convert.AmountsFromResourceList(have.Limits).Of(r)
	} else if d.kind == model.MaxRequest {
		perPod = c.Size.Requests.Of(r) - convert.AmountsFromResourceList(have.Requests).Of(r)
	}
	return max(perPod, 0) * cmp.Or(c.Size.Replicas, int64(c.Replicas))
}

// addPendingUsage adds to rule the quota that another component will need beyond its current pods: its decided size in
// all replicas and, for a tenant's component, its surge pod.
func (n *Namespace) addPendingUsage(rule *model.Constraint, d dimension, other *Component) {
	others, _ := otherContainers(other.spec(), other.Container)
	perPod, defaults := int64(1), n.defaults()
	if r := d.resource; d.kind == model.MaxLimit {
		perPod = cmp.Or(other.Size.Limits.Of(r), defaults.Limits.Of(r)) + others.Limits.Of(r)
	} else if d.kind == model.MaxRequest {
		perPod = cmp.Or(other.Size.Requests.Of(r), defaults.Requests.Of(r)) + others.Requests.Of(r)
	}
	pending := perPod * cmp.Or(other.Size.Replicas, int64(other.Replicas))
	for _, pod := range other.Pods {
		pending -= d.usage(pod)
	}
	rule.Used += max(pending, 0)
	if other.Surge && other.Template == nil {
		rule.Reserve = max(rule.Reserve, perPod)
	}
}
