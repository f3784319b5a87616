package plan

import (
	"slices"

	"github.com/metapilot/metapilot/internal/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

func deployedHash(o Observed) string {
	if o.StatefulSet == nil {
		return ""
	}
	return o.StatefulSet.Spec.Template.Annotations[etcdset.HashAnnotation]
}

// nextRestart picks the member to restart, once the StatefulSet would replace it with a pod of the given template.
func nextRestart(o Observed, hash string, count int32) disruption.Step {
	s := o.StatefulSet
	if deployedHash(o) != hash || s.Status.ObservedGeneration < s.Generation || o.Refusal != "" {
		return disruption.Step{}
	}
	var members []disruption.Member
	for ordinal := range max(count, *s.Spec.Replicas) {
		m := disruption.Member{Name: Names(o.Cluster).PodName(ordinal), Ending: true}
		if i := slices.IndexFunc(o.Pods, func(p etcdset.Pod) bool { return p.Name == m.Name }); i >= 0 {
			m = o.Pods[i].Member(hash, o.Members[m.Name].Healthy, o.Members[m.Name].Leader, o.Now)
		}
		members = append(members, m)
	}
	next := disruption.Of(nil, o.Cluster).Next(disruption.Rollout, members)
	if slices.Contains(o.DeletedClaims, next.Restart) {
		return disruption.Step{Wait: "keeping " + next.Restart + ", because its volume is being deleted"}
	}
	return next
}
