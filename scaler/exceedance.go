package scaler

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// publishTargetExceedance copies the policy's targetExceedance to the WorkloadProfile, for the workload-recommender.
func (r *Reconciler) publishTargetExceedance(ctx context.Context, t *target.Target, obs *observe.Observation) error {
	if !targetExceedanceDiffers(t, obs) {
		return nil
	}
	profile := obs.Profile.DeepCopy()
	profile.Spec.PolicyTargetExceedance = obs.Policy.TargetExceedance
	err := r.Client.Patch(ctx, profile, client.MergeFrom(obs.Profile), client.FieldOwner(actuator.Owner))
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("setting the target exceedance of WorkloadProfile %s: %w", profile.Name, err)
	}
	return nil
}

func targetExceedanceDiffers(t *target.Target, obs *observe.Observation) bool {
	// The containers of a workload share its profile, and the first one sets the target.
	first := slices.IndexFunc(t.Components, func(c target.Component) bool { return c.WorkloadName == obs.Component.WorkloadName })
	return obs.Profile != nil && t.Components[first].Name == obs.Component.Name &&
		obs.Profile.Spec.PolicyTargetExceedance != obs.Policy.TargetExceedance
}
