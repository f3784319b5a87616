package plan

// EtcdGatewayState is what the etcdGateway feature has observed.
type EtcdGatewayState struct{}

// EtcdGatewaySteps are the actions of the etcdGateway feature.
type EtcdGatewaySteps struct{}

func etcdGatewayFeature() feature { return feature{} }
