package plan

// APIGatewayState is what the apiGateway feature has observed.
type APIGatewayState struct{}

// APIGatewaySteps are the actions of the apiGateway feature.
type APIGatewaySteps struct{}

func apiGatewayFeature() feature { return feature{} }
