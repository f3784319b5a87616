package soak

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/soak"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

// rollbackAfter is how long a target takes writes, which the rollback has to copy back.
const rollbackAfter = 15 * time.Second

func (tc *tenant) split(ctx context.Context, o soak.Operation) error {
	return tc.splitUntil(ctx, o.Variant, "0s", v1alpha1.MigrationSucceeded)
}

func (tc *tenant) splitAndRollBack(ctx context.Context, _ soak.Operation) error {
	t, err := tc.object(ctx)
	if err != nil {
		return err
	}
	resource := "leases"
	if t.DedicatedEtcdStatus("leases").Resource != "" {
		resource = "pods"
	}
	if err := tc.splitUntil(ctx, resource, "1h", v1alpha1.MigrationSoaking); err != nil {
		return err
	}
	return steps(func() error { return pause(ctx, rollbackAfter) }, func() error { return tc.withdrawSplit(ctx, resource) })
}

// splitUntil splits a resource, and waits for a phase of its migration. It follows the remedy of SplitFailed: it tries
// again after another operation.
func (tc *tenant) splitUntil(ctx context.Context, resource, soakTime, phase string) error {
	for {
		if err := tc.metapilot(ctx, "etcd", "split", tc.Name, resource, "--soak="+soakTime, "--wait=false"); err != nil {
			return err
		}
		refusal, err := tc.awaitMigration(ctx, tc.Name+"-"+resource, phase, "OperationInProgress")
		if err != nil || refusal == "" {
			return err
		}
		if err := tc.await(ctx, "the remedy for the refused split", func(t *v1alpha1.TenantCluster) bool {
			return stalled(t.Status.Conditions).Reason == v1alpha1.SplitFailedReason
		}); err != nil {
			return err
		}
		if err := tc.withdrawSplit(ctx, resource); err != nil {
			return err
		}
	}
}

func (tc *tenant) withdrawSplit(ctx context.Context, resource string) error {
	name := tc.Name + "-" + resource
	return steps(
		func() error {
			return tc.metapilot(ctx, "etcd", "split", tc.Name, resource, "--rollback", "--wait=false")
		},
		func() error {
			return retry(ctx, "the removal of the split", func() error {
				left, err := tc.TryKubectl(ctx, "get", "etcdcluster/"+name, "etcdmigration/"+name, "--ignore-not-found", "-o", "name")
				return expect(err == nil && left == "", "%s %v", left, err)
			})
		},
	)
}

// awaitMigration waits for a phase, or returns the reason for which the migration was refused if that is tolerated.
func (tc *tenant) awaitMigration(ctx context.Context, name, phase string, tolerated ...string) (refusal string, err error) {
	err = retry(ctx, fmt.Sprintf("phase %s of EtcdMigration %s", phase, name), func() error {
		m, err := get[v1alpha1.EtcdMigration](ctx, tc, "etcdmigrations/"+name)
		if err != nil {
			return err
		}
		state := m.Status.Phase + ": " + describe(m.Status.Conditions)
		switch reason := stalled(m.Status.Conditions).Reason; {
		case m.Status.Phase == phase:
			return nil
		case m.Status.Phase == v1alpha1.MigrationFailed && slices.Contains(tolerated, reason):
			tc.fleet.logf("EtcdMigration %s is refused: %s", name, state)
			refusal = reason
			return nil
		case m.Finished():
			return check.Violated(operationsEnd, "EtcdMigration %s has ended with %s", name, state)
		}
		return errors.New(state)
	})
	return refusal, err
}

func (tc *tenant) migrate(ctx context.Context, _ soak.Operation) error {
	_, err := tc.migrateUntil(ctx, "0s", v1alpha1.MigrationSucceeded)
	return err
}

func (tc *tenant) migrateAndRollBack(ctx context.Context, _ soak.Operation) error {
	name, err := tc.migrateUntil(ctx, "1h", v1alpha1.MigrationSoaking)
	if err != nil {
		return err
	}
	return steps(
		func() error { return pause(ctx, rollbackAfter) },
		func() error { return tc.patch(ctx, "etcdmigration/"+name, `{"rollback": true}`) },
		func() error { _, err := tc.awaitMigration(ctx, name, v1alpha1.MigrationRolledBack); return err },
		func() error {
			objects := []string{"delete", "--ignore-not-found", "etcdmigration/" + name}
			if backup, err := tc.backupOf(ctx, name); err == nil {
				objects = append(objects, "etcdbackup/"+backup.Name)
			}
			return tc.kubectl(ctx, append(objects, "etcdcluster/"+name)...)
		},
	)
}

// migrateUntil moves the main etcd to a new EtcdCluster, with an EtcdMigration of the same name.
func (tc *tenant) migrateUntil(ctx context.Context, soakTime, phase string) (name string, err error) {
	t, err := tc.object(ctx)
	if err != nil {
		return "", err
	}
	name = fmt.Sprint("target", tc.fleet.next())
	manifests := fmt.Sprintf(`
{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, metadata: {name: %[1]s},
 spec: {managed: {version: v3.6.14, members: 3, deletionPolicy: Delete}}}
---
{apiVersion: metapilot.io/v1alpha1, kind: EtcdMigration, metadata: {name: %[1]s},
 spec: {source: {name: %[2]s}, target: {name: %[1]s}, soak: %[3]s}}`, name, t.ServingEtcdCluster(""), soakTime)
	for {
		if err := tc.create(ctx, tc.Namespace, manifests); err != nil {
			return "", err
		}
		if refusal, err := tc.awaitMigration(ctx, name, phase, "OperationInProgress"); err != nil || refusal == "" {
			return name, err
		}
		// The remedy: wait for the other operation, and create a new EtcdMigration.
		if err := errors.Join(tc.kubectl(ctx, "delete", "etcdmigration", name), pause(ctx, 20*time.Second)); err != nil {
			return "", err
		}
	}
}
