package snapshot

import (
	"maps"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// paused takes the place of a reason: it is free text, and decisions need to know only that there is one.
const paused = "paused"

func scalerOf(cs *v1alpha1.ClusterScaler) *Scaler {
	s := &Scaler{Namespace: cs.Namespace, Name: cs.Name, Labels: maps.Clone(cs.Labels), Tenant: target.TenantOf(cs), Spec: *cs.Spec.DeepCopy()}
	silence(s.Spec.Pause)
	s.Spec.Overrides = nil // their reasons are free text, and simulations do not apply them
	return s
}

func policyOf(p *v1alpha1.ScalingPolicy) Policy {
	one := Policy{Namespace: p.Namespace, Name: p.Name, Spec: *p.Spec.DeepCopy()}
	silence(one.Spec.Pause)
	one.Spec.Discovery = nil // the snapshot has the ClusterScalers that it created
	for i := range one.Spec.Freezes {
		one.Spec.Freezes[i].Reason = paused
	}
	return one
}

func silence(p *v1alpha1.Pause) {
	if p != nil {
		p.Reason = paused
	}
}
