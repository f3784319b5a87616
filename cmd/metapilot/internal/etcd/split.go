package etcd

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

// splitManager is the field manager of spec.etcd.dedicated. Flux removes the fields of managers named kubectl*.
const splitManager = "metapilot-split"

type splitOptions struct {
	moveOptions
	resource v1alpha1.DedicatedResource
}

func splitCommand(o *cli.Options) *cobra.Command {
	var s splitOptions
	cmd := &cobra.Command{
		Use:   "split TENANT RESOURCE",
		Short: "Move one built-in resource of a running tenant into its own etcd",
		Long: `Move one built-in resource of a running tenant into its own etcd.

This adds RESOURCE, such as pods, leases, events or nodes, to spec.etcd.dedicated, and waits until
it has moved. If Git sets that field, change it there instead.

--soak sets spec.etcd.splitSoak, which applies to all of the tenant's splits, also to later ones.`,
		Example: `  metapilot etcd split demo pods -n fleet
  metapilot etcd split demo pods -n fleet --rollback`,
		Args: cli.ExactArgs("TENANT", "RESOURCE"),
	}
	s.register(cmd.Flags(), "Validate the change of the TenantCluster, without making it.")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		s.resource = v1alpha1.DedicatedResource(args[1])
		if !s.resource.IsValid() {
			return cli.Result{}, fmt.Errorf("resource %q cannot be split: kube-apiserver stores all custom resources in its "+
				"main etcd, and the built-in ones that can move are %v", args[1], v1alpha1.DedicatedResources())
		}
		if err := s.check(cmd.Flags()); err != nil {
			return cli.Result{}, err
		}
		c, namespace, err := o.Connect()
		if err != nil {
			return cli.Result{}, err
		}
		var tc *v1alpha1.TenantCluster
		err = retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			if tc, err = cli.GetTenant(cmd.Context(), c, client.ObjectKey{Namespace: namespace, Name: args[0]}); err != nil {
				return err
			}
			return s.editTenant(cmd, c, tc)
		})
		if err != nil {
			return cli.Result{}, err
		}
		return s.await(cmd, c, tc)
	})
}

func (s *splitOptions) editTenant(cmd *cobra.Command, c client.Client, tc *v1alpha1.TenantCluster) error {
	soak := durationIfSet(cmd.Flags(), "soak", s.soak)
	if err := cmp.Or(s.checkTenant(tc), s.checkSoak(tc, soak)); err != nil {
		return err
	}
	patch := client.MergeFromWithOptions(tc.DeepCopy(), client.MergeFromWithOptimisticLock{})
	etcd := &tc.Spec.Etcd
	etcd.Dedicated, etcd.SplitSoak = s.dedicated(tc), cmp.Or(soak, etcd.SplitSoak)
	options := []client.PatchOption{client.FieldOwner(splitManager), client.FieldValidation(metav1.FieldValidationStrict)}
	if s.dryRun {
		options = append(options, client.DryRunAll)
	}
	if err := c.Patch(cmd.Context(), tc, patch, options...); err != nil {
		return fmt.Errorf("writing spec.etcd.dedicated of TenantCluster %s: %w", client.ObjectKeyFromObject(tc), err)
	}
	return nil
}

func (s *splitOptions) checkTenant(tc *v1alpha1.TenantCluster) error {
	switch status := tc.DedicatedEtcdStatus(s.resource); {
	case !tc.Status.Initialization.ControlPlaneInitialized:
		return fmt.Errorf("tenant %s has not started yet; split it once it is ready", tc.Name)
	case status.Routed && s.rollback: // Routed: the API servers already use the dedicated etcd directly.
		return fmt.Errorf("%s cannot move back, because the soak has ended or they never were in the main etcd", s.resource)
	case status.Routed:
		return fmt.Errorf("tenant %s already stores %s in their own etcd", tc.Name, s.resource)
	case s.rollback && status.Resource == "" && !slices.Contains(tc.Spec.Etcd.Dedicated, s.resource):
		return fmt.Errorf("tenant %s has no split of %s", tc.Name, s.resource)
	}
	return nil
}

// checkSoak refuses a soak that would shorten that of another split, whose end cannot be undone. soak may be nil.
func (s *splitOptions) checkSoak(tc *v1alpha1.TenantCluster, soak *metav1.Duration) error {
	for _, other := range tc.Spec.Etcd.Dedicated {
		if soak != nil && soak.Duration < splitSoak(tc) && other != s.resource && !tc.DedicatedEtcdStatus(other).Routed {
			return fmt.Errorf("--soak applies to all splits of tenant %s, and would shorten the time to roll back %s, "+
				"which is %s; omit --soak, or edit spec.etcd.splitSoak to shorten them all", tc.Name, other, splitSoak(tc))
		}
	}
	return nil
}

func splitSoak(tc *v1alpha1.TenantCluster) time.Duration {
	return cmp.Or(tc.Spec.Etcd.SplitSoak, &metav1.Duration{Duration: defaultSoak}).Duration
}

// dedicated returns the new spec.etcd.dedicated. If the field is unset, it starts from the preset's dedicated etcds.
func (s *splitOptions) dedicated(tc *v1alpha1.TenantCluster) []v1alpha1.DedicatedResource {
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

func (s *splitOptions) await(cmd *cobra.Command, c client.Client, tc *v1alpha1.TenantCluster) (cli.Result, error) {
	ctx, cancel := s.waiting.Context(cmd)
	defer cancel()
	value := fmt.Sprint(tc.Spec.Etcd.Dedicated)
	if !s.rollback {
		value += ", with a soak of " + splitSoak(tc).String()
	}
	line := fmt.Sprintf("spec.etcd.dedicated of tenant %s is now %s.", tc.Name, value)
	switch {
	case s.dryRun:
		line = fmt.Sprintf("Dry run: spec.etcd.dedicated of tenant %s would be %s.", tc.Name, value)
	case !s.waiting.Wait:
	case s.rollback:
		if err := etcdops.AwaitSplitRollback(ctx, c, tc, s.resource, cli.Progress(cmd)); err != nil {
			return cli.Result{}, err
		}
		line = fmt.Sprintf("Tenant %s stores %s in its main etcd.", tc.Name, s.resource)
	default:
		cli.Progress(cmd)(line + " Waiting for the new etcd to start.")
		migration, err := etcdops.AwaitSplit(ctx, c, tc, s.resource, cli.Progress(cmd))
		if err != nil {
			return cli.Result{}, err
		}
		return migrationResult(migration), nil
	}
	return cli.Result{Data: cli.WithKind(tc), Text: func(out *render.Text) { out.Linef("%s", line) }}, nil
}
