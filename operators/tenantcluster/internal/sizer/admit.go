package sizer

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// quotaLag is how long admission must reject the stored size before the sizer falls back to an earlier one: a quota
// still counts a pod briefly after it is gone. It is also the interval of dry runs while a pod is missing.
const quotaLag = 5 * time.Second

// updateStoredSize sets c.stored, the size for new pods, to c.desired (from spec.sizing) if a dry run passes admission, or
// else to an earlier size. If the dry run returns an error, the stored size stays.
func (s *Sizer) updateStoredSize(ctx context.Context, tc *v1alpha1.TenantCluster, c *sizedComponent) error {
	now := s.Clock.Now()
	if !c.stored.RefusedSize.Equal(c.desired) {
		c.stored = c.stored.WithoutRefusal()
	}
	_, sizeInSpec := tc.Spec.Sizing.Auxiliary.Lookup(c.name)
	if c.owner == nil || c.sizedByTemplate && !sizeInSpec { // No dry run: there is no workload, or the size is the default.
		c.stored = c.stored.With(c.desired, now).WithoutRefusal()
		return nil
	}
	if c.sizedByTemplate && !s.StoreOnly && !c.needsNewPods() { // Storing the size would replace pods that work.
		c.stored = c.stored.WithoutRefusal()
		return nil
	}
	defer func() { c.requeue(c.dryRunInterval(now)) }()
	if !c.needsDryRun(now) {
		return nil
	}
	refusal, err := s.dryRunSize(ctx, c, c.desired)
	if err != nil {
		return err
	}
	if refusal == "" {
		c.stored = c.stored.With(c.desired, now).WithoutRefusal()
		return nil
	}
	if c.stored.Refusal == nil {
		ctrl.LoggerFrom(ctx).Info("Admission rejected the new size", "component", c.name, "refusal", refusal)
	}
	c.stored.Refusal, c.stored.RefusedSize = &plan.SizeProblem{Message: refusal, Checked: now}, c.desired
	return s.fallBack(ctx, c, now)
}

// needsNewPods reports whether the component has no pod, or one that cannot get the desired size in place.
func (c *sizedComponent) needsNewPods() bool {
	for _, p := range c.progress {
		if p.Step == podresize.Recreate {
			return true
		}
	}
	return c.activePods() == 0
}

// needsDryRun reports whether a dry run is due: after a rejection, for a new size, or while a pod is missing.
func (c *sizedComponent) needsDryRun(now time.Time) bool {
	if refusal := c.stored.Refusal; refusal != nil {
		return !now.Before(refusal.Checked.Add(c.dryRunInterval(now)))
	}
	return !c.stored.Size.Equal(c.desired) || c.activePods() < c.replicas || len(c.podRefusals()) > 0
}

// dryRunInterval returns the time until the next dry run; 0 if none is needed.
func (c *sizedComponent) dryRunInterval(now time.Time) time.Duration {
	// RefusedItself is the time since which admission has rejected the stored size, and not only the desired one.
	switch rejectedAt := c.stored.RefusedItself; {
	case !rejectedAt.IsZero() && now.Sub(rejectedAt) > podresize.RetryRefusedAfter: // even the stored size stays rejected
		return podresize.RetryRefusedAfter
	case c.activePods() < c.replicas, !rejectedAt.IsZero():
		return quotaLag
	case c.stored.Refusal != nil:
		return podresize.RetryRefusedAfter
	}
	return 0
}

// podRefusals lists the rejections that resizing the component's pods to the desired size has met.
func (c *sizedComponent) podRefusals() (all []string) {
	for _, p := range c.progress {
		if p.Refusal != "" {
			all = append(all, p.Refusal)
		}
	}
	slices.Sort(all)
	return all
}

// fallBack stores an earlier size that admission accepts, if admission keeps rejecting the stored size too.
func (s *Sizer) fallBack(ctx context.Context, c *sizedComponent, now time.Time) error {
	if !c.stored.Size.Equal(c.desired) {
		refusal, err := s.dryRunSize(ctx, c, c.stored.Size)
		if err != nil || refusal == "" {
			c.stored.RefusedItself = time.Time{}
			return err
		}
	}
	if c.stored.RefusedItself.IsZero() {
		c.stored.RefusedItself = now
	}
	if now.Sub(c.stored.RefusedItself) < quotaLag {
		return nil
	}
	for _, size := range c.earlierSizes() {
		refusal, err := s.dryRunSize(ctx, c, size)
		if err != nil {
			return err
		}
		if refusal == "" {
			ctrl.LoggerFrom(ctx).Info("Storing an earlier size because admission rejects the current one",
				"component", c.name, "size", podresize.Describe(size.Requirements()))
			c.stored = c.stored.With(size, now)
			return nil
		}
	}
	return nil
}

// earlierSizes are the candidates for a fallback, best first: what pods have, the previously stored size, the preset.
func (c *sizedComponent) earlierSizes() (all []plan.Size) {
	for _, pod := range c.pods {
		if container := podresize.Container(pod, c.container); container != nil {
			size := sizeOf(container.Resources)
			if c.stored.Size.Limits.CPU.IsZero() { // It is a default that admission adds.
				size.Limits.CPU = resource.Quantity{}
			}
			all = append(all, size)
		}
	}
	if c.stored.Previous != nil {
		all = append(all, *c.stored.Previous)
	}
	return slices.DeleteFunc(append(all, c.preset), func(size plan.Size) bool {
		return size.Equal(c.stored.Size) || size.Equal(c.desired)
	})
}

// dryRunSize returns why admission would refuse the component's pods at a size; "" if it would not.
func (s *Sizer) dryRunSize(ctx context.Context, c *sizedComponent, size plan.Size) (string, error) {
	if refusal := c.exceedsNode(); refusal != "" && size.Equal(c.desired) {
		return refusal, nil
	}
	pods, replicas := c.pods, c.replicas
	if !plan.IsEtcd(c.name) {
		replicas = max(1, min(replicas, c.activePods())) // Ignore missing pods, so that they do not shrink the others.
		if s.StoreOnly && len(pods) > 0 && size.Equal(c.desired) && !size.Equal(c.stored.Size) {
			pods = pods[1:] // a rolling update keeps one old pod until all new ones run
		}
	}
	r := podresize.Replacement{Owner: c.candidateOwner(), Container: c.container, Size: size.Requirements()}
	return podresize.CheckSize(ctx, s.Client, pods, replicas, r)
}

// exceedsNode returns the refusal if the desired size is larger than a pod's node. Only a resize reveals that, so it
// is remembered until a pod has the size.
func (c *sizedComponent) exceedsNode() string {
	known := c.podRefusals()
	applied := slices.ContainsFunc(c.pods, func(pod *corev1.Pod) bool { return hasSize(pod, c.container, c.desired) })
	if c.stored.Refusal != nil && !applied {
		known = append(known, c.stored.Refusal.Message)
	}
	if i := slices.IndexFunc(known, podresize.ExceedsNode); i >= 0 {
		return known[i]
	}
	return ""
}

func hasSize(pod *corev1.Pod, component string, size plan.Size) bool {
	container := podresize.Container(pod, component)
	return container == nil || podresize.Matches(container.Resources, podresize.Complete(size.Requirements(), pod, component))
}

// candidateOwner returns a copy of the workload whose dry-run pods the sizing admission policy does not modify.
func (c *sizedComponent) candidateOwner() client.Object {
	owner := podresize.Candidate(c.owner)
	if container := podresize.TemplateContainer(owner, c.container); container != nil && !c.sizedByTemplate {
		delete(container.Resources.Limits, corev1.ResourceCPU) // A size without a CPU limit must not inherit one.
	}
	return owner
}

// checkOverride sets stored.Override if pods are created with another size than the stored one, for example by a
// mutating webhook. It clears it once a dry run gets the stored size again.
func (s *Sizer) checkOverride(ctx context.Context, c *sizedComponent) error {
	if s.StoreOnly || c.sizedByTemplate || c.owner == nil {
		c.stored.Override = nil
		return nil
	}
	now, last := s.Clock.Now(), c.stored.Override
	if last == nil {
		if pod := c.createdWithOtherSize(); pod != nil {
			c.setOverride(podresize.Container(pod, c.container).Resources, now)
		}
		return nil
	}
	if wait := last.Checked.Add(podresize.RetryRefusedAfter).Sub(now); wait > 0 {
		c.requeue(wait)
		return nil
	}
	size, err := podresize.AdmittedSize(ctx, s.Client, c.replacement())
	switch {
	case err != nil:
		return err
	case size == nil || podresize.Matches(*size, c.stored.Size.Requirements()): // If unknown, the next new pod is checked.
		c.stored.Override = nil
	default:
		c.setOverride(*size, now)
	}
	return nil
}

func (c *sizedComponent) createdWithOtherSize() *corev1.Pod {
	r := c.replacement()
	for _, pod := range c.pods {
		if untouched := pod.Generation <= 1; untouched && r.Covers(pod) && !hasSize(pod, c.container, c.stored.Size) {
			return pod
		}
	}
	return nil
}

func (c *sizedComponent) setOverride(got corev1.ResourceRequirements, now time.Time) {
	c.stored.Override = &plan.SizeProblem{Checked: now, Message: fmt.Sprintf("new pods are created with %s instead of %s",
		podresize.Describe(got), podresize.Describe(c.stored.Size.Requirements()))}
}
