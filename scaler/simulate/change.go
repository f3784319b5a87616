package simulate

import (
	"fmt"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Change is the change to simulate. Its objects replace those with the same name, or are added.
type Change struct {
	Policies []v1alpha1.ScalingPolicy
	Scalers  []v1alpha1.ClusterScaler
}

// apply returns a snapshot's policies after the change.
func (c *Change) apply(before []v1alpha1.ScalingPolicy) []v1alpha1.ScalingPolicy {
	return append(withoutSameName(before, c.Policies), c.Policies...)
}

// unmatchedWarnings returns a warning for each object of the change that affected no ClusterScaler in the snapshot.
func (c *Change) unmatchedWarnings(applied map[objectKey]bool) (all []string) {
	for i := range c.Policies {
		if p := &c.Policies[i]; !applied[objectKey{"ScalingPolicy", p.Namespace, p.Name}] {
			all = append(all, fmt.Sprintf("%s selects no ClusterScaler; check its namespace and selector", policy.Name(p)))
		}
	}
	for i := range c.Scalers {
		if cs := &c.Scalers[i]; !applied[objectKey{"ClusterScaler", cs.Namespace, cs.Name}] {
			all = append(all, fmt.Sprintf("ClusterScaler %s/%s is not in the snapshot; check its name and namespace", cs.Namespace, cs.Name))
		}
	}
	return all
}

type objectKey struct{ kind, namespace, name string }

// appliedObjects returns a ClusterScaler and the ScalingPolicies that select it.
func appliedObjects(cs *v1alpha1.ClusterScaler, layers *policy.Layers) map[objectKey]bool {
	applied := map[objectKey]bool{{"ClusterScaler", cs.Namespace, cs.Name}: true}
	for _, p := range layers.Policies() {
		applied[objectKey{"ScalingPolicy", p.Namespace, p.Name}] = true
	}
	return applied
}

// layersOf merges the defaults, the policies and the ClusterScaler's own spec.
func layersOf(cs *v1alpha1.ClusterScaler, policies []v1alpha1.ScalingPolicy) *policy.Layers {
	return policy.For(plan.Defaults(), cs, policies)
}

func scalerIn(s *snapshot.Scaler) *v1alpha1.ClusterScaler {
	return &v1alpha1.ClusterScaler{Namespace: s.Namespace, Name: s.Name, Labels: s.Labels, Spec: s.Spec}
}

func policiesIn(all []snapshot.Policy) (policies []v1alpha1.ScalingPolicy) {
	for i := range all {
		policies = append(policies, v1alpha1.ScalingPolicy{Namespace: all[i].Namespace, Name: all[i].Name, Spec: all[i].Spec})
	}
	return policies
}
