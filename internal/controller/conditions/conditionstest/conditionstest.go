// Package conditionstest checks statuses in tests with Flux's status checker.
package conditionstest

import (
	"errors"
	"testing"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	fluxconditions "github.com/fluxcd/pkg/runtime/conditions"
	"github.com/fluxcd/pkg/runtime/conditions/check"
)

// Check fails the test if the status of obj violates a rule of Flux's checker, warnings included. It does not fetch
// obj, so pass an object whose current generation the controller has seen. An object with Reconciling=True gets the
// in-progress rules, which allow it to be Ready; every other object gets the full set.
func Check(t testing.TB, obj fluxconditions.Getter) {
	t.Helper()
	checker := check.NewChecker(nil, &check.Conditions{
		NegativePolarity: []string{fluxmeta.StalledCondition, fluxmeta.ReconcilingCondition},
	})
	if fluxconditions.IsTrue(obj, fluxmeta.ReconcilingCondition) {
		checker = check.NewInProgressChecker(nil)
	}
	checker.DisableFetch = true
	if err := errors.Join(checker.Check(t.Context(), obj)); err != nil {
		t.Errorf("status of %s (generation %d) violates Flux's conventions: %v\nconditions: %+v",
			obj.GetName(), obj.GetGeneration(), err, obj.GetConditions())
	}
}
