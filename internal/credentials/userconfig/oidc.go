package userconfig

import (
	"encoding/base64"
	"fmt"
	"slices"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/cert"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// claimScopes has the standard scopes that a provider needs to issue a claim.
var claimScopes = map[string]string{"email": "email", "name": "profile", "preferred_username": "profile"}

// OIDC returns credentials that log in with kubelogin, and hold no secret. The issuer's CA may be empty.
func OIDC(provider *v1alpha1.OIDC, issuerCA []byte, scopes []string) (*clientcmdapi.AuthInfo, error) {
	args := []string{"oidc-login", "get-token", "--oidc-issuer-url=" + string(provider.IssuerURL), "--oidc-client-id=" + provider.ClientID}
	if scope := claimScopes[provider.UsernameClaim]; scope != "" && !slices.Contains(scopes, scope) {
		scopes = append([]string{scope}, scopes...)
	}
	for _, scope := range scopes {
		args = append(args, "--oidc-extra-scope="+scope)
	}
	if len(issuerCA) > 0 {
		certs, err := cert.ParseCertsPEM(issuerCA)
		if err == nil { // Re-encode only the certificates, since the file may come from a Secret.
			issuerCA, err = cert.EncodeCertificates(certs...)
		}
		if err != nil {
			return nil, fmt.Errorf("invalid spec.authentication.oidc.ca: %w", err)
		}
		args = append(args, "--certificate-authority-data="+base64.StdEncoding.EncodeToString(issuerCA))
	}
	return &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{
		APIVersion: "client.authentication.k8s.io/v1", Command: "kubectl", Args: args,
		InteractiveMode: clientcmdapi.IfAvailableExecInteractiveMode,
		InstallHint:     "Logging in needs kubectl and its plugin oidc-login: https://github.com/int128/kubelogin",
	}}, nil
}
