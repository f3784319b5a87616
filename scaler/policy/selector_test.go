package policy

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestValidateGroupByLabel(t *testing.T) {
	for label, want := range map[string]string{"": "", "kamaji.clastix.io/name": "", "bad label!": "BadSelector"} {
		p := &v1alpha1.ScalingPolicy{}
		p.Spec.Discovery = &v1alpha1.Discovery{GroupByLabel: label}
		reason, message := Validate(p)
		if reason != want || want != "" && !strings.Contains(message, "spec.discovery.groupByLabel") {
			t.Errorf("%q: reason %q with message %q, want reason %q", label, reason, message, want)
		}
	}
}
