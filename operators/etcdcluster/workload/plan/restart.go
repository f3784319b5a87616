package plan

import (
	"slices"

	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

func deployedHash(o Observed) string {
	if o.StatefulSet == nil {
		return ""
	}
	return o.StatefulSet.Spec.Template.Annotations[etcdset.HashAnnotation]
}

// nextRestart picks the member to restart, once the StatefulSet would replace it with a pod of the given template.
func nextRestart(o Observed, w etcdset.Workload, hash string) disruption.Step {
	s := o.StatefulSet
	if deployedHash(o) != hash || s.Status.ObservedGeneration < s.Generation || o.Refusal != "" {
		return disruption.Step{}
	}
	next := disruption.Of(nil, o.Cluster).Next(disruption.Rollout, w.Members(max(w.Replicas(), w.DeployedReplicas()), hash))
	if slices.Contains(o.DeletedClaims, next.Restart) {
		return disruption.Step{Wait: "keeping " + next.Restart + ", because its volume is being deleted"}
	}
	return next
}
