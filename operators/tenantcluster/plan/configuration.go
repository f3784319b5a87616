package plan

// ConfigurationState is what the configuration feature has observed.
type ConfigurationState struct{}

// ConfigurationSteps are the actions of the configuration feature.
type ConfigurationSteps struct{}

func configurationFeature() feature { return feature{} }
