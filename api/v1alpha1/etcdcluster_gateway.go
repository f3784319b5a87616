package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdGateway configures the etcd gateway. A tenant's API servers switch to it once it is ready.
type EtcdGateway struct {
	EtcdQoS `json:",inline"`

	// Replicas is the number of gateway pods. Each enforces the limits by itself. Defaults to 2.
	//
	// +kubebuilder:default=2
	// +kubebuilder:validation:Minimum=2
	// +kubebuilder:validation:Maximum=9
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// MemoryLimit is the memory limit of each gateway pod, at least 64Mi. Defaults to 128Mi. A tenant's ClusterScaler
	// may raise it.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('64Mi')) >= 0",message="must be at least 64Mi"
	MemoryLimit *resource.Quantity `json:"memoryLimit,omitempty"`
	// TLSSecretRef refers to a Secret with the gateway's serving certificate (tls.crt, tls.key) and the CA of its
	// clients (ca.crt). It is required for an imported cluster with https endpoints, and not used for a cluster that
	// Metapilot runs.
	//
	// +optional
	TLSSecretRef *SecretRef `json:"tlsSecretRef,omitempty"`
}

// EtcdQoS is a set of rate limits for etcd requests.
type EtcdQoS struct {
	// ObserveOnly counts the requests that would be queued or rejected, and passes all of them.
	//
	// +optional
	ObserveOnly bool `json:"observeOnly,omitempty"`
	// Presets add built-in classes and rules. A class or rule of the same name replaces the preset's.
	//
	// +kubebuilder:validation:MaxItems=8
	// +listType=set
	// +optional
	Presets []EtcdQoSPreset `json:"presets,omitempty"`
	// Classes are limits, which all rules that name a class share.
	//
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=name
	// +optional
	Classes []EtcdQoSClass `json:"classes,omitempty"`
	// Rules assign requests to classes. A request that matches no rule is not limited.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	// +optional
	Rules []EtcdQoSRule `json:"rules,omitempty"`
	// Quota is etcd's --quota-backend-bytes, for members before etcd 3.6, which do not report it. Defaults to 2Gi.
	//
	// +optional
	Quota *resource.Quantity `json:"quota,omitempty"`
}

// EtcdQoSPreset names a built-in set of classes and rules.
//
// +kubebuilder:validation:Enum=Events
type EtcdQoSPreset string

// EtcdQoSPresetEvents limits reads and writes of Kubernetes events to 20 per second each. Reads that scan over 1,000
// keys, and puts while over 90 % of the quota is used, are limited to 1 per second. Short bursts pass.
const EtcdQoSPresetEvents EtcdQoSPreset = "Events"

// EtcdQoSClass is a limit that each gateway replica enforces.
//
// +kubebuilder:validation:XValidation:rule="has(self.qps) || has(self.maxInFlight)",message="set qps, maxInFlight or both"
// +kubebuilder:validation:XValidation:rule="has(self.qps) || !has(self.burst)",message="burst requires qps"
type EtcdQoSClass struct {
	// Name identifies the class in rules and metrics.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// QPS is the rate of the token bucket, in requests per second.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	QPS int32 `json:"qps,omitempty"`
	// Burst is the size of the token bucket. Defaults to qps.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	Burst int32 `json:"burst,omitempty"`
	// MaxInFlight is the number of requests that etcd may work on at the same time.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	MaxInFlight int32 `json:"maxInFlight,omitempty"`
	// MaxWait is how long a request over the limit is queued before it is rejected. Defaults to 1s.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('10s')",message="must be a duration from 0s to 10s"
	// +optional
	MaxWait *metav1.Duration `json:"maxWait,omitempty"`
	// ObserveOnly counts what this class would queue or reject. Its requests go on to the rules of other classes.
	//
	// +optional
	ObserveOnly bool `json:"observeOnly,omitempty"`
}

// EtcdQoSRule assigns the requests that match all of its fields to a class.
type EtcdQoSRule struct {
	// Name identifies the rule in errors and metrics.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// Class is the name of a class, which may be a preset's.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Class string `json:"class"`
	// Priority decides among matching rules: the highest wins, and then the first name in alphabetical order.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=100
	// +optional
	Priority int32 `json:"priority,omitempty"`
	// Prefixes match an operation whose key or range overlaps one of them. If unset, all keys match.
	//
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=256
	// +listType=atomic
	// +optional
	Prefixes []string `json:"prefixes,omitempty"`
	// Operations also match in either branch of a transaction, however nested. Defaults to Range, Put, DeleteRange
	// and Txn.
	//
	// +kubebuilder:validation:MaxItems=7
	// +listType=set
	// +optional
	Operations []EtcdOperation `json:"operations,omitempty"`
	// KeysScannedAbove matches if the request's ranges held more keys than this when they were last requested.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	KeysScannedAbove int64 `json:"keysScannedAbove,omitempty"`
	// ResponseSizeAbove matches if the last response to such a request was larger than this.
	//
	// +optional
	ResponseSizeAbove *resource.Quantity `json:"responseSizeAbove,omitempty"`
	// QuotaUsedAbovePercent matches while the data in use on a member exceeds this share of its quota.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=99
	// +optional
	QuotaUsedAbovePercent int32 `json:"quotaUsedAbovePercent,omitempty"`
}

// EtcdOperation is a kind of etcd request that can be limited.
//
// +kubebuilder:validation:Enum=Range;Put;DeleteRange;Txn;Watch;LeaseGrant;Authenticate
type EtcdOperation string

// Operations of QoS rules.
const (
	// EtcdOperationRange reads keys.
	EtcdOperationRange EtcdOperation = "Range"
	// EtcdOperationPut writes a key.
	EtcdOperationPut EtcdOperation = "Put"
	// EtcdOperationDeleteRange deletes keys.
	EtcdOperationDeleteRange EtcdOperation = "DeleteRange"
	// EtcdOperationTxn is a transaction, with all keys that it compares, reads or writes.
	EtcdOperationTxn EtcdOperation = "Txn"
	// EtcdOperationWatch creates a watch. Events are never limited.
	EtcdOperationWatch EtcdOperation = "Watch"
	// EtcdOperationLeaseGrant creates a lease. It has no key.
	EtcdOperationLeaseGrant EtcdOperation = "LeaseGrant"
	// EtcdOperationAuthenticate logs in with a password. It has no key.
	EtcdOperationAuthenticate EtcdOperation = "Authenticate"
)

// EtcdGatewayPhase summarizes the state of a gateway.
type EtcdGatewayPhase string

// Phases of a gateway.
const (
	// EtcdGatewayPending means that no replica is ready.
	EtcdGatewayPending EtcdGatewayPhase = "Pending"
	// EtcdGatewayDegraded means that the gateway serves, but with one replica or not with the desired configuration.
	EtcdGatewayDegraded EtcdGatewayPhase = "Degraded"
	// EtcdGatewayReady means that at least two replicas are ready, and that all ready ones have the desired rules.
	EtcdGatewayReady EtcdGatewayPhase = "Ready"
	// EtcdGatewayStopped means that the gateway has no pods, because its tenant hibernates.
	EtcdGatewayStopped EtcdGatewayPhase = "Stopped"
	// EtcdGatewayRemoving means that spec.gateway is unset, and that the gateway serves until its clients have left.
	EtcdGatewayRemoving EtcdGatewayPhase = "Removing"
)

// EtcdGatewayReadyCondition of a TenantCluster is true if all API servers reach etcd through the gateways that its
// EtcdClusters specify, and these are ready. It is absent, or Unknown, without a gateway.
const EtcdGatewayReadyCondition = "EtcdGatewayReady"

// EtcdGatewayStatus is the state of the etcd gateway.
type EtcdGatewayStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Phase is Pending, Degraded, Ready, Stopped or Removing.
	//
	// +optional
	Phase EtcdGatewayPhase `json:"phase,omitempty"`
	// Message explains a phase other than Ready.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// Endpoint is the URL for clients.
	//
	// +optional
	Endpoint string `json:"endpoint,omitempty"`
	// ConfigVersion identifies the configuration that the replicas should have. It only increases.
	//
	// +optional
	ConfigVersion int64 `json:"configVersion,omitempty"`
	// MembersInUse is the highest number of members to which a replica may send requests.
	//
	// +optional
	MembersInUse int32 `json:"membersInUse,omitempty"`
	// CADigest identifies the signing CA and the trust bundle, once all replicas have loaded them.
	//
	// +optional
	CADigest string `json:"caDigest,omitempty"`
	// Backends are the other clusters to which the gateway connects, because of a migration.
	//
	// +listType=atomic
	// +optional
	Backends []EtcdGatewayBackend `json:"backends,omitempty"`
	// Routes are the keys that a migration has moved.
	//
	// +listType=atomic
	// +optional
	Routes []EtcdGatewayRoute `json:"routes,omitempty"`
	// Replicas lists the gateway's pods.
	//
	// +listType=atomic
	// +optional
	Replicas []EtcdGatewayReplica `json:"replicas,omitempty"`
}

// EtcdGatewayBackend is a cluster to which a gateway connects besides its own.
type EtcdGatewayBackend struct {
	// Cluster is the name of the EtcdCluster.
	Cluster string `json:"cluster"`
	// Endpoints are its client URLs.
	//
	// +listType=atomic
	Endpoints []string `json:"endpoints"`
}

// EtcdGatewayRoute names the cluster that stores the keys with a prefix.
type EtcdGatewayRoute struct {
	// Prefix is empty for all keys that no other route covers.
	//
	// +optional
	Prefix string `json:"prefix,omitempty"`
	// Cluster is the name of the EtcdCluster. After a rollback it is the gateway's own.
	Cluster string `json:"cluster"`
	// MinRevision is the lowest revision from which a watch may start. Clients with an earlier one list again.
	//
	// +optional
	MinRevision int64 `json:"minRevision,omitempty"`
}

// RoutedTo returns the other EtcdCluster to which the gateway sends the keys with exactly this prefix, or "".
func (c *EtcdCluster) RoutedTo(prefix string) string {
	if c == nil || c.Status.Gateway == nil {
		return ""
	}
	for _, route := range c.Status.Gateway.Routes {
		if route.Prefix == prefix && route.Cluster != c.Name {
			return route.Cluster
		}
	}
	return ""
}

// EtcdGatewayReplica is the state of a gateway pod.
type EtcdGatewayReplica struct {
	// Name is the name of the pod.
	Name string `json:"name"`
	// Ready is true if the pod receives new connections.
	Ready bool `json:"ready"`
	// Applied is true if the replica has confirmed the current configuration.
	Applied bool `json:"applied"`
	// ConfigVersion identifies the configuration that the replica has confirmed.
	//
	// +optional
	ConfigVersion int64 `json:"configVersion,omitempty"`
	// Message is what is wrong with the replica.
	//
	// +optional
	Message string `json:"message,omitempty"`
}
