package cache

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/selection"
	toolscache "k8s.io/client-go/tools/cache"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Options returns the cache options of the cluster-scaler. Objects are trimmed to the fields that decisions read. The
// Deployments and StatefulSets of tenants are not cached at all, because the master-operator resizes them.
func Options() ctrlcache.Options {
	return ctrlcache.Options{
		NewInformer:      newInformer,
		DefaultTransform: Trim,
		ByObject: map[client.Object]ctrlcache.ByObject{
			&appsv1.Deployment{}:  {Label: plainWorkloads()},
			&appsv1.StatefulSet{}: {Label: plainWorkloads()},
		},
	}
}

// plainWorkloads selects the workloads that belong to no TenantCluster.
func plainWorkloads() labels.Selector {
	requirement, err := labels.NewRequirement(v1alpha1.FleetLabel, selection.DoesNotExist, nil)
	if err != nil {
		panic(err) // the label is a constant
	}
	return labels.NewSelector().Add(*requirement)
}

// newInformer returns a standard informer that also trims each page of a list as it arrives. client-go transforms a
// list only once it is complete, so without streaming lists all untrimmed objects would be in memory at startup.
func newInformer(
	source toolscache.ListerWatcher, kind runtime.Object, resync time.Duration, indexers toolscache.Indexers,
) toolscache.SharedIndexInformer {
	if original, ok := source.(*toolscache.ListWatch); ok && original.ListWithContextFunc != nil {
		trimming := *original
		trimming.ListWithContextFunc = func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			page, err := original.ListWithContextFunc(ctx, options)
			if err != nil {
				return nil, err
			}
			return page, trimPage(page)
		}
		source = &trimming
	}
	return toolscache.NewSharedIndexInformer(source, kind, resync, indexers)
}

// trimPage replaces the items of a list with their trimmed versions.
func trimPage(page runtime.Object) error {
	items, err := apimeta.ExtractList(page)
	if err != nil {
		return err
	}
	for i := range items {
		trimmed, err := Trim(items[i])
		if err != nil {
			return err
		}
		items[i] = trimmed.(runtime.Object)
	}
	return apimeta.SetList(page, items)
}
