package etcd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
)

// runAll restores all etcds of a tenant. It makes two rounds, because a recreated tenant learns about its dedicated
// etcds only when its main etcd has been restored.
func (r *restoreOptions) runAll(
	cmd *cobra.Command, c client.Client, ec *v1alpha1.EtcdCluster, spec *v1alpha1.EtcdRestoreSpec,
) (cli.Result, error) {
	if ec.TenantName() != ec.Name {
		return cli.Result{}, fmt.Errorf("--all needs the name of a tenant, which %s is not", ec.Name)
	}
	ctx, cancel := r.waiting.Context(cmd)
	defer cancel()
	var all []v1alpha1.EtcdRestore
	for range 2 {
		restores, err := newTenantRestores(ctx, c, client.ObjectKeyFromObject(ec), spec, all)
		if err == nil {
			err = r.runTogether(ctx, cmd, c, restores)
		}
		if err != nil {
			return cli.Result{}, err
		}
		all = append(all, restores...)
	}
	return cli.Result{Data: cli.NewList(all), Text: func(out *render.Text) {
		for i := range all {
			writeRestore(out, &all[i])
		}
	}}, nil
}

// newTenantRestores builds an EtcdRestore for each etcd of the tenant that has none in done. It creates nothing, and
// fails if one of these etcds has no backup.
func newTenantRestores(
	ctx context.Context, c client.Client, key client.ObjectKey, spec *v1alpha1.EtcdRestoreSpec, done []v1alpha1.EtcdRestore,
) (restores []v1alpha1.EtcdRestore, _ error) {
	tc := &v1alpha1.TenantCluster{}
	if err := c.Get(ctx, key, tc); err != nil {
		return nil, fmt.Errorf("reading TenantCluster %s: %w", key, err)
	}
	names := []string{tc.Name}
	for _, record := range tc.Status.DedicatedEtcds {
		if record.Routed || record.Moved { // This dedicated etcd holds the resource's data.
			names = append(names, record.Resource.ClusterName(tc.Name))
		}
	}
	for _, name := range names {
		ec, err := servingCluster(ctx, c, client.ObjectKey{Namespace: key.Namespace, Name: name})
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(done, func(er v1alpha1.EtcdRestore) bool { return er.Spec.ClusterRef.Name == ec.Name }) {
			continue
		}
		er, err := newRestoreUnlessBusy(ctx, c, ec, spec)
		if err != nil {
			return nil, err
		}
		restores = append(restores, *er)
	}
	return restores, nil
}

// newRestoreUnlessBusy builds an EtcdRestore, or fails if another operation, such as a migration or a mirror, is
// writing to the cluster. A dry run is allowed in that case.
func newRestoreUnlessBusy(
	ctx context.Context, c client.Client, ec *v1alpha1.EtcdCluster, spec *v1alpha1.EtcdRestoreSpec,
) (*v1alpha1.EtcdRestore, error) {
	for _, claim := range ec.Status.Operations {
		if !claim.ReadOnly && !spec.DryRun {
			return nil, fmt.Errorf("%s %s is using EtcdCluster %s; wait for it or delete it, then restore again",
				claim.Kind, claim.Name, ec.Name)
		}
	}
	return etcdops.NewRestore(ctx, c, ec, spec)
}

// servingCluster returns an EtcdCluster, or the one to which a migration has moved its data.
func servingCluster(ctx context.Context, c client.Client, key client.ObjectKey) (*v1alpha1.EtcdCluster, error) {
	ec, err := etcdops.GetCluster(ctx, c, key)
	if err != nil || ec.RoutedTo("") == "" {
		return ec, err
	}
	return etcdops.GetCluster(ctx, c, client.ObjectKey{Namespace: key.Namespace, Name: ec.RoutedTo("")})
}

// confirmAndVerify asks the user for confirmation. If there are several restores, it then runs each as a dry run, so
// that one bad backup does not leave the tenant with only some of its etcds restored.
func (r *restoreOptions) confirmAndVerify(
	ctx context.Context, cmd *cobra.Command, c client.Client, restores []v1alpha1.EtcdRestore,
) error {
	if len(restores) == 0 || r.dryRun {
		return nil
	}
	if !r.yes {
		for i := range restores[1:] {
			cli.Progress(cmd)(etcdops.Consequence(&restores[i+1]))
		}
		if err := confirmRestore(cmd, &restores[0]); err != nil {
			return err
		}
	}
	for i := 0; len(restores) > 1 && i < len(restores); i++ {
		if err := verifyRestore(ctx, c, restores[i].DeepCopy(), cli.Progress(cmd)); err != nil {
			return fmt.Errorf("verifying the backup of %s, before any of these %d etcds is changed: %w",
				restores[i].Spec.ClusterRef.Name, len(restores), err)
		}
	}
	return nil
}

// verifyRestore runs a restore as a dry run. If that fails, the EtcdRestore is kept so that its conditions can be read.
func verifyRestore(ctx context.Context, c client.Client, er *v1alpha1.EtcdRestore, progress etcdops.Progress) error {
	er.Spec.DryRun = true
	if err := c.Create(ctx, er, restoreManager); err != nil {
		return err
	}
	progress("Created EtcdRestore " + er.Name + " as a dry run.")
	if _, err := etcdops.AwaitRestore(ctx, c, er, progress); err != nil {
		return err
	}
	if err := c.Delete(ctx, er); client.IgnoreNotFound(err) != nil {
		progress(fmt.Sprintf("The dry run has succeeded, but its EtcdRestore was not deleted: %v", err))
	}
	return nil
}

// runTogether creates all restores before it waits, so that the tenant serves a mix of old and new data only briefly.
func (r *restoreOptions) runTogether(ctx context.Context, cmd *cobra.Command, c client.Client, restores []v1alpha1.EtcdRestore) error {
	if err := r.confirmAndVerify(ctx, cmd, c, restores); err != nil {
		return err
	}
	for i := range restores {
		if err := c.Create(ctx, &restores[i], restoreManager); err != nil {
			return fmt.Errorf("creating the EtcdRestore of %s: %w", restores[i].Spec.ClusterRef.Name, err)
		}
		cli.Progress(cmd)("Created EtcdRestore " + cli.WithKind(&restores[i]).Name + ".")
	}
	for i := 0; r.waiting.Wait && i < len(restores); i++ {
		er, err := etcdops.AwaitRestore(ctx, c, &restores[i], cli.Progress(cmd))
		if err != nil {
			return err
		}
		restores[i] = *cli.WithKind(er)
	}
	return nil
}
