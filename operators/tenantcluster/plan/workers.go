package plan

// WorkersState is what the workers feature has observed.
type WorkersState struct{}

// WorkersSteps are the actions of the workers feature.
type WorkersSteps struct{}

func workersFeature() feature { return feature{} }
