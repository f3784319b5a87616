package v1alpha1

// APIGateway configures the API gateway.
type APIGateway struct{}

// APIGatewayStatus is the state of the API gateways.
type APIGatewayStatus struct{}
