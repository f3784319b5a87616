package tenant

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

// hibernateManager is the field manager of spec.hibernate. Flux removes the fields of managers named kubectl*.
const hibernateManager = "metapilot-hibernate"

// HibernateCommand returns metapilot hibernate.
func HibernateCommand(o *cli.Options) *cobra.Command {
	return hibernationCommand(o, true, &cobra.Command{
		Use:   "hibernate TENANT",
		Short: "Stop all pods of a tenant, and keep its data, endpoint and size",
		Long: `Stop all pods of a tenant, and keep its data, endpoint and size. This sets spec.hibernate.

The tenant's API is unavailable until metapilot wake. Its worker nodes and their pods keep running.`,
		Example: "  metapilot hibernate demo -n fleet",
	})
}

// WakeCommand returns metapilot wake.
func WakeCommand(o *cli.Options) *cobra.Command {
	return hibernationCommand(o, false, &cobra.Command{
		Use:     "wake TENANT",
		Short:   "Start a hibernated tenant at its last size",
		Example: "  metapilot wake demo -n fleet",
	})
}

func hibernationCommand(o *cli.Options, hibernate bool, cmd *cobra.Command) *cobra.Command {
	var waiting cli.WaitOptions
	cmd.Args = cli.ExactArgs("TENANT")
	waiting.Register(cmd.Flags(), 15*time.Minute)
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		tc, err := setHibernate(cmd.Context(), c, key, hibernate)
		if err != nil {
			return cli.Result{}, err
		}
		requested, reached := "wake", "awake"
		if hibernate {
			requested, reached = "hibernate", "hibernated"
		}
		line := fmt.Sprintf("Tenant %s will %s.", tc.Name, requested)
		if waiting.Wait {
			ctx, cancel := waiting.Context(cmd)
			defer cancel()
			if tc, err = etcdops.AwaitHibernation(ctx, c, tc, cli.Progress(cmd)); err != nil {
				return cli.Result{}, err
			}
			line = fmt.Sprintf("Tenant %s is %s.", tc.Name, reached)
		}
		return cli.Result{Data: cli.WithKind(tc), Text: func(out *render.Text) { out.Linef("%s", line) }}, nil
	})
}

func setHibernate(ctx context.Context, c client.Client, key client.ObjectKey, hibernate bool) (*v1alpha1.TenantCluster, error) {
	patch := `{"spec":{"hibernate":null}}`
	if hibernate {
		patch = `{"spec":{"hibernate":true}}`
	}
	tc := &v1alpha1.TenantCluster{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
	// Strict, because a CRD of an earlier release would drop the field silently.
	switch err := c.Patch(ctx, tc, client.RawPatch(types.MergePatchType, []byte(patch)),
		client.FieldOwner(hibernateManager), client.FieldValidation(metav1.FieldValidationStrict)); {
	case apierrors.IsNotFound(err):
		return nil, cli.TenantNotFound(key.Namespace, key.Name)
	case err != nil:
		return nil, fmt.Errorf("writing spec.hibernate of TenantCluster %s: %w", key, err)
	}
	return tc, nil
}
