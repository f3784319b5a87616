package observe

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// addReplicas adds the number of API servers if the policy scales it. It reads the spec, because the status lags.
func (obs *Observation) addReplicas(tc *v1alpha1.TenantCluster) {
	if tc == nil || obs.Component.Name != target.APIServer {
		return
	}
	if obs.Policy.Replicas.Max == 0 {
		obs.UnmanagedReplicas = unmanagedReplicas(tc)
		return
	}
	o := &obs.Observed
	o.Replicas = int(tc.APIServers())
	o.Size.Replicas = int64(o.Replicas)
	o.Idle.Crowded = convert.TimeFromAPI(obs.Previous.Crowded) // since when requests have been queued or rejected
	o.Idle.Needed = convert.TimeFromAPI(obs.Previous.Needed)   // when all replicas were last needed
	if tc.Spec.Replicas != nil {
		o.Asked = int(*tc.Spec.Replicas) // a minimum for autoscaling, like the policy's
	}
	o.Extra = o.Size.Replicas > max(obs.Policy.Replicas.Min, int64(o.Asked)) // Both minimums allow a removal.
}

// unmanagedReplicas returns the replica count in spec.sizing, or 0 if spec.replicas is at least as high.
func unmanagedReplicas(tc *v1alpha1.TenantCluster) int32 {
	sizing := tc.Spec.Sizing.APIServer
	if sizing == nil || sizing.Replicas == nil || tc.Spec.Replicas != nil && *tc.Spec.Replicas >= *sizing.Replicas {
		return 0
	}
	return *sizing.Replicas
}
