package main

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func kubeconfigCommand(o *options) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "kubeconfig TENANT",
		Short: "Print the admin kubeconfig of a tenant",
		Example: `  metapilot kubeconfig demo -n fleet > demo.kubeconfig
  kubectl --kubeconfig demo.kubeconfig get namespaces`,
		Args: exactArgs("TENANT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if output != "yaml" && output != "json" {
				return fmt.Errorf("invalid --output %q: must be one of json, yaml", output)
			}
			c, namespace, err := o.connect()
			if err != nil {
				return err
			}
			raw, err := readKubeconfig(cmd.Context(), c, namespace, args[0])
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
	return cmd
}

func readKubeconfig(ctx context.Context, c client.Client, namespace, tenant string) ([]byte, error) {
	var secret corev1.Secret
	err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: plan.KubeconfigSecret(tenant)}, &secret)
	if !apierrors.IsNotFound(err) {
		return secret.Data["value"], err
	}
	var tc v1alpha1.TenantCluster
	switch err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: tenant}, &tc); {
	case apierrors.IsNotFound(err):
		return nil, tenantNotFound(namespace, tenant)
	case err != nil:
		return nil, fmt.Errorf("reading TenantCluster %s/%s: %w", namespace, tenant, err)
	}
	return nil, fmt.Errorf("tenant %s has no kubeconfig yet: %s", tenant, tenantMessage(&tc))
}
