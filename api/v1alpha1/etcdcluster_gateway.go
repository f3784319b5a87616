package v1alpha1

// EtcdGateway configures the etcd gateway.
type EtcdGateway struct{}

// EtcdGatewayStatus is the state of the etcd gateway.
type EtcdGatewayStatus struct{}
