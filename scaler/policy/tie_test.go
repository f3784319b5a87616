package policy

import (
	"fmt"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

func TestEveryLoserOfALargeTieIsReportedInLinearSpace(t *testing.T) {
	policies := make([]v1alpha1.ScalingPolicy, 1000)
	for i := range policies {
		text := fmt.Sprintf("{metadata: {name: p%04d, namespace: a}, spec: {defaults: {cooldown: {down: %dm}}}}", i, i+1)
		if err := yaml.UnmarshalStrict([]byte(text), &policies[i]); err != nil {
			t.Fatal(err)
		}
	}
	cs := &v1alpha1.ClusterScaler{}
	cs.Namespace = "a"
	conflicts, losers := For(model.Policy{}, cs, policies).common.ties(), map[string]bool{}
	for _, c := range conflicts {
		if c.By[0].Name == "p0000" {
			losers[c.By[1].Name] = true
		}
	}
	if len(losers) != len(policies)-1 || len(conflicts) > maxCompared*len(policies) {
		t.Errorf("%d conflicts name %d policies that lose to the first", len(conflicts), len(losers))
	}
}
