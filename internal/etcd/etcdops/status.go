// Package etcdops has the operations that a user runs on the etcd fleet from outside the operator: reading the status,
// reaching the members, requesting a snapshot and restoring. It prints nothing.
package etcdops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// GetCluster reads an EtcdCluster.
func GetCluster(ctx context.Context, c client.Reader, key client.ObjectKey) (*v1alpha1.EtcdCluster, error) {
	ec := &v1alpha1.EtcdCluster{}
	switch err := c.Get(ctx, key, ec); {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("EtcdCluster %s not found in namespace %s; metapilot etcd status -A lists all",
			key.Name, key.Namespace)
	case err != nil:
		return nil, fmt.Errorf("reading EtcdCluster %s: %w", key, err)
	}
	return ec, nil
}

// Mode returns tenant, managed or imported.
func Mode(ec *v1alpha1.EtcdCluster) string {
	switch {
	case ec.Spec.Tenant != nil:
		return "tenant"
	case ec.Spec.Managed != nil:
		return "managed"
	}
	return "imported"
}

// Related are the objects that refer to an EtcdCluster.
type Related struct {
	Backups     []v1alpha1.EtcdBackup
	Restores    []v1alpha1.EtcdRestore
	Inspections []v1alpha1.EtcdInspection
	// RoutedFrom names the EtcdClusters whose gateways send clients to this one.
	RoutedFrom []string
	// LastCutover is the EtcdMigration that has most recently moved all data from or to the cluster, or nil.
	LastCutover *v1alpha1.EtcdMigration
}

// GetRelated reads the objects that refer to an EtcdCluster. Restores are ordered from the newest.
func GetRelated(ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster) (Related, error) {
	backups, backupsErr := listBackups(ctx, c, ec)
	inspections, inspectionsErr := listInspections(ctx, c, ec)
	var list v1alpha1.EtcdRestoreList
	restoresErr := c.List(ctx, &list, client.InNamespace(ec.Namespace))
	restores := slices.DeleteFunc(list.Items, func(r v1alpha1.EtcdRestore) bool { return r.Spec.ClusterRef.Name != ec.Name })
	slices.SortStableFunc(restores, func(a, b v1alpha1.EtcdRestore) int {
		return b.CreationTimestamp.Compare(a.CreationTimestamp.Time)
	})
	routedFrom, routesErr := listRoutedFrom(ctx, c, ec)
	cutover, cutoverErr := findLastCutover(ctx, c, ec)
	return Related{Backups: backups, Restores: restores, Inspections: inspections, RoutedFrom: routedFrom, LastCutover: cutover},
		errors.Join(backupsErr, inspectionsErr, restoresErr, routesErr, cutoverErr)
}

func listRoutedFrom(ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster) (names []string, _ error) {
	var list v1alpha1.EtcdClusterList
	err := c.List(ctx, &list, client.InNamespace(ec.Namespace))
	for i := range list.Items {
		if list.Items[i].RoutedTo("") == ec.Name {
			names = append(names, list.Items[i].Name)
		}
	}
	return names, err
}

// findLastCutover ignores cutovers from before the EtcdCluster was created, because it may have other data now.
func findLastCutover(ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster) (last *v1alpha1.EtcdMigration, _ error) {
	var list v1alpha1.EtcdMigrationList
	err := c.List(ctx, &list, client.InNamespace(ec.Namespace))
	since := ec.CreationTimestamp.Time
	for i := range list.Items {
		m := &list.Items[i]
		involved := m.Spec.Resource == "" && (m.Spec.Source.Name == ec.Name || m.Spec.Target.Name == ec.Name)
		undone := m.Status.RollbackCutover != nil || m.Status.Phase == v1alpha1.MigrationRolledBack
		if involved && !undone && m.Status.Cutover != nil && m.Status.Cutover.Time.After(since) {
			last, since = m, m.Status.Cutover.Time.Time
		}
	}
	return last, err
}

func listBackups(ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster) ([]v1alpha1.EtcdBackup, error) {
	var list v1alpha1.EtcdBackupList
	err := c.List(ctx, &list, client.InNamespace(ec.Namespace))
	return slices.DeleteFunc(list.Items, func(b v1alpha1.EtcdBackup) bool { return b.Spec.ClusterRef.Name != ec.Name }), err
}

func listInspections(ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster) ([]v1alpha1.EtcdInspection, error) {
	var list v1alpha1.EtcdInspectionList
	err := c.List(ctx, &list, client.InNamespace(ec.Namespace))
	return slices.DeleteFunc(list.Items, func(i v1alpha1.EtcdInspection) bool {
		return i.Spec.ClusterRef.Name != ec.Name
	}), err
}

// InspectionSpec returns the settings for an inspection on demand: all checks, with the key prefix and the thresholds
// of the cluster's first EtcdInspection, if it has one.
func InspectionSpec(ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster) (v1alpha1.EtcdInspectionSpec, error) {
	inspections, err := listInspections(ctx, c, ec)
	if len(inspections) == 0 {
		return v1alpha1.EtcdInspectionSpec{}, err
	}
	return v1alpha1.EtcdInspectionSpec{
		KeyPrefix: inspections[0].Spec.KeyPrefix, Thresholds: inspections[0].Spec.Thresholds,
	}, err
}
