package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

// splitManager is the field manager of spec.etcd.dedicated. Flux removes the fields of managers named kubectl*.
const splitManager = "metapilot-split"

type etcdSplitOptions struct {
	etcdMoveOptions
	resource v1alpha1.DedicatedResource
}

func etcdSplitCommand(o *options) *cobra.Command {
	var s etcdSplitOptions
	cmd := &cobra.Command{
		Use:   "split TENANT RESOURCE",
		Short: "Move one built-in resource of a running tenant into its own etcd",
		Long: `Move one built-in resource of a running tenant into its own etcd.

This adds RESOURCE, such as pods, leases, events or nodes, to spec.etcd.dedicated, and waits until
it has moved. If Git sets that field, change it there instead.`,
		Example: `  metapilot etcd split demo pods -n fleet
  metapilot etcd split demo pods -n fleet --rollback`,
		Args: exactArgs("TENANT", "RESOURCE"),
	}
	s.register(cmd.Flags(), "Validate the change of the TenantCluster, without making it.")
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		if s.resource = v1alpha1.DedicatedResource(args[1]); !s.resource.IsValid() {
			return result{}, fmt.Errorf("resource %q cannot be split: kube-apiserver stores all custom resources in its "+
				"main etcd, and the built-in ones that can move are %v", args[1], v1alpha1.DedicatedResources())
		}
		if err := s.check(cmd.Flags()); err != nil {
			return result{}, err
		}
		c, namespace, err := o.connect()
		if err != nil {
			return result{}, err
		}
		tc := &v1alpha1.TenantCluster{}
		err = retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			return s.editTenant(cmd, c, client.ObjectKey{Namespace: namespace, Name: args[0]}, tc)
		})
		if err != nil {
			return result{}, err
		}
		return s.await(cmd, c, tc)
	})
}

func (s *etcdSplitOptions) editTenant(cmd *cobra.Command, c client.Client, key client.ObjectKey, tc *v1alpha1.TenantCluster) error {
	if err := c.Get(cmd.Context(), key, tc); apierrors.IsNotFound(err) {
		return tenantNotFound(key.Namespace, key.Name)
	} else if err != nil {
		return fmt.Errorf("reading TenantCluster %s: %w", key, err)
	}
	if err := s.checkTenant(tc); err != nil {
		return err
	}
	patch := client.MergeFromWithOptions(tc.DeepCopy(), client.MergeFromWithOptimisticLock{})
	etcd := &tc.Spec.Etcd
	etcd.Dedicated, etcd.SplitSoak = s.dedicated(tc), cmp.Or(givenDuration(cmd.Flags(), "soak", s.soak), etcd.SplitSoak)
	options := []client.PatchOption{client.FieldOwner(splitManager), client.FieldValidation(metav1.FieldValidationStrict)}
	if s.dryRun {
		options = append(options, client.DryRunAll)
	}
	if err := c.Patch(cmd.Context(), tc, patch, options...); err != nil {
		return fmt.Errorf("writing spec.etcd.dedicated of TenantCluster %s: %w", key, err)
	}
	return nil
}

func (s *etcdSplitOptions) checkTenant(tc *v1alpha1.TenantCluster) error {
	switch record := tc.DedicatedEtcdStatus(s.resource); {
	case !tc.Status.Initialization.ControlPlaneInitialized:
		return fmt.Errorf("tenant %s has not started yet; split it once it is ready", tc.Name)
	case record.Routed && s.rollback:
		return fmt.Errorf("%s cannot move back, because the soak has ended or they never were in the main etcd", s.resource)
	case record.Routed:
		return fmt.Errorf("tenant %s already stores %s in their own etcd", tc.Name, s.resource)
	case s.rollback && record.Resource == "" && !slices.Contains(tc.Spec.Etcd.Dedicated, s.resource):
		return fmt.Errorf("tenant %s has no split of %s", tc.Name, s.resource)
	}
	return nil
}

// dedicated returns the new spec.etcd.dedicated. Without one, it starts from the etcds that the preset has given.
func (s *etcdSplitOptions) dedicated(tc *v1alpha1.TenantCluster) []v1alpha1.DedicatedResource {
	all := append([]v1alpha1.DedicatedResource{}, tc.Spec.Etcd.Dedicated...)
	if tc.Spec.Etcd.Dedicated == nil {
		for _, record := range tc.Status.DedicatedEtcds {
			all = append(all, record.Resource)
		}
	}
	all = slices.DeleteFunc(all, func(r v1alpha1.DedicatedResource) bool { return r == s.resource })
	if !s.rollback {
		all = append(all, s.resource)
	}
	return all
}

func (s *etcdSplitOptions) await(cmd *cobra.Command, c client.Client, tc *v1alpha1.TenantCluster) (result, error) {
	ctx, cancel := s.waiting.context(cmd)
	defer cancel()
	line := fmt.Sprintf("spec.etcd.dedicated of tenant %s is now %v.", tc.Name, tc.Spec.Etcd.Dedicated)
	switch {
	case s.dryRun:
		line = fmt.Sprintf("Dry run: spec.etcd.dedicated of tenant %s would be %v.", tc.Name, tc.Spec.Etcd.Dedicated)
	case !s.waiting.wait:
	case s.rollback:
		if err := etcdops.AwaitSplitRollback(ctx, c, tc, s.resource, etcdProgress(cmd)); err != nil {
			return result{}, err
		}
		line = fmt.Sprintf("Tenant %s stores %s in its main etcd.", tc.Name, s.resource)
	default:
		etcdProgress(cmd)(line + " Waiting for the new etcd to start.")
		migration, err := etcdops.AwaitSplit(ctx, c, tc, s.resource, etcdProgress(cmd))
		if err != nil {
			return result{}, err
		}
		return etcdMigrationResult(migration), nil
	}
	return result{data: withKind(tc), text: func(out *render.Text) { out.Linef("%s", line) }}, nil
}
