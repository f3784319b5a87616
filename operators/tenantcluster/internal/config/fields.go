package config

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// fieldArgs translates spec fields, such as spec.audit, into flags. They are checked and merged like extraArgs.
func fieldArgs(t *v1alpha1.TenantCluster, component string) (args []v1alpha1.Arg) {
	if size := t.Spec.Network.NodeCIDRMaskSize; component == tenant.ControllerManager && size != 0 {
		return []v1alpha1.Arg{{Name: maskFlag + "-ipv4", Value: fmt.Sprint(size)}}
	}
	if component != tenant.APIServer {
		return nil
	}
	for _, f := range fieldFiles(t) {
		args = append(args, v1alpha1.Arg{Name: f.flag, Value: f.path})
	}
	setsLogPath := slices.ContainsFunc(tenant.ComponentSpec(t, tenant.APIServer).ExtraArgs,
		func(a v1alpha1.Arg) bool { return a.Name == "audit-log-path" })
	if t.Spec.Audit != nil && t.Spec.Audit.Webhook == nil && !setsLogPath {
		args = append(args, v1alpha1.Arg{Name: "audit-log-path", Value: "-"})
	}
	if auth := t.Spec.Authentication; auth != nil {
		args = slices.Concat(args, oidcArgs(auth.OIDC), issuerArgs(auth))
	}
	return args
}

func oidcArgs(oidc *v1alpha1.OIDC) []v1alpha1.Arg {
	if oidc == nil {
		return nil
	}
	args := []v1alpha1.Arg{
		{Name: "oidc-issuer-url", Value: string(oidc.IssuerURL)}, {Name: "oidc-client-id", Value: oidc.ClientID},
		{Name: "oidc-username-claim", Value: oidc.UsernameClaim}, {Name: "oidc-username-prefix", Value: oidc.UsernamePrefix},
	}
	if oidc.GroupsClaim != "" {
		args = append(args, v1alpha1.Arg{Name: "oidc-groups-claim", Value: oidc.GroupsClaim},
			v1alpha1.Arg{Name: "oidc-groups-prefix", Value: *cmp.Or(oidc.GroupsPrefix, new("oidc:"))})
	}
	return slices.DeleteFunc(args, func(a v1alpha1.Arg) bool { return a.Value == "" })
}

func issuerArgs(auth *v1alpha1.TenantAuthentication) (args []v1alpha1.Arg) {
	for _, issuer := range slices.Concat([]v1alpha1.Issuer{auth.ServiceAccountIssuer}, auth.AcceptedIssuers) {
		if issuer != "" {
			args = append(args, v1alpha1.Arg{Name: IssuerFlag, Value: string(issuer)})
		}
	}
	return args
}
