package plan

// HibernationState is what the hibernation feature has observed.
type HibernationState struct{}

// HibernationSteps are the actions of the hibernation feature.
type HibernationSteps struct{}

func hibernationFeature() feature { return feature{} }
