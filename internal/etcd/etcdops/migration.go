package etcdops

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// RollBackMigration sets spec.rollback of the unfinished migration between two clusters.
func RollBackMigration(ctx context.Context, c client.Client, namespace, source, target string) (*v1alpha1.EtcdMigration, error) {
	var list v1alpha1.EtcdMigrationList
	if err := c.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("listing EtcdMigrations: %w", err)
	}
	i := slices.IndexFunc(list.Items, func(m v1alpha1.EtcdMigration) bool {
		return m.Spec.Source.Name == source && m.Spec.Target.Name == target && !m.Spec.DryRun && !m.Finished()
	})
	if i < 0 {
		return nil, fmt.Errorf("no migration from %s to %s is running or soaking; after the soak, migrate in the other "+
			"direction", source, target)
	}
	m := &list.Items[i]
	if err := c.Patch(ctx, m, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"rollback":true}}`))); err != nil {
		return nil, fmt.Errorf("writing spec.rollback of EtcdMigration %s: %w", m.Name, err)
	}
	return m, nil
}

// AwaitMigration waits until a migration is soaking or has succeeded or, if rollback is set, has been rolled back. It
// fails if the migration ends otherwise or is stalled.
func AwaitMigration(
	ctx context.Context, c client.Reader, created *v1alpha1.EtcdMigration, rollback bool, progress Progress,
) (*v1alpha1.EtcdMigration, error) {
	name := "EtcdMigration " + created.Name
	phasesAfterCutover := []string{v1alpha1.MigrationSoaking, v1alpha1.MigrationCleaningUp, v1alpha1.MigrationSucceeded}
	return await(ctx, c, created, name, progress, func(m *v1alpha1.EtcdMigration) (bool, error) {
		switch phase, cause := m.Status.Phase, stalledMessage(m); {
		case phase == v1alpha1.MigrationFailed:
			return false, fmt.Errorf("%s failed: %s", name, cmp.Or(cause, "see its conditions"))
		case phase == v1alpha1.MigrationRolledBack && !rollback:
			return false, fmt.Errorf("%s was rolled back", name)
		case rollback && slices.Contains(phasesAfterCutover[1:], phase): // Any of them but Soaking.
			return false, fmt.Errorf("%s cannot be rolled back, because its soak has ended", name)
		case rollback && !m.Spec.Rollback: // The tenant's controller has yet to set it.
			return false, nil
		case cause != "":
			return false, fmt.Errorf("%s is stalled in phase %s, and continues once that is resolved: %s", name, phase, cause)
		}
		return m.Finished() || !rollback && slices.Contains(phasesAfterCutover, m.Status.Phase), nil
	})
}

// SplitMigration returns an empty EtcdMigration with the namespace and name of the split of a tenant's resource.
func SplitMigration(tc *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) *v1alpha1.EtcdMigration {
	m := &v1alpha1.EtcdMigration{}
	m.Namespace, m.Name = tc.Namespace, resource.ClusterName(tc.Name)
	return m
}

// AwaitSplit waits for the master-operator to create the EtcdMigration of a resource, and then calls AwaitMigration.
func AwaitSplit(
	ctx context.Context, c client.Reader, requested *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource, progress Progress,
) (*v1alpha1.EtcdMigration, error) {
	m, name := SplitMigration(requested, resource), "tenant "+requested.Name
	var lastWait string
	_, err := await(ctx, c, requested, name, func(string) {}, func(tc *v1alpha1.TenantCluster) (bool, error) {
		switch err := c.Get(ctx, client.ObjectKeyFromObject(m), m); {
		case err == nil:
			return true, nil
		case !slices.Contains(tc.Spec.Etcd.Dedicated, resource):
			return false, fmt.Errorf("spec.etcd.dedicated of %s was changed back; if Git sets it, change it there", name)
		case stalledMessage(tc) != "":
			return false, fmt.Errorf("%s is stalled: %s", name, stalledMessage(tc))
		}
		if wait := splitWait(tc); wait != "" && wait != lastWait {
			lastWait = wait
			progress(wait)
		}
		return false, nil
	})
	if err != nil {
		return nil, err
	}
	return AwaitMigration(ctx, c, m, false, progress)
}

// splitWait returns the operation that keeps a tenant's split from starting, as a line of progress, or "".
func splitWait(tc *v1alpha1.TenantCluster) string {
	c := apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.ReconcilingCondition)
	switch {
	case tc.Status.Hibernation != nil:
		return "the split starts when the tenant has woken from hibernation"
	case c != nil && c.Reason == "SplitWaiting":
		return render.Sanitize(c.Message)
	}
	return ""
}

// AwaitSplitRollback waits until a tenant no longer has the etcd of a resource.
func AwaitSplitRollback(
	ctx context.Context, c client.Reader, requested *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource, progress Progress,
) error {
	m := SplitMigration(requested, resource)
	if err := c.Get(ctx, client.ObjectKeyFromObject(m), m); err == nil && !m.Finished() {
		// The tenant's controller deletes the migration as soon as it has been rolled back.
		if _, err := AwaitMigration(ctx, c, m, true, progress); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	_, err := await(ctx, c, requested, "tenant "+requested.Name, func(string) {}, func(tc *v1alpha1.TenantCluster) (bool, error) {
		record := tc.DedicatedEtcdStatus(resource)
		if record.Routed {
			return false, fmt.Errorf("the split of %s can no longer be rolled back; add them to spec.etcd.dedicated again", resource)
		}
		return record.Resource == "", nil
	})
	return err
}
