package plan

import (
	"slices"
	"testing"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// Whatever else is wrong: in a freeze nothing is done but rescues, and growth in place of memory and of CPU that follows, these as they would be without it, and in
// a strict one nothing at all.
func TestAFreezeHoldsChoicesAlone(t *testing.T) {
	rescues, choices := 0, 0
	for seed := range uint64(5000) {
		o, p := randomCase(seed)
		free := Decide(o, p)
		o.Freeze.Choices.Says = "frozen"
		frozen := Decide(o, p)
		for _, r := range [...]model.Resource{model.CPU, model.Memory} {
			if checkRescue(t, seed, r, &free, &frozen, growsAllTheSame(r, o, p)) {
				rescues++
			}
		}
		if frozen.Decision == model.Down || frozen.Decision == model.Restart {
			t.Fatalf("seed %d: %s in a freeze: %s", seed, frozen.Decision, frozen.Reason)
		}
		if free.Decision != frozen.Decision {
			choices++
		}
		o.Freeze.Rescues.Says = "frozen"
		if strict := Decide(o, p); strict.Decision != model.NoChange && strict.Decision != model.Hold {
			t.Fatalf("seed %d: %s in a strict freeze: %s", seed, strict.Decision, strict.Reason)
		}
	}
	if rescues < 100 || choices < 100 {
		t.Errorf("only %d rescues and %d choices", rescues, choices)
	}
}

// growsAllTheSame: memory in place disturbs nobody, and CPU that follows was lowered for the night.
func growsAllTheSame(r model.Resource, o *model.Observed, p *model.Policy) bool {
	return r == model.Memory && !o.Replaced || r == model.CPU && estimator.CPUFollowsLoad(o, p)
}

// checkRescue verifies that in a freeze only rescues and in-place increases happen, as large as without one. It
// reports whether the resource grew.
func checkRescue(t *testing.T, seed uint64, r model.Resource, free, frozen *model.Plan, inPlace bool) bool {
	t.Helper()
	may := inPlace || slices.ContainsFunc(frozen.Proposals, func(one model.Proposal) bool {
		return one.Resource == r && !one.Floor && (one.Urgent || isPrecaution(one.Source))
	})
	grown := frozen.Decision == model.Up && frozen.To.Amount(r) > frozen.From.Amount(r)
	if grown && !may {
		t.Fatalf("seed %d: %s grows by choice: %s", seed, r, frozen.Reason)
	}
	if may && free.Decision == model.Up && frozen.To.Amount(r) != free.To.Amount(r) {
		t.Fatalf("seed %d: %s is rescued to %d, and without a freeze to %d", seed, r, frozen.To.Amount(r), free.To.Amount(r))
	}
	return grown
}
