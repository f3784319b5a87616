package sizer

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// crashLoopGracePeriod is the grace period of a pod in a crash loop, which has no requests to finish.
const crashLoopGracePeriod = client.GracePeriodSeconds(1)

// replace deletes the pods that cannot be resized in place, once new pods are known to get the desired size. disrupted has
// the workloads that already lose a pod in this reconcile, so that a sidecar does not delete a second running one.
func (s *Sizer) replace(
	ctx context.Context, tc *v1alpha1.TenantCluster, c *sizedComponent, disrupted map[types.UID]bool,
) (errs error) {
	if c.owner == nil {
		return nil
	}
	r, now := c.replacement(), s.Clock.Now()
	mayReplace := !s.StoreOnly && !c.sizedByTemplate && c.stored.Size.Equal(c.desired)
	for _, pod := range c.pods {
		request := mayReplace && c.needsReplacement(pod) && c.isReadyMember(pod)
		errs = errors.Join(errs, podresize.Expedite(ctx, s.Client, pod, r, now),
			podresize.SetRequest(ctx, s.Client, pod, etcdset.ResizeAnnotation, request, r, now))
	}
	if !mayReplace {
		return errors.Join(errs, s.reportRefusal(ctx, c))
	}
	alreadyDisrupted := disrupted[c.owner.GetUID()]
	for _, pod := range c.toReplace(tc) {
		disrupted[c.owner.GetUID()] = true
		if alreadyDisrupted && isRunning(pod, c.container) {
			continue
		}
		errs = errors.Join(errs, s.deletePod(ctx, c, pod))
	}
	return errs
}

func (s *Sizer) deletePod(ctx context.Context, c *sizedComponent, pod *corev1.Pod) error {
	if plan.IsEtcd(c.name) {
		reader := cmp.Or[client.Reader](s.apiReader, s.Client)
		holdsClaim, claimErr := member.HoldsDeletedClaim(ctx, reader, pod)
		pinned, nodeErr := member.IsPinned(ctx, reader, cmp.Or(c.etcdCluster, &v1alpha1.EtcdCluster{}), pod)
		if err := errors.Join(claimErr, nodeErr); holdsClaim || pinned || err != nil {
			c.requeueAfter = podresize.Sooner(c.requeueAfter, 10*time.Second) // Claims and nodes are not watched.
			return err
		}
	}
	var options []client.DeleteOption
	if !nodefit.IsPodReady(pod) {
		options = append(options, crashLoopGracePeriod)
	}
	deleted, err := podresize.Replace(ctx, s.Client, pod, c.replacement(), s.Clock.Now(), options...)
	if deleted {
		ctrl.LoggerFrom(ctx).Info("Recreating pod", "pod", client.ObjectKeyFromObject(pod), "reason", c.progress[pod.Name].Reason)
	}
	return err
}

func (c *sizedComponent) needsReplacement(pod *corev1.Pod) bool {
	return c.progress[pod.Name].Step == podresize.Recreate && !c.replacement().Covers(pod)
}

// isReadyMember reports whether only the EtcdCluster's controller may restart a pod. If the sizer did too, each could
// pick another member of a healthy cluster at the same moment.
func (c *sizedComponent) isReadyMember(pod *corev1.Pod) bool {
	return plan.IsEtcd(c.name) && nodefit.IsPodReady(pod)
}

// reportRefusal records a refusal of the desired size on the pods that could get it only by being replaced. The
// cluster-scaler reads it there and reverts.
func (s *Sizer) reportRefusal(ctx context.Context, c *sizedComponent) (errs error) {
	refusal := c.stored.RefusalOf(c.desired)
	if refusal == "" {
		return nil
	}
	r := podresize.Replacement{Container: c.container, Size: c.desired.Requirements()}
	for _, pod := range c.pods {
		if c.progress[pod.Name].Step == podresize.Recreate || s.StoreOnly && !hasSize(pod, c.container, c.desired) {
			errs = errors.Join(errs, podresize.RefuseReplacement(ctx, s.Client, pod, r, refusal, s.Clock.Now()))
		}
	}
	return errs
}

// toReplace returns the pods that need a replacement and may be deleted now: all that serve no clients, or else one.
func (c *sizedComponent) toReplace(tc *v1alpha1.TenantCluster) []*corev1.Pod {
	var operations disruption.Running
	if c.etcdCluster != nil && c.etcdCluster.Spec.Tenant != nil {
		operations = disruption.Of(tc, c.etcdCluster)
	}
	var members []disruption.Member
	for _, pod := range c.pods {
		members = append(members, c.member(pod))
	}
	for len(members) < c.replicas {
		members = append(members, disruption.Member{Ending: true}) // A missing pod counts as being replaced.
	}
	names := operations.MembersToRescue(members, plan.IsEtcd(c.name)) // pods that serve no clients and can go at once
	if len(names) == 0 {
		names = []string{operations.Next(disruption.Resize, members).Restart}
	}
	return slices.DeleteFunc(slices.Clone(c.pods), func(pod *corev1.Pod) bool { return !slices.Contains(names, pod.Name) })
}

// member describes a pod for package disruption. A ready pod is healthy, unless its EtcdCluster reports otherwise.
func (c *sizedComponent) member(pod *corev1.Pod) disruption.Member {
	m := disruption.Member{
		Name: pod.Name, Outdated: c.needsReplacement(pod) && !c.isReadyMember(pod), Stuck: c.progress[pod.Name].Stuck,
		Ready: nodefit.IsPodReady(pod), Healthy: nodefit.IsPodReady(pod),
		Broken: !isRunning(pod, c.container), Ending: !pod.DeletionTimestamp.IsZero(),
	}
	if ec := c.etcdCluster; ec != nil {
		m.Ready = m.Ready && !disruption.IsLearner(ec, pod.Name)
		m.Healthy = m.Ready && !slices.ContainsFunc(ec.Status.Members, func(listed v1alpha1.EtcdMember) bool {
			return listed.Name == pod.Name && !listed.Healthy
		})
	}
	return m
}

func isRunning(pod *corev1.Pod, container string) bool {
	status := podresize.Status(pod, container)
	return status != nil && status.State.Running != nil
}
