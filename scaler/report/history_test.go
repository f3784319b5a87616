package report

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestOnlyChangesOfSizeAreResizes(t *testing.T) {
	for decision, want := range map[v1alpha1.Decision]int{
		v1alpha1.DecisionUp: 1, v1alpha1.DecisionDown: 1, v1alpha1.DecisionRestart: 0, v1alpha1.DecisionProtect: 0,
	} {
		r := &v1alpha1.ScalingRecord{}
		r.Spec.Decision, r.Status.Phase = decision, v1alpha1.PhaseApplied
		if got := (&History{Records: []*v1alpha1.ScalingRecord{r}}).appliedResizes(); len(got) != want {
			t.Errorf("%s: got %d resizes, want %d", decision, len(got), want)
		}
	}
}
