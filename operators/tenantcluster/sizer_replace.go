package tenantcluster

import (
	"cmp"
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/podresize"
	"github.com/metapilot/metapilot/internal/rollout"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// atOnce, in seconds: a container that is killed again and again has nobody to say farewell to.
const atOnce = client.GracePeriodSeconds(1)

// replace deletes the pods that cannot get the decided size in place, once new pods are known to get it. Of the
// components that share pods, only the first with such a pod may delete one that still runs.
func (s *Sizer) replace(
	ctx context.Context, tc *v1alpha1.TenantCluster, c *sizedComponent, disrupted map[types.UID]bool,
) (problem error) {
	if c.owner == nil {
		return nil
	}
	r, now := c.replacement(), s.Clock.Now()
	for i := range c.pods {
		problem = errors.Join(problem, podresize.Expedite(ctx, s.Client, &c.pods[i], r, now))
	}
	if s.StoreOnly || c.ownTemplate || !c.stored.Size.Equal(c.decided) {
		return errors.Join(problem, s.reportRefusal(ctx, c))
	}
	wait := disrupted[c.owner.GetUID()]
	for _, pod := range c.toReplace(tc) {
		if disrupted[c.owner.GetUID()] = true; wait && isRunning(pod, c.container) {
			continue
		}
		if keep, err := s.mustKeep(ctx, c, pod); keep || err != nil {
			problem = errors.Join(problem, err)
			continue
		}
		deleted, err := podresize.Replace(ctx, s.Client, pod, r, now, atOnce)
		if deleted {
			ctrl.LoggerFrom(ctx).Info("Recreating pod", "pod", client.ObjectKeyFromObject(pod), "reason", c.progress[pod.Name].Reason)
		}
		problem = errors.Join(problem, err)
	}
	return problem
}

// mustKeep reports whether deleting the pod would delete data.
func (s *Sizer) mustKeep(ctx context.Context, c *sizedComponent, pod *corev1.Pod) (bool, error) {
	if !plan.IsEtcd(c.name) {
		return false, nil
	}
	return holdsDeletedClaim(ctx, cmp.Or[client.Reader](s.direct, s.Client), pod)
}

// reportRefusal records a refusal of the decided size on the pods that could get it only by being replaced. The
// cluster-scaler reads it there and reverts.
func (s *Sizer) reportRefusal(ctx context.Context, c *sizedComponent) (problem error) {
	refusal := c.stored.RefusalOf(c.decided)
	if refusal == "" {
		return nil
	}
	r := podresize.Replacement{Container: c.container, Size: c.decided.Requirements()}
	for i := range c.pods {
		pod := &c.pods[i]
		if c.progress[pod.Name].Step == podresize.Recreate || s.StoreOnly && !hasSize(pod, c.container, c.decided) {
			problem = errors.Join(problem, podresize.RefuseReplacement(ctx, s.Client, pod, r, refusal, s.Clock.Now()))
		}
	}
	return problem
}

// toReplace returns the pods that need a replacement and may be deleted now. A container that does not run serves
// nobody, and neither does a stuck one, unless it is an etcd member that the others need. Pods that run are in doubt,
// and are replaced one at a time. etcd members wait for a restore, and running ones also for a membership change.
func (c *sizedComponent) toReplace(tc *v1alpha1.TenantCluster) (all []*corev1.Pod) {
	doubtful, r := map[string]bool{}, c.replacement()
	for i := range c.pods {
		pod, p := &c.pods[i], c.progress[c.pods[i].Name]
		running := isRunning(pod, c.container)
		switch {
		case p.Step != podresize.Recreate || r.Covers(pod):
		case !plan.MayRestartMember(tc, c.etcdCluster, !running):
		case !running:
			all = append(all, pod)
		case p.Stuck && (!plan.IsEtcd(c.name) || c.quorumSurvivesWithout(pod)):
			all = append(all, pod)
		default:
			doubtful[pod.Name] = true
		}
	}
	if len(all) > 0 {
		return all
	}
	current := *tc
	if plan.IsEtcd(c.name) {
		current.Spec.Etcd.Members = int32(c.replicas)
	}
	return replaceable(&current, c.pods, doubtful)
}

func isRunning(pod *corev1.Pod, container string) bool {
	status := podresize.Status(pod, container)
	return status != nil && status.State.Running != nil
}

// quorumSurvivesWithout reports whether deleting an unready etcd member costs no quorum. An unready member may still
// vote, so the ready ones must be a majority; or none is ready, and the quorum is lost already. Then members go one at
// a time, in the order of their names.
func (c *sizedComponent) quorumSurvivesWithout(pod *corev1.Pod) bool {
	ready, first := 0, true
	for i := range c.pods {
		other := &c.pods[i]
		if isReady(other) && other.DeletionTimestamp.IsZero() {
			ready++
		}
		first = first && (!c.progress[other.Name].Stuck || other.Name >= pod.Name)
	}
	return ready > c.replicas/2 || ready == 0 && first && c.active() == c.replicas
}

// replaceable are the pods, one of a component at most, that are in doubt and that the others of their component can do without.
func replaceable(tc *v1alpha1.TenantCluster, pods []corev1.Pod, doubtful map[string]bool) (all []*corev1.Pod) {
	members, byName := map[string][]rollout.Member{}, map[string]*corev1.Pod{}
	for i := range pods {
		pod := &pods[i]
		if podresize.Finished(pod) {
			continue // it stays for people to read, and serves nobody
		}
		component := pod.Labels[v1alpha1.ComponentLabel]
		byName[pod.Name] = pod
		members[component] = append(members[component], rollout.Member{
			Name: pod.Name, Outdated: doubtful[pod.Name], Healthy: isReady(pod), Ending: !pod.DeletionTimestamp.IsZero(),
		})
	}
	for component, some := range members {
		for range int(plan.PodCount(tc, component)) - len(some) {
			some = append(some, rollout.Member{Ending: true}) // until its pod is there
		}
		if pod := byName[rollout.Next(some).Restart]; pod != nil {
			all = append(all, pod)
		}
	}
	return all
}

func isReady(pod *corev1.Pod) bool {
	i := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodReady })
	return i >= 0 && pod.Status.Conditions[i].Status == corev1.ConditionTrue
}
