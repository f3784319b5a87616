package sizer

import (
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// replace deletes the pods that cannot be resized in place, once new pods are known to get the desired size. For an etcd
// member it only requests that from the EtcdCluster's controller, which knows what the quorum allows. disrupted has the
// workloads that already lose a pod in this reconcile, so that a sidecar does not delete a second running one.
func (s *Sizer) replace(ctx context.Context, c *sizedComponent, disrupted map[types.UID]bool) (errs error) {
	if c.owner == nil {
		return nil
	}
	r, now := c.replacement(), s.Clock.Now()
	mayReplace := !s.StoreOnly && !c.sizedByTemplate && c.stored.Size.Equal(c.desired)
	for _, pod := range c.pods {
		errs = errors.Join(errs, podresize.Expedite(ctx, s.Client, pod, r, now))
		if plan.IsEtcd(c.name) {
			request := mayReplace && c.needsReplacement(pod)
			errs = errors.Join(errs, podresize.SetRequest(ctx, s.Client, pod, etcdset.ResizeAnnotation, request, r, now))
		}
	}
	switch {
	case !mayReplace:
		return errors.Join(errs, s.reportRefusal(ctx, c))
	case plan.IsEtcd(c.name):
		return errs
	}
	return errors.Join(errs, s.deletePods(ctx, c, disrupted))
}

func (s *Sizer) deletePods(ctx context.Context, c *sizedComponent, disrupted map[types.UID]bool) (errs error) {
	alreadyDisrupted := disrupted[c.owner.GetUID()]
	for _, pod := range c.toReplace() {
		disrupted[c.owner.GetUID()] = true
		if alreadyDisrupted && isRunning(pod, c.container) {
			continue
		}
		var options []client.DeleteOption
		if !nodefit.IsPodReady(pod) {
			options = append(options, podresize.ShortGrace)
		}
		deleted, err := podresize.Replace(ctx, s.Client, pod, c.replacement(), s.Clock.Now(), options...)
		if deleted {
			ctrl.LoggerFrom(ctx).Info("Recreating pod", "pod", client.ObjectKeyFromObject(pod), "reason", c.progress[pod.Name].Reason)
		}
		errs = errors.Join(errs, err)
	}
	return errs
}

func (c *sizedComponent) needsReplacement(pod *corev1.Pod) bool {
	return c.progress[pod.Name].Step == podresize.Recreate && !c.replacement().Covers(pod)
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
func (c *sizedComponent) toReplace() []*corev1.Pod {
	var members []disruption.Member
	for _, pod := range c.pods {
		members = append(members, disruption.Member{
			Name: pod.Name, Outdated: c.needsReplacement(pod), Stuck: c.progress[pod.Name].Stuck,
			Healthy: nodefit.IsPodReady(pod), Broken: !isRunning(pod, c.container), Ending: !pod.DeletionTimestamp.IsZero(),
		})
	}
	for len(members) < c.replicas {
		members = append(members, disruption.Member{Ending: true}) // A missing pod counts as being replaced.
	}
	names := disruption.Running{}.MembersToRescue(members, false) // pods that serve no clients and can go at once
	if len(names) == 0 {
		names = []string{disruption.Next(members).Restart}
	}
	return slices.DeleteFunc(slices.Clone(c.pods), func(pod *corev1.Pod) bool { return !slices.Contains(names, pod.Name) })
}

func isRunning(pod *corev1.Pod, container string) bool {
	status := podresize.Status(pod, container)
	return status != nil && status.State.Running != nil
}
