package plan

// DedicatedEtcdState is what the dedicatedEtcd feature has observed.
type DedicatedEtcdState struct{}

// DedicatedEtcdSteps are the actions of the dedicatedEtcd feature.
type DedicatedEtcdSteps struct{}

func dedicatedEtcdFeature() feature { return feature{} }
