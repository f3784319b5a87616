package plan

// NetworkPolicyState is what the networkPolicy feature has observed.
type NetworkPolicyState struct{}

// NetworkPolicySteps are the actions of the networkPolicy feature.
type NetworkPolicySteps struct{}

func networkPolicyFeature() feature { return feature{} }
