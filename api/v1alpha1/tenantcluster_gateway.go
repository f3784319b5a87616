package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// APIGateway configures the gateway before each API server. Adding or removing it, or changing memoryLimit, replaces
// the API server pods. All other changes take effect within seconds and restart nothing.
//
// +kubebuilder:validation:XValidation:rule="!has(self.rules) || self.?featureGates.?TKEListSkipLimit.orValue(false) || self.rules.all(r, r.action != 'SkipLimit')",message="a SkipLimit rule returns more objects than a client requested; to allow that, set featureGates.TKEListSkipLimit to true"
// +kubebuilder:validation:XValidation:rule="!has(self.automaticRules) || self.automaticRules.all(r, r.action != 'SkipLimit' && has(r.expiresAt))",message="automaticRules must expire and cannot be SkipLimit; add your own rules to rules"
type APIGateway struct {
	// Rules rewrite lists, or limit lists, watches and writes. They add to those of the tenant's ConfigMap
	// kube-system/tke-request-match-config.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=name
	Rules []APIGatewayRule `json:"rules,omitempty"`

	// AutomaticRules are applied by the cluster-scaler during a list storm, and removed when they expire. Do not set
	// them, and omit them from manifests in Git.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=name
	AutomaticRules []APIGatewayRule `json:"automaticRules,omitempty"`

	// FeatureGates enable the rewriting actions, for rules from all sources.
	//
	// +optional
	FeatureGates *APIGatewayFeatureGates `json:"featureGates,omitempty"`

	// ListBudget bounds the bytes that one user's lists of one resource may scan or return at a time on one API server.
	// Further lists wait; one always runs. The budgets that all users share, and those for writing events, follow from
	// it. System clients are exempt. Defaults to 32Mi; 0 disables all of them.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('0')) >= 0",message="must not be negative"
	ListBudget *resource.Quantity `json:"listBudget,omitempty"`

	// MemoryLimit is the memory limit of each gateway container, at least 64Mi. Defaults to 256Mi. A ClusterScaler
	// may raise it.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('64Mi')) >= 0",message="must be at least 64Mi"
	MemoryLimit *resource.Quantity `json:"memoryLimit,omitempty"`
}

// APIGatewayFeatureGates enable the rewriting actions. They have the names that Tencent Kubernetes Engine uses.
type APIGatewayFeatureGates struct {
	// ResetListRVZero enables ReadCache rules. Defaults to true.
	//
	// +optional
	ResetListRVZero *bool `json:"TKEResetListRVZero,omitempty"`
	// ListSkipLimit enables SkipLimit rules. Defaults to false.
	//
	// +optional
	ListSkipLimit *bool `json:"TKEListSkipLimit,omitempty"`
}

// APIGatewayAction is what a rule does to a request.
//
// +kubebuilder:validation:MaxLength=16
// +kubebuilder:validation:XValidation:rule="self in ['ReadCache', 'SkipLimit', 'Limit']",message="must be ReadCache, SkipLimit or Limit"
type APIGatewayAction string

// Values of APIGatewayAction.
const (
	// ActionReadCache sets resourceVersion=0, so that the watch cache serves the list.
	ActionReadCache APIGatewayAction = "ReadCache"
	// ActionSkipLimit is ReadCache for paginated lists: it also removes the limit parameter.
	ActionSkipLimit APIGatewayAction = "SkipLimit"
	// ActionLimit rejects requests above a rate or a concurrency with 429.
	ActionLimit APIGatewayAction = "Limit"
)

// APIGatewayRule selects requests and rewrites or limits them. All fields that are set must match.
//
// +kubebuilder:validation:XValidation:rule="(self.action == 'Limit') == (has(self.requestsPerMinute) || has(self.maxInFlight))",message="action Limit needs requestsPerMinute or maxInFlight, and no other action takes them"
// +kubebuilder:validation:XValidation:rule="!has(self.burst) || has(self.requestsPerMinute)",message="burst needs requestsPerMinute"
// +kubebuilder:validation:XValidation:rule="!has(self.maxResponseMiB) || self.action == 'SkipLimit'",message="maxResponseMiB applies only to action SkipLimit"
// +kubebuilder:validation:XValidation:rule="!has(self.verbs) || self.action == 'Limit'",message="verbs applies only to action Limit"
type APIGatewayRule struct {
	// Name identifies the rule in metrics, warnings and errors.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`
	Name string `json:"name"`
	// Action is ReadCache (serve from the watch cache), SkipLimit (also ignore the client's page size) or Limit (reject
	// with 429 above a rate or a concurrency).
	Action APIGatewayAction `json:"action"`
	// Resource is a lowercase plural such as pods, in any API group, or "*" for all resources.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^([*]|[a-z0-9]([a-z0-9-]*[a-z0-9])?)$`
	Resource string `json:"resource"`
	// Verbs are the requests that a Limit rule matches: list, watch, create, update, patch or delete. Defaults to list,
	// which includes the initial events of a watch. Writes to Leases are never limited, nor the watches and writes of
	// a system client that users does not name.
	//
	// +optional
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=6
	// +kubebuilder:validation:items:Enum=list;watch;create;update;patch;delete
	// +listType=set
	Verbs []string `json:"verbs,omitempty"`
	// UserAgents are prefixes of the User-Agent header that match. If neither they nor excludeUserAgents are set, all
	// user agents match.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=128
	// +listType=atomic
	UserAgents []string `json:"userAgents,omitempty"`
	// ExcludeUserAgents makes every user agent match that has none of these prefixes. It is consulted only if
	// userAgents does not match.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=128
	// +listType=atomic
	ExcludeUserAgents []string `json:"excludeUserAgents,omitempty"`
	// Users are the authenticated user names that match. If unset, all users match. A name that ends in * matches by
	// prefix, and its users share one limit. It matches system clients only if its prefix is theirs, as in system:node:*.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=4
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=512
	// +listType=atomic
	Users []string `json:"users,omitempty"`
	// DryRun only counts the requests that the rule would rewrite or reject.
	//
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
	// ExpiresAt is when the rule stops applying. If unset, it never expires.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self > timestamp('1970-01-01T00:00:00Z')",message="must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z"
	ExpiresAt *metav1.Time `json:"expiresAt,omitempty"`
	// RequestsPerMinute is the rate of requests for each user on each API server. Later pages of a list do not count.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	RequestsPerMinute int32 `json:"requestsPerMinute,omitempty"`
	// Burst is the number of requests that may exceed the rate at once. Defaults to the requests of one second, and at
	// least 1.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	Burst int32 `json:"burst,omitempty"`
	// MaxInFlight is the number of concurrent requests, or open watches, for each user on each API server.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	MaxInFlight int32 `json:"maxInFlight,omitempty"`
	// MaxResponseMiB bounds what SkipLimit may return, from 1 to 256. A larger list is served in pages, as the client
	// requested. Defaults to 16.
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=256
	MaxResponseMiB int32 `json:"maxResponseMiB,omitempty"`
}

// APIGatewayStatus is the state of the API gateways.
type APIGatewayStatus struct {
	// Gateways is the number of running API server pods that have a gateway.
	Gateways int32 `json:"gateways"`
	// UpdatedGateways is the number of gateways that report that they use the current spec.apiGateway.
	UpdatedGateways int32 `json:"updatedGateways"`
	// Errors lists rules that the gateways rejected or ignore, and gateways that cannot be reached. A source with a
	// rejected rule keeps its last valid rules.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Errors []string `json:"errors,omitempty"`
}
