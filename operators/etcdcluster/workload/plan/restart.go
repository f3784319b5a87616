package plan

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/rollout"
	"github.com/metapilot/metapilot/operators/internal/etcdpod"
)

// slowMemberGrace is how long a running member may be unready before it counts as broken. Until then it may only be
// slow, and still vote.
const slowMemberGrace = 5 * time.Minute

func deployedHash(o Observed) string {
	if o.StatefulSet == nil {
		return ""
	}
	return o.StatefulSet.Spec.Template.Annotations[etcdpod.HashAnnotation]
}

// nextRestart picks the member to restart, once the StatefulSet would replace it with a pod of the given template.
func nextRestart(o Observed, hash string, count int32) rollout.Step {
	s := o.StatefulSet
	if deployedHash(o) != hash || s.Status.ObservedGeneration < s.Generation || o.Refusal != "" || o.Cluster.Status.Lock != nil {
		return rollout.Step{}
	}
	members := rolloutMembers(o, hash, max(count, *s.Spec.Replicas))
	next := rollout.Next(members)
	if slices.Contains(o.DeletedClaims, next.Restart) {
		return rollout.Step{Wait: "keeping " + next.Restart + ", because its volume is being deleted"}
	}
	broken := slices.ContainsFunc(members, func(m rollout.Member) bool { return m.Name == next.Restart && m.Broken })
	if next.Restart != "" && !broken && underMaintenance(o, count) {
		return rollout.Step{Wait: "waiting for the membership change or defragmentation to finish"}
	}
	return next
}

func rolloutMembers(o Observed, hash string, count int32) (all []rollout.Member) {
	for ordinal := range count {
		m := rollout.Member{Name: Names(o.Cluster).PodName(ordinal), Ending: true}
		if i := slices.IndexFunc(o.Pods, func(p etcdpod.Pod) bool { return p.Name == m.Name }); i >= 0 {
			pod, probed := o.Pods[i], o.Members[m.Name]
			m.Ending, m.Outdated = pod.Terminating, pod.Hash != hash
			m.Healthy, m.Leader = pod.Ready && probed.Healthy, probed.Leader
			m.Broken = !pod.Ready && (!pod.Running || o.Now.Sub(pod.Since) >= slowMemberGrace)
		}
		all = append(all, m)
	}
	return all
}

func underMaintenance(o Observed, count int32) bool {
	status := o.Cluster.Status
	scaling := status.Replicas != nil && count != o.Cluster.Spec.Managed.Members && !o.Cluster.Spec.Maintenance.Paused
	return scaling || status.Disruption != ""
}
