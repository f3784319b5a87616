package estimator

import "github.com/metapilot/metapilot/scaler/model"

// Estimator proposes a size for one resource, or abstains.
type Estimator struct {
	Name    string
	Propose func(*model.Observed, *model.Policy) model.Proposal
}

// All lists the estimators in the order in which they are shown to users. Only the profile and memory-request
// estimators propose less than the current size; the others raise it or set a floor.
// Replicas and Rollback are not listed, because they need more input; package plan calls them directly.
//
// To add an estimator:
//
//  1. Write a function in a new file. It returns the proposed amount (see model.Size.Amount) with its evidence, or
//     calls abstain with the reason. It must abstain when its input is missing: missing data is not zero.
//  2. Add it to this list. The name appears in ScalingRecords and must not change after a release.
//  3. Add a switch to model.Policy and v1alpha1.EstimatorsPolicy, its default to plan.Defaults, and the field to the
//     list in scaler/policy/field.go.
//  4. Add a scenario to scaler/plan/testdata/scenarios that shows one proposal and one abstention.
//  5. Document it in docs/reference/estimators.md.
var All = []Estimator{
	{"oom", OOM},
	{"memory-pressure", MemoryPressure},
	{"eviction", Eviction},
	{"cpu-utilization", CPU},
	{"memory-utilization", Memory},
	{"cpu-throttling", Throttling},
	{"cpu-profile", CPUProfile},
	{"memory-profile", MemoryProfile},
	{"cpu-size", CPUBySize},
	{"memory-size", MemoryBySize},
	{"list-room", ListHeadroom},
	{"memory-request", MemoryRequest},
	{"memory-initial", initialLimitFloor},
	{"memory-peer", limitFromPeer},
}

// abstain returns a proposal without a value. The reason is shown to users.
func abstain(r model.Resource, why string) model.Proposal {
	return model.Proposal{Resource: r, Says: why}
}

// disabled is the reason for abstaining when the given section of the policy is switched off.
func disabled(section string) string { return section + ".enabled is false" }
