package plan

// RotationState is what the rotation feature has observed.
type RotationState struct{}

// RotationSteps are the actions of the rotation feature.
type RotationSteps struct{}

func rotationFeature() feature { return feature{} }
