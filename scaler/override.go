package scaler

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// overrideOf returns a component's override, or the zero value if it has none or that has expired.
func overrideOf(cs *v1alpha1.ClusterScaler, component string, now time.Time) model.Override {
	for i := range cs.Spec.Overrides {
		if o := &cs.Spec.Overrides[i]; o.Name == component && o.Active(now) {
			floor := plan.SizeOf(v1alpha1.Size{Requests: v1alpha1.Quantities{CPU: o.CPU, Memory: o.Memory}})
			return model.Override{Amounts: floor.Requests, Reason: o.Reason}
		}
	}
	return model.Override{}
}
