// Package nodesnapshot reads the input of package nodeplan.
package nodesnapshot

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

// Read lists the built-in kinds with one reader and Metapilot's with the other. Objects from a cache are not copied.
func Read(ctx context.Context, builtIn, custom client.Reader) (nodeplan.Snapshot, error) {
	var (
		nodes   corev1.NodeList
		pods    corev1.PodList
		budgets policyv1.PodDisruptionBudgetList
		claims  corev1.PersistentVolumeClaimList
		volumes corev1.PersistentVolumeList
		tenants v1alpha1.TenantClusterList
		etcds   v1alpha1.EtcdClusterList
	)
	for _, kind := range []struct {
		name   string
		reader client.Reader
		list   client.ObjectList
	}{
		{"nodes", builtIn, &nodes}, {"pods", builtIn, &pods}, {"PodDisruptionBudgets", builtIn, &budgets},
		{"PersistentVolumeClaims", builtIn, &claims}, {"PersistentVolumes", builtIn, &volumes},
		{"TenantClusters", custom, &tenants}, {"EtcdClusters", custom, &etcds},
	} {
		if err := kind.reader.List(ctx, kind.list, client.UnsafeDisableDeepCopy); err != nil {
			return nodeplan.Snapshot{}, fmt.Errorf("listing %s: %w", kind.name, err)
		}
	}
	return nodeplan.Snapshot{
		Nodes: Pointers(nodes.Items), Pods: Pointers(pods.Items), Budgets: Pointers(budgets.Items),
		Claims: Pointers(claims.Items), Volumes: Pointers(volumes.Items), Tenants: Pointers(tenants.Items),
		EtcdClusters: Pointers(etcds.Items),
	}, nil
}

// Pointers returns a pointer to each item, which is how a Snapshot holds objects.
func Pointers[T any](items []T) []*T {
	all := make([]*T, len(items))
	for i := range items {
		all[i] = &items[i]
	}
	return all
}
