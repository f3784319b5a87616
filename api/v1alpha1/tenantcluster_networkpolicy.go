package v1alpha1

// TenantNetworkPolicy configures the NetworkPolicies of a control plane.
type TenantNetworkPolicy struct{}
