package tenant

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/internal/credentials/userconfig"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/scaler/explain"
)

// signTimeout bounds the requests to the tenant.
const signTimeout = 30 * time.Second

// userOptions are the flags that request a kubeconfig for a user or for OIDC, instead of the admin's.
type userOptions struct {
	user           string
	groups, scopes []string
	ttl            time.Duration
	oidc           bool
}

func (u *userOptions) register(f *pflag.FlagSet) {
	f.StringVar(&u.user, "user", "", "Issue a client certificate for this user of the tenant.")
	f.StringArrayVar(&u.groups, "group", nil, "Group of --user. May be repeated.")
	cli.DurationVar(f, &u.ttl, "ttl", 24*time.Hour, "How long the certificate of --user is valid, from 10m to 8760h.")
	f.BoolVar(&u.oidc, "oidc", false, "Log in at the provider of spec.authentication.oidc, with the kubectl plugin oidc-login.")
	f.StringArrayVar(&u.scopes, "oidc-scope", nil, "Further scope for --oidc, such as groups. May be repeated.")
}

// check rejects incomplete or conflicting flags, so that a mistake never prints the admin kubeconfig instead.
func (u *userOptions) check(f *pflag.FlagSet) error {
	badName := func(name string) bool { return name == "" || strings.TrimSpace(name) != name }
	switch hasUser := f.Changed("user"); {
	case hasUser && u.oidc:
		return errors.New("specify only one of --user and --oidc")
	case !hasUser && (f.Changed("group") || f.Changed("ttl")):
		return errors.New("--group and --ttl need --user")
	case !u.oidc && len(u.scopes) > 0:
		return errors.New("--oidc-scope needs --oidc")
	case hasUser && slices.ContainsFunc(append([]string{u.user}, u.groups...), badName):
		return errors.New("--user and --group must not be empty, nor begin or end with a space")
	}
	return checkCertificateTTL(u.ttl)
}

// reservedName returns the first user or group name with a prefix that Kubernetes or Metapilot reserves, or "".
func (u *userOptions) reservedName() string {
	for _, name := range append([]string{u.user}, u.groups...) {
		if strings.HasPrefix(name, "system:") || strings.HasPrefix(name, "metapilot:") {
			return name
		}
	}
	return ""
}

func checkCertificateTTL(ttl time.Duration) error {
	if ttl < userconfig.MinTTL || ttl > userconfig.MaxTTL {
		return fmt.Errorf("invalid --ttl %s: must be between 10m and 8760h", ttl)
	}
	return nil
}

func (u *userOptions) kubeconfig(cmd *cobra.Command, o *cli.Options, c client.Client, key client.ObjectKey, admin []byte) ([]byte, error) {
	var tc v1alpha1.TenantCluster
	if err := c.Get(cmd.Context(), key, &tc); err != nil {
		return nil, fmt.Errorf("reading TenantCluster %s: %w", key, err)
	}
	tlsConfig, err := userconfig.Embedded(admin)
	if err != nil {
		return nil, fmt.Errorf("invalid admin kubeconfig: %w", err)
	}
	endpoint := tc.Spec.ControlPlaneEndpoint
	if endpoint == nil {
		return nil, fmt.Errorf("tenant %s has no endpoint yet", tc.Name)
	}
	server := &rest.Config{Host: "https://" + endpoint.HostPort(), TLSClientConfig: tlsConfig}
	if u.oidc {
		return u.oidcKubeconfig(cmd.Context(), c, &tc, server)
	}
	if !plan.Serving(tc.Status.Conditions) {
		return nil, fmt.Errorf("tenant %s cannot sign a certificate now: %s", tc.Name, explain.TenantMessage(&tc))
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), signTimeout)
	defer cancel()
	if err := forwardUnlessExposed(o, c, &tc, server); err != nil {
		return nil, err
	}
	credentials, expires, err := userconfig.Certificate(ctx, server, u.user, u.groups, u.ttl)
	if err != nil {
		return nil, fmt.Errorf("cannot get a certificate from tenant %s: %w", tc.Name, err)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "Valid until %s. It has the permissions that the tenant's RBAC gives its user and groups.\n",
		explain.FormatTime(expires))
	if name := u.reservedName(); name != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "Warning: %q may have built-in bindings, which come back when they are removed. "+
			"Only a CA rotation ends this certificate early.\n", name)
	}
	return userconfig.Write(tc.Namespace+"/"+tc.Name, server, u.user, credentials)
}

// forwardUnlessExposed routes the connections of server through a port-forward if the tenant has no external address.
func forwardUnlessExposed(o *cli.Options, c client.Client, tc *v1alpha1.TenantCluster, server *rest.Config) error {
	if plan.IsExposed(tc) {
		return nil
	}
	portForward, err := o.PortForward()
	t := &tunnel{meta: c, tenant: tc, portForward: portForward}
	t.route(server)
	return err
}

func (u *userOptions) oidcKubeconfig(ctx context.Context, c client.Client, tc *v1alpha1.TenantCluster, server *rest.Config) ([]byte, error) {
	auth := tc.Spec.Authentication
	if auth == nil || auth.OIDC == nil {
		return nil, fmt.Errorf("tenant %s has no spec.authentication.oidc; set it, or use --user", tc.Name)
	}
	issuerCA, err := readFileSource(ctx, c, tc.Namespace, auth.OIDC.CA)
	if err != nil {
		return nil, fmt.Errorf("reading spec.authentication.oidc.ca: %w", err)
	}
	credentials, err := userconfig.OIDC(auth.OIDC, issuerCA, u.scopes)
	if err != nil {
		return nil, err
	}
	return userconfig.Write(tc.Namespace+"/"+tc.Name, server, "oidc", credentials)
}

// readFileSource returns the content of a Secret or ConfigMap key, or nil if source is nil.
func readFileSource(ctx context.Context, c client.Client, namespace string, source *v1alpha1.FileSource) (content []byte, err error) {
	switch {
	case source == nil:
		return nil, nil
	case source.Secret != nil:
		var secret corev1.Secret
		err = c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: source.Secret.Name}, &secret)
		err = cmp.Or(err, tenanttrust.CheckSecret(&secret, false))
		content = secret.Data[source.Secret.Key]
	case source.ConfigMap != nil:
		var configMap corev1.ConfigMap
		err = c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: source.ConfigMap.Name}, &configMap)
		content = append(configMap.BinaryData[source.ConfigMap.Key], configMap.Data[source.ConfigMap.Key]...)
	}
	if err == nil && len(content) == 0 {
		err = errors.New("its key is missing or empty")
	}
	return content, err
}
