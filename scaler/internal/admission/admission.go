// Package admission translates a namespace's ResourceQuotas and LimitRanges, and a pod's own resources, into constraints
// on the size of one container. It follows the ResourceQuota and LimitRanger admission plugins.
package admission

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// Namespace holds the objects of one namespace that admission depends on. They are not modified.
type Namespace struct {
	Quotas      []corev1.ResourceQuota
	LimitRanges []corev1.LimitRange
	Pods        []corev1.Pod // needed only if there are quotas
}

// Component is a container that the scaler sizes.
type Component struct {
	Workload  string // components with the same workload share their pods; may be empty
	Container string
	Size      model.Size // the decided size, whether or not the pods have it yet
	Replicas  int
	Pods      []*corev1.Pod
	Template  *corev1.PodSpec // of a plain workload; nil for a component of a tenant
	Surge     bool            // its rolling update needs one additional pod
}

// For returns the constraints on components[i]. The other components count with their decided sizes, so that quota is
// not given away twice before the pods have been resized.
func (n *Namespace) For(components []Component, i int) model.Admission {
	c := &components[i]
	spec := c.spec()
	a := model.Admission{Surge: c.Surge, Defaults: n.defaults()}
	a.Constraints = append(podLevel(c, spec), n.limitRanges(c, spec)...)
	for q := range n.Quotas {
		if quota := &n.Quotas[q]; inScope(quota, spec) {
			a.Constraints = append(a.Constraints, n.quotaConstraints(quota, components, i)...)
		}
	}
	slices.SortStableFunc(a.Constraints, func(a, b model.Constraint) int { return cmp.Compare(a.Source, b.Source) })
	return a
}

// spec returns the spec of the component's next pod. An existing pod is preferred to the template, because it includes
// injected sidecars and defaults.
func (c *Component) spec() *corev1.PodSpec {
	spec := corev1.PodSpec{Containers: []corev1.Container{{Name: c.Container}}}
	if c.Template != nil {
		spec = *c.Template
	}
	named := func(container corev1.Container) bool { return container.Name == c.Container }
	var newest *corev1.Pod
	for _, pod := range c.Pods {
		has := slices.ContainsFunc(pod.Spec.Containers, named) || slices.ContainsFunc(pod.Spec.InitContainers, named)
		if has && (newest == nil || newest.CreationTimestamp.Before(&pod.CreationTimestamp)) {
			newest = pod
		}
	}
	if newest != nil {
		spec = newest.Spec
	}
	if c.Template != nil {
		spec.Resources = c.Template.Resources // a pod's own values include defaults derived from its containers
	}
	return &spec
}

// resources are those that the scaler sizes.
var resources = [...]model.Resource{model.CPU, model.Memory}

// amountIn returns a resource's amount in the units of the model, and whether the list has it.
func amountIn(list corev1.ResourceList, r model.Resource) (int64, bool) {
	q, found := list[corev1.ResourceName(r)]
	if r == model.CPU {
		return q.MilliValue(), found
	}
	return q.Value(), found
}

func sum(a, b model.Amounts) model.Amounts {
	return model.Amounts{CPU: a.CPU + b.CPU, Memory: a.Memory + b.Memory}
}

// otherContainers returns the sum of a pod's other long-running containers, and its largest init container.
func otherContainers(spec *corev1.PodSpec, container string) (others, init model.Size) {
	for i, c := range slices.Concat(spec.Containers, spec.InitContainers) {
		size := convert.SizeFromRequirements(&c.Resources)
		switch {
		case c.Name == container:
		case i < len(spec.Containers) || IsSidecar(&c):
			others.Requests, others.Limits = sum(others.Requests, size.Requests), sum(others.Limits, size.Limits)
		default:
			init.Requests, init.Limits = init.Requests.Max(size.Requests), init.Limits.Max(size.Limits)
		}
	}
	return others, init
}

// IsSidecar reports whether an init container is a native sidecar, which runs as long as its pod.
func IsSidecar(c *corev1.Container) bool {
	return c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways
}

// podLevel returns the constraints of spec.resources: no container's limit may exceed the pod's, and the containers'
// requests must fit into the pod's request, or else its limit.
func podLevel(c *Component, spec *corev1.PodSpec) (all []model.Constraint) {
	if spec.Resources == nil {
		return nil
	}
	others, _ := otherContainers(spec, c.Container)
	for _, r := range resources {
		rule := model.Constraint{Source: "the pod template", Resource: r}
		if limit, set := amountIn(spec.Resources.Limits, r); set {
			rule.Field, rule.Kind, rule.Amount = "spec.resources.limits."+string(r), model.MaxLimit, limit
			all = append(all, rule)
		}
		if request, set := amountIn(spec.Resources.Requests, r); set {
			rule.Field, rule.Amount = "spec.resources.requests."+string(r), request
		}
		if rule.Field != "" {
			rule.Kind, rule.Others = model.MaxRequest, others
			all = append(all, rule)
		}
	}
	return all
}

// setAtPodLevel reports whether spec.resources has the amount that a constraint is about. Quotas and LimitRanges of
// type Pod then count that amount, whatever the containers have.
func setAtPodLevel(spec *corev1.PodSpec, kind model.ConstraintKind, r model.Resource) bool {
	if spec.Resources == nil {
		return false
	}
	_, request := amountIn(spec.Resources.Requests, r)
	_, limit := amountIn(spec.Resources.Limits, r)
	if kind == model.MaxLimit || kind == model.MaxRatio {
		return limit
	}
	return request
}
