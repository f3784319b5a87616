package v1alpha1

// Conditions of a TenantCluster about what is found inside the tenant. Each is absent until it is false once.
const (
	// PermissionsIntactCondition is false while a component of the control plane lacks a default permission. The tenant
	// is then not Ready.
	PermissionsIntactCondition = "PermissionsIntact"
	// PodsAdmittedCondition is false while a failing admission webhook keeps Deployments from getting pods. The tenant is
	// then not Ready.
	PodsAdmittedCondition = "PodsAdmitted"
	// CanaryAdmittedCondition is false while the API works, but the canary ConfigMap cannot be written.
	CanaryAdmittedCondition = "CanaryAdmitted"
	// IssuersReachableCondition is false while an API server cannot fetch the configuration of an OIDC issuer.
	IssuersReachableCondition = "IssuersReachable"
	// RetiredCAsRemovedCondition is false while admission keeps a retired CA in the ConfigMap
	// kube-system/extension-apiserver-authentication.
	RetiredCAsRemovedCondition = "RetiredCAsRemoved"
	// EtcdFeaturesHealthyCondition is false while an EtcdBackup or EtcdInspection of the tenant fails, or has critical
	// findings.
	EtcdFeaturesHealthyCondition = "EtcdFeaturesHealthy"
)

// Reasons for which a tenant that may serve requests is not Ready.
const (
	// PermissionsLostReason means that a default role or binding was deleted or edited.
	PermissionsLostReason = "PermissionsLost"
	// WebhookFailingReason means that an admission webhook for pods, ReplicaSets or Deployments fails closed.
	WebhookFailingReason = "WebhookFailing"
	// LeasesBlockedReason means that an admission webhook or policy keeps leaders from renewing their Leases.
	LeasesBlockedReason = "LeasesBlocked"
)

// LimitExceededReason is the reason of AddonsReady=False for a tenant that returns more than the master-operator reads.
const LimitExceededReason = "LimitExceeded"
