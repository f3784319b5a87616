package estimator

import "github.com/metapilot/metapilot/scaler/model"

// abstain returns a proposal without a value. The reason is shown to users.
func abstain(r model.Resource, why string) model.Proposal {
	return model.Proposal{Resource: r, Says: why}
}

// disabled is the reason for abstaining when the given section of the policy is switched off.
func disabled(section string) string { return section + ".enabled is false" }
