package main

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
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

// hibernateManager is the field manager of spec.hibernate. Flux removes the fields of managers named kubectl*.
const hibernateManager = "metapilot-hibernate"

func hibernateCommand(o *options) *cobra.Command {
	return o.hibernationCommand(true, &cobra.Command{
		Use:   "hibernate TENANT",
		Short: "Stop all pods of a tenant, and keep its data, endpoint and size",
		Long: `Stop all pods of a tenant, and keep its data, endpoint and size. This sets spec.hibernate.

The tenant's API is unavailable until metapilot wake. Its worker nodes and their pods keep running.`,
		Example: "  metapilot hibernate demo -n fleet",
	})
}

func wakeCommand(o *options) *cobra.Command {
	return o.hibernationCommand(false, &cobra.Command{
		Use:     "wake TENANT",
		Short:   "Start a hibernated tenant at its last size",
		Example: "  metapilot wake demo -n fleet",
	})
}

func (o *options) hibernationCommand(hibernate bool, cmd *cobra.Command) *cobra.Command {
	var waiting etcdWaitOptions
	cmd.Args = exactArgs("TENANT")
	waiting.register(cmd.Flags(), 15*time.Minute)
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		c, namespace, err := o.connect()
		if err != nil {
			return result{}, err
		}
		tc, err := setHibernate(cmd.Context(), c, client.ObjectKey{Namespace: namespace, Name: args[0]}, hibernate)
		if err != nil {
			return result{}, err
		}
		requested, reached := "wake", "awake"
		if hibernate {
			requested, reached = "hibernate", "hibernated"
		}
		line := fmt.Sprintf("Tenant %s will %s.", tc.Name, requested)
		if waiting.wait {
			ctx, cancel := waiting.context(cmd)
			defer cancel()
			if tc, err = etcdops.AwaitHibernation(ctx, c, tc, etcdProgress(cmd)); err != nil {
				return result{}, err
			}
			line = fmt.Sprintf("Tenant %s is %s.", tc.Name, reached)
		}
		return result{data: withKind(tc), text: func(out *render.Text) { out.Linef("%s", line) }}, nil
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
		return nil, tenantNotFound(key.Namespace, key.Name)
	case err != nil:
		return nil, fmt.Errorf("writing spec.hibernate of TenantCluster %s: %w", key, err)
	}
	return tc, nil
}
