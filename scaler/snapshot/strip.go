package snapshot

import (
	"maps"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// redactedReason replaces the free-text reason of a pause or a freeze. Decisions depend only on whether one is set.
const redactedReason = "paused"

func scalerOf(cs *v1alpha1.ClusterScaler) *Scaler {
	s := &Scaler{Namespace: cs.Namespace, Name: cs.Name, Labels: maps.Clone(cs.Labels), Tenant: target.TenantOf(cs), Spec: *cs.Spec.DeepCopy()}
	redactPause(s.Spec.Pause)
	s.Spec.Overrides = nil // their reasons are free text, and simulations do not apply them
	return s
}

func policyOf(p *v1alpha1.ScalingPolicy) Policy {
	policy := Policy{Namespace: p.Namespace, Name: p.Name, Spec: *p.Spec.DeepCopy()}
	redactPause(policy.Spec.Pause)
	policy.Spec.Discovery = nil // the snapshot already has the ClusterScalers that discovery created
	for i := range policy.Spec.Freezes {
		policy.Spec.Freezes[i].Reason = redactedReason
	}
	return policy
}

func redactPause(p *v1alpha1.Pause) {
	if p != nil {
		p.Reason = redactedReason
	}
}
