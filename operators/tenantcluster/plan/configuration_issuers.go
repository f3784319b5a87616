package plan

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func defaultIssuer(t *v1alpha1.TenantCluster) string {
	return "https://kubernetes.default.svc." + t.Spec.Network.ClusterDomain
}

// desiredIssuers are the service account issuers of the spec. The first signs new tokens.
func desiredIssuers(t *v1alpha1.TenantCluster) []string {
	signing := defaultIssuer(t)
	if auth := t.Spec.Authentication; auth != nil && auth.ServiceAccountIssuer != "" {
		signing = string(auth.ServiceAccountIssuer)
	}
	return firstOccurrences(slices.Concat([]string{signing}, userFlags(t, APIServer)[issuerFlag], []string{defaultIssuer(t)}))
}

// deployedIssuer is the issuer that signs in the Deployment's template; empty if no token can depend on it.
func deployedIssuer(in componentConfig) string {
	deployed := parseArgs(in.State.APIServerArgs)[issuerFlag]
	if len(deployed) == 0 || !in.Tenant.Status.Initialization.ControlPlaneInitialized {
		return ""
	}
	return deployed[0]
}

// issuers are the issuers for the API servers' template. A new one signs only once every API server accepts it, which
// takes a rollout of its own: otherwise old pods would reject the tokens of new ones.
func issuers(in componentConfig) []string {
	desired, signing := desiredIssuers(in.Tenant), deployedIssuer(in)
	rejects := func(args []string) bool { return !slices.Contains(parseArgs(args)[issuerFlag], desired[0]) }
	rejected := rejects(in.State.APIServerArgs) || slices.ContainsFunc(in.State.Pods, func(p ConfiguredPod) bool {
		return p.Component == APIServer && rejects(p.Args)
	})
	if signing == "" || !rejected {
		return desired
	}
	return firstOccurrences(slices.Concat([]string{signing}, desired))
}

// issuerFault keeps a change of the spec from invalidating all tokens at once.
func issuerFault(in componentConfig) fault {
	if oidc := userFlags(in.Tenant, APIServer).last("oidc-issuer-url"); slices.Contains(desiredIssuers(in.Tenant), oidc) {
		return stallWith(v1alpha1.IssuerInUseReason, fmt.Sprintf("%s is both the OIDC issuer and a service account issuer, "+
			"with which API servers do not start; change one of them in spec.authentication", oidc))
	}
	signing := deployedIssuer(in)
	if signing == "" || slices.Contains(desiredIssuers(in.Tenant), signing) {
		return fault{}
	}
	return stallWith(v1alpha1.IssuerInUseReason, fmt.Sprintf("the service account issuer is not changed, because the tokens "+
		"of %s would become invalid; add it to spec.authentication.acceptedIssuers until they have expired", signing))
}

// encryptionFlag names the file with the keys for encryption at rest.
const encryptionFlag = "encryption-provider-config"

// encryptsItself reports whether API servers have, or are to get, an encryption configuration in their flags.
func encryptsItself(in componentConfig) bool {
	return userFlags(in.Tenant, APIServer).last(encryptionFlag) != "" || slices.ContainsFunc(in.State.Pods, func(p ConfiguredPod) bool {
		return p.Component == APIServer && parseArgs(p.Args).last(encryptionFlag) != ""
	})
}
