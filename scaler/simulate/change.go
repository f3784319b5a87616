package simulate

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Change is what is tried: objects in the place of those of their names, or beside all others.
type Change struct {
	Policies []v1alpha1.ScalingPolicy
	Scalers  []v1alpha1.ClusterScaler
}

// apply the change to the policies of a snapshot.
func (c *Change) apply(before []v1alpha1.ScalingPolicy) []v1alpha1.ScalingPolicy {
	return append(withoutNamed(before, c.Policies), c.Policies...)
}

// scaler in its place; the same one if nothing is said of it.
func (c *Change) scaler(cs *v1alpha1.ClusterScaler) *v1alpha1.ClusterScaler {
	for i := range c.Scalers {
		if n := &c.Scalers[i]; n.Namespace == cs.Namespace && n.Name == cs.Name {
			return n
		}
	}
	return cs
}

// reaches counts for whom each object of a change was.
type reaches struct{ policies, scalers []int }

func (c *Change) reach(r *reaches, old, cs *v1alpha1.ClusterScaler) {
	for i := range c.Policies {
		if policy.Reaches(&c.Policies[i], cs) {
			r.policies[i]++
		}
	}
	for i := range c.Scalers {
		if cs == &c.Scalers[i] && cs != old {
			r.scalers[i]++
		}
	}
}

// nobody says which objects were for nobody.
func (c *Change) nobody(r *reaches) (all []string) {
	for i, n := range r.policies {
		if p := &c.Policies[i]; n == 0 {
			all = append(all, fmt.Sprintf("%s selects no ClusterScaler; check its namespace and selector", policy.Name(p)))
		}
	}
	for i, n := range r.scalers {
		if cs := &c.Scalers[i]; n == 0 {
			all = append(all, fmt.Sprintf("ClusterScaler %s/%s is not in the snapshot; check its name and namespace", cs.Namespace, cs.Name))
		}
	}
	return all
}

// layersOf a ClusterScaler. It alone knows how what people say is merged.
func layersOf(cs *v1alpha1.ClusterScaler, policies []v1alpha1.ScalingPolicy) *policy.Layers {
	return policy.For(plan.Defaults(), cs, policies)
}

func scalerIn(s *snapshot.Scaler) *v1alpha1.ClusterScaler {
	return &v1alpha1.ClusterScaler{ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace, Name: s.Name, Labels: s.Labels}, Spec: s.Spec}
}

func policiesIn(all []snapshot.Policy) (some []v1alpha1.ScalingPolicy) {
	for i := range all {
		some = append(some, v1alpha1.ScalingPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: all[i].Namespace, Name: all[i].Name}, Spec: all[i].Spec})
	}
	return some
}
