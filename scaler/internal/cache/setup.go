package cache

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
)

const (
	indexByNode   = "spec.nodeName"
	indexByScaler = "spec.scaler"
	indexByBackup = "metapilot.io/backup"
	indexByTarget = "spec.targetRef.name"
	indexByServer = "status.servedBy"
	// readinessTimeout is half of the time that a kubelet waits for a probe by default.
	readinessTimeout = 500 * time.Millisecond
)

// PodsOn selects the cached pods of a node.
func PodsOn(node string) client.ListOption { return client.MatchingFields{indexByNode: node} }

// RecordsOf selects the cached ScalingRecords of a ClusterScaler.
func RecordsOf(scaler string) client.ListOption { return client.MatchingFields{indexByScaler: scaler} }

// AgentsOf selects the cached pods of an EtcdBackup's agent.
func AgentsOf(backup string) client.ListOption { return client.MatchingFields{indexByBackup: backup} }

// TenantsServedBy selects the cached TenantClusters that were migrated to an EtcdCluster.
func TenantsServedBy(cluster string) client.ListOption {
	return client.MatchingFields{indexByServer: cluster}
}

// ProfilesOf selects the cached WorkloadProfiles of the workloads with a name.
func ProfilesOf(workload string) client.ListOption {
	return client.MatchingFields{indexByTarget: workload}
}

// Installed lists which optional CRDs the cluster had at startup.
type Installed struct{ WorkloadProfile, ScalingPolicy bool }

// Discover finds out which optional CRDs are installed.
func Discover(mapper apimeta.RESTMapper) (Installed, error) {
	profiles, profilesErr := isInstalled(mapper, "WorkloadProfile")
	policies, policiesErr := isInstalled(mapper, "ScalingPolicy")
	return Installed{WorkloadProfile: profiles, ScalingPolicy: policies}, errors.Join(profilesErr, policiesErr)
}

func isInstalled(mapper apimeta.RESTMapper, kind string) (bool, error) {
	_, err := mapper.RESTMapping(v1alpha1.GroupVersion.WithKind(kind).GroupKind(), v1alpha1.GroupVersion.Version)
	switch {
	case apimeta.IsNoMatchError(err):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("discovering the %s CRD: %w", kind, err)
	}
	return true, nil
}

// Setup adds the indexes and the readiness check, and starts all informers with the manager. Otherwise a standby replica
// would list some kinds only after it became the leader, which takes minutes in a large fleet. A replica is ready once
// its cache has synced, so a rollout keeps the old leader until then. Setup returns the store of ClusterScalers.
func Setup(ctx context.Context, m ctrl.Manager, installed Installed) (toolscache.Indexer, error) {
	if err := addIndexes(ctx, m.GetFieldIndexer()); err != nil {
		return nil, err
	}
	kinds := []client.Object{
		&corev1.Node{}, &corev1.Namespace{}, &appsv1.Deployment{}, &appsv1.StatefulSet{}, &v1alpha1.TenantCluster{},
		&corev1.ResourceQuota{}, &corev1.LimitRange{}, &autoscalingv2.HorizontalPodAutoscaler{},
	}
	if installed.WorkloadProfile {
		err := m.GetFieldIndexer().IndexField(ctx, &v1alpha1.WorkloadProfile{}, indexByTarget, func(o client.Object) []string {
			return []string{o.(*v1alpha1.WorkloadProfile).Spec.TargetRef.Name}
		})
		if err != nil {
			return nil, err
		}
	}
	if installed.ScalingPolicy {
		kinds = append(kinds, &v1alpha1.ScalingPolicy{})
	}
	for _, kind := range kinds {
		if _, err := m.GetCache().GetInformer(ctx, kind); err != nil { // does not block before the cache has started
			return nil, fmt.Errorf("watching %T: %w", kind, err)
		}
	}
	if err := m.AddReadyzCheck("cache", syncCheck(m.GetCache())); err != nil {
		return nil, err
	}
	return Indexer(ctx, m.GetCache(), &v1alpha1.ClusterScaler{})
}

func addIndexes(ctx context.Context, indexer client.FieldIndexer) error {
	return errors.Join(
		indexer.IndexField(ctx, &corev1.Pod{}, indexByNode, func(o client.Object) []string {
			if node := o.(*corev1.Pod).Spec.NodeName; node != "" {
				return []string{node}
			}
			return nil
		}),
		indexer.IndexField(ctx, &corev1.Pod{}, indexByBackup, func(o client.Object) []string {
			if backup := auxiliary.BackupOf(o.GetLabels()); backup != "" {
				return []string{backup}
			}
			return nil
		}),
		indexer.IndexField(ctx, &v1alpha1.TenantCluster{}, indexByServer, func(o client.Object) []string {
			return o.(*v1alpha1.TenantCluster).MigrationTargets()
		}),
		indexer.IndexField(ctx, &v1alpha1.ScalingRecord{}, indexByScaler, func(o client.Object) []string {
			return []string{o.(*v1alpha1.ScalingRecord).Spec.Scaler}
		}),
	)
}

func syncCheck(informers ctrlcache.Informers) func(*http.Request) error {
	return func(request *http.Request) error {
		ctx, cancel := context.WithTimeout(request.Context(), readinessTimeout)
		defer cancel()
		if !informers.WaitForCacheSync(ctx) {
			return errors.New("the cache has not synced yet; if this persists, the log shows which resource " +
				"cannot be listed")
		}
		return nil
	}
}

// Indexer returns the store of a kind.
func Indexer(ctx context.Context, informers ctrlcache.Informers, kind client.Object) (toolscache.Indexer, error) {
	informer, err := informers.GetInformer(ctx, kind)
	if err != nil {
		return nil, fmt.Errorf("watching %T: %w", kind, err)
	}
	shared, ok := informer.(toolscache.SharedIndexInformer)
	if !ok {
		return nil, fmt.Errorf("the informer of %T is a %T, which has no indexer", kind, informer)
	}
	return shared.GetIndexer(), nil
}
