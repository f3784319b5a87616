package etcdclusters

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Migrations reads the EtcdMigrations of splits, which move a resource to its own etcd. Until API servers use that etcd
// (Routed), it bypasses the cache, because a missing EtcdMigration allows the etcd to be removed.
func (r Client) Migrations(
	ctx context.Context, records []v1alpha1.DedicatedEtcdStatus,
) (map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration, error) {
	all := map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration{}
	for _, s := range records {
		reader := r.Direct
		if s.Routed {
			reader = r.Client
		}
		m, err := agentrun.Find[v1alpha1.EtcdMigration](ctx, reader, r.key(s.Resource.ClusterName(r.Tenant.Name)))
		if err != nil {
			return nil, err
		}
		isSplit := m != nil && m.Spec.Resource == string(s.Resource) && m.Spec.Target.Name == m.Name
		if isSplit && (!s.Routed || len(m.Finalizers) > 0) {
			all[s.Resource] = m
		}
	}
	return all, nil
}

func (r Client) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: r.Tenant.Namespace, Name: name}
}

// Targets reads the EtcdClusters to which whole etcds were migrated: those that serve the key prefix "", or all keys.
func (r Client) Targets(
	ctx context.Context, main *v1alpha1.EtcdCluster, dedicated map[v1alpha1.DedicatedResource]plan.ObservedEtcd,
) (map[string]*v1alpha1.EtcdCluster, error) {
	all, names := map[string]*v1alpha1.EtcdCluster{}, []string{main.RoutedTo("")}
	for _, etcd := range dedicated {
		names = append(names, etcd.Cluster.RoutedTo(""))
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == "" }) {
		target, err := agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Client, r.key(name))
		if err != nil {
			return nil, err
		}
		if target != nil {
			all[name] = target
		}
	}
	return all, nil
}

// ActOnSplits writes EtcdMigrations and removes unwanted etcds. It reports whether it has updated a migration.
func (r Client) ActOnSplits(ctx context.Context, steps plan.SplitSteps) (changed bool, errs error) {
	if m := steps.Create; m != nil {
		if err := r.Client.Create(ctx, m, client.FieldOwner(metacluster.Owner)); err != nil {
			errs = fmt.Errorf("creating EtcdMigration %s: %w", m.Name, err)
		}
	}
	for _, m := range steps.Update {
		errs = errors.Join(errs, status.IgnoreConflict(r.Client.Update(ctx, m, client.FieldOwner(metacluster.Owner))))
	}
	for _, resource := range steps.Remove {
		errs = errors.Join(errs, r.removeDedicatedEtcd(ctx, resource))
	}
	return len(steps.Update) > 0, errs
}
