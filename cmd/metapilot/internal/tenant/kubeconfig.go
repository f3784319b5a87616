package tenant

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/credentials/userconfig"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/scaler/explain"
)

// KubeconfigCommand returns metapilot kubeconfig.
func KubeconfigCommand(o *cli.Options) *cobra.Command {
	var output string
	var identity userOptions
	cmd := &cobra.Command{
		Use:   "kubeconfig TENANT",
		Short: "Print a kubeconfig for a tenant: the admin's, a user's, or one that logs in by OIDC",
		Long: `Print a kubeconfig for a tenant: the admin's, a user's, or one that logs in by OIDC.

With --user, the tenant signs a certificate for a new key. It cannot be revoked, so keep --ttl
short. With --oidc, the kubeconfig holds no secret, and all users can share it. Neither binds a
role: the permissions are those that the tenant's RBAC gives the user and the groups.`,
		Example: `  metapilot kubeconfig demo -n fleet > demo.kubeconfig
  metapilot kubeconfig demo -n fleet --user ci --group deployers --ttl 1h > ci.kubeconfig
  metapilot kubeconfig demo -n fleet --oidc --oidc-scope groups > team.kubeconfig`,
		Args: cli.ExactArgs("TENANT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if output != "yaml" && output != "json" {
				return fmt.Errorf("invalid --output %q: must be one of json, yaml", output)
			}
			raw, err := tenantKubeconfig(cmd, o, args[0], &identity)
			if err != nil {
				return err
			}
			if output == "json" {
				if raw, err = yaml.YAMLToJSON(raw); err != nil {
					return fmt.Errorf("converting the kubeconfig to JSON: %w", err)
				}
				return render.JSON(cmd.OutOrStdout(), json.RawMessage(raw))
			}
			_, err = cmd.OutOrStdout().Write(raw)
			return err
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "yaml", "Output format: json, yaml.")
	identity.register(cmd.Flags())
	return cmd
}

func tenantKubeconfig(cmd *cobra.Command, o *cli.Options, tenant string, identity *userOptions) ([]byte, error) {
	if err := identity.check(cmd.Flags()); err != nil {
		return nil, err
	}
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, err
	}
	admin, err := readKubeconfig(cmd.Context(), c, namespace, tenant)
	if err != nil || identity.user == "" && !identity.oidc {
		return admin, err
	}
	return identity.kubeconfig(cmd, o, c, client.ObjectKey{Namespace: namespace, Name: tenant}, admin)
}

// readKubeconfig returns a tenant's admin kubeconfig. It parses and encodes the Secret's value again, so that anything
// that someone added to the Secret is dropped.
func readKubeconfig(ctx context.Context, c client.Client, namespace, tenant string) ([]byte, error) {
	var secret corev1.Secret
	err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: plan.KubeconfigSecret(tenant)}, &secret)
	if err == nil {
		admin, err := userconfig.ReadAdmin(secret.Data["value"])
		if err != nil {
			return nil, fmt.Errorf("reading Secret %s: %w; the master-operator will write it again", secret.Name, err)
		}
		return admin.Encode()
	}
	if !apierrors.IsNotFound(err) {
		return nil, err
	}
	tc, err := cli.GetTenant(ctx, c, client.ObjectKey{Namespace: namespace, Name: tenant})
	if err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("tenant %s has no kubeconfig yet: %s", tenant,
		cmp.Or(explain.TenantMessage(tc),
			"its Secret "+plan.KubeconfigSecret(tenant)+" is missing, and the master-operator will write it again"))
}
