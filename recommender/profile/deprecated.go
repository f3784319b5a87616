package profile

import (
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/cache"
)

// Deprecated: use WorkloadReconciler.
type Keeper = WorkloadReconciler

// Deprecated: use CacheOptions.
func Cached(selector labels.Selector) cache.Options { return CacheOptions(selector) }

// Deprecated: use ExtraKind.
func Other(kind schema.GroupVersionKind) Kind { return ExtraKind(kind) }
