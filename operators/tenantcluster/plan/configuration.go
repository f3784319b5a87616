package plan

// ConfigurationState is what the configuration feature has observed.
type ConfigurationState struct {
	// Nodes are the nodes of the scheduled pods, by pod name.
	Nodes map[string]string
}

// ConfigurationSteps are the actions of the configuration feature.
type ConfigurationSteps struct{}

func configurationFeature() feature { return feature{} }
