package v1alpha1

// Conditions of a TenantCluster about what it relies on outside its own pods. Each is absent where it does not apply.
const (
	// EndpointReachableCondition reports whether the tenant's API answers at spec.controlPlaneEndpoint.
	EndpointReachableCondition = "EndpointReachable"
	// NetworkPolicyEnforcedCondition is false if the meta cluster allows a connection that spec.networkPolicy denies.
	NetworkPolicyEnforcedCondition = "NetworkPolicyEnforced"
	// BackupConfiguredCondition is false while the spec relies on an EtcdBackup that is missing or suspended.
	BackupConfiguredCondition = "BackupConfigured"
	// HostNodesReadyCondition is false while a pod of the control plane is on a node of the meta cluster that is not Ready.
	HostNodesReadyCondition = "HostNodesReady"
	// EvictionsPausedCondition is true while the tenant does not evict pods from nodes that it cannot hear from.
	EvictionsPausedCondition = "EvictionsPaused"
)

// Reasons for which EndpointReachable is false.
const (
	// EndpointUnreachableReason means that the endpoint has stopped answering. The tenant is then not Ready.
	EndpointUnreachableReason = "EndpointUnreachable"
	// EndpointNeverReachedReason means that it has never answered, which may be by design. Ready is not affected.
	EndpointNeverReachedReason = "NeverReached"
)

// TenantReadableLabel with the value "true" lets the TenantClusters of a namespace use a Secret as a file or an add-on,
// which reveals it to their authors. A master-operator that runs with --require-secret-label accepts no other Secret.
const TenantReadableLabel = "metapilot.io/tenant-readable"
