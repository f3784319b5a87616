package scaling

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestOnlyABoostAndItsEndAreMarkedAsBoosts(t *testing.T) {
	const moreCPU, sameCPU = "from: {requests: {cpu: 1}}, to: {requests: {cpu: 2}}", "from: {requests: {cpu: 2}}, to: {requests: {cpu: 2}}"
	for spec, want := range map[string]bool{
		"decision: Up, source: startup, boostedFrom: 1, " + moreCPU: true,
		"decision: Follow, source: boost":                           true,
		"decision: Up, source: profile, " + moreCPU:                 false,
		"decision: Up, source: oom, boostedFrom: 1, " + sameCPU:     false,
		"decision: Follow, source: profile":                         false,
	} {
		var s v1alpha1.ScalingRecordSpec
		must(t, yaml.UnmarshalStrict([]byte("{"+spec+"}"), &s))
		if got := isBoost(&s); got != want {
			t.Errorf("%s: got %t", spec, got)
		}
	}
}
