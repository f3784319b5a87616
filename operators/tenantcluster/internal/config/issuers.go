package config

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// DefaultIssuer is the issuer of service account tokens, unless the spec names one.
func DefaultIssuer(t *v1alpha1.TenantCluster) string {
	return "https://kubernetes.default.svc." + t.Spec.Network.ClusterDomain
}

// DesiredIssuers are the service account issuers of the spec. The first signs new tokens.
func DesiredIssuers(t *v1alpha1.TenantCluster) []string {
	signing := DefaultIssuer(t)
	if auth := t.Spec.Authentication; auth != nil && auth.ServiceAccountIssuer != "" {
		signing = string(auth.ServiceAccountIssuer)
	}
	return withoutDuplicates(slices.Concat([]string{signing}, UserFlags(t, tenant.APIServer)[IssuerFlag], []string{DefaultIssuer(t)}))
}

// deployedIssuer returns the signing issuer in the Deployment's template; "" if the tenant has issued no tokens yet.
func deployedIssuer(in Component) string {
	deployed := ParseArgs(in.State.APIServerArgs)[IssuerFlag]
	if len(deployed) == 0 || !in.Tenant.Status.Initialization.ControlPlaneInitialized {
		return ""
	}
	return deployed[0]
}

// Issuers returns the issuers for the API servers' template; the first one signs. A new issuer moves to the front only
// after a rollout has made all API servers accept it. Otherwise old pods would reject the tokens of new pods.
func Issuers(in Component) []string {
	desired, signing := DesiredIssuers(in.Tenant), deployedIssuer(in)
	rejects := func(args []string) bool { return !slices.Contains(ParseArgs(args)[IssuerFlag], desired[0]) }
	rejected := rejects(in.State.APIServerArgs) || slices.ContainsFunc(in.State.Pods, func(p ConfiguredPod) bool {
		return p.Component == tenant.APIServer && rejects(p.Args)
	})
	if signing == "" || !rejected {
		return desired
	}
	return withoutDuplicates(slices.Concat([]string{signing}, desired))
}

// IssuerFault rejects a spec that drops the issuer of existing tokens, or uses the OIDC issuer for service accounts.
func IssuerFault(in Component) tenant.Fault {
	if oidc := UserFlags(in.Tenant, tenant.APIServer).Last("oidc-issuer-url"); slices.Contains(DesiredIssuers(in.Tenant), oidc) {
		return tenant.Stall(v1alpha1.IssuerInUseReason, fmt.Sprintf("%s is both the OIDC issuer and a service account issuer, "+
			"with which API servers do not start; change one of them in spec.authentication", oidc))
	}
	signing := deployedIssuer(in)
	if signing == "" || slices.Contains(DesiredIssuers(in.Tenant), signing) {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.IssuerInUseReason, fmt.Sprintf("the service account issuer is not changed, because the tokens "+
		"of %s would become invalid; add it to spec.authentication.acceptedIssuers until they have expired", signing))
}

// EncryptionFlag names the file with the keys for encryption at rest.
const EncryptionFlag = "encryption-provider-config"

// EncryptsItself reports whether the user's flags, or those of an existing API server pod, include EncryptionFlag.
func EncryptsItself(in Component) bool {
	return UserFlags(in.Tenant, tenant.APIServer).Last(EncryptionFlag) != "" || slices.ContainsFunc(in.State.Pods, func(p ConfiguredPod) bool {
		return p.Component == tenant.APIServer && ParseArgs(p.Args).Last(EncryptionFlag) != ""
	})
}
