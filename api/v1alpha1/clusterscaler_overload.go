package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// APIGatewayComponent is the name of the gateway's container, and the component of the ScalingRecords about its rules.
const APIGatewayComponent = "api-gateway"

// ListStormsPolicy configures the response to a client that overloads a tenant with list requests. It is read for the
// kube-apiserver component of tenants that have spec.apiGateway.
type ListStormsPolicy struct {
	// Mode is Auto (apply a gateway rule against the client), DryRun (only propose it in a ScalingRecord) or "Off".
	// Leaving Auto removes the rules that were applied. Defaults to DryRun.
	//
	// +optional
	Mode ModeType `json:"mode,omitempty"`
	// RuleDuration is how long a rule applies, from 1m to 24h. Defaults to 30m.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1m') && duration(self) <= duration('24h')",message="must be a duration between 1m and 24h, such as 30m"
	RuleDuration *metav1.Duration `json:"ruleDuration,omitempty"`
}

// ControlPlaneLoad is the load of a tenant's API servers and etcd members over a few seconds, summed over their pods.
// What could not be measured is unset.
type ControlPlaneLoad struct {
	// APIServer is the CPU usage and resident memory of the API servers.
	//
	// +optional
	APIServer Quantities `json:"apiServer,omitempty"`
	// Etcd is the CPU usage and resident memory of the etcd members.
	//
	// +optional
	Etcd Quantities `json:"etcd,omitempty"`
	// EtcdBytesPerSecond is the traffic from etcd to its clients.
	//
	// +optional
	EtcdBytesPerSecond *resource.Quantity `json:"etcdBytesPerSecond,omitempty"`
}

// RuleEffect is the load before and after a gateway rule was applied.
type RuleEffect struct {
	// Before is the load during the storm.
	//
	// +optional
	Before *ControlPlaneLoad `json:"before,omitempty"`
	// After is the load under the rule.
	//
	// +optional
	After *ControlPlaneLoad `json:"after,omitempty"`
}
