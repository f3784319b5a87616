package forecast

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/report"
	scalerreport "github.com/metapilot/metapilot/scaler/report"
)

func TestEffectOfAMemoryRequestAlone(t *testing.T) {
	requesting := func(memory string) scalerreport.Outcome {
		return scalerreport.Outcome{To: v1alpha1.Size{
			Requests: v1alpha1.Quantities{Memory: quantity(memory)}, Limits: v1alpha1.Quantities{Memory: quantity("1Gi")},
		}}
	}
	e, _ := componentEffect(&scalerreport.ComponentDifference{Old: requesting("320Mi"), New: requesting("840Mi")}, 1, "")
	if e.Kind != report.Grown || e.Old != "memory limit 1024Mi, memory request 320Mi" || e.New != "memory limit 1024Mi, memory request 840Mi" {
		t.Errorf("got %+v", e)
	}
}
