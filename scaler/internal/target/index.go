package target

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	indexByTarget = "metapilot.io/target"
	// anyWorkload replaces the tenant name in the index key of ClusterScalers for plain workloads. It is no valid name.
	anyWorkload = "*"
)

// Index looks up cached ClusterScalers without copying them. Callers must not modify the results.
type Index struct{ indexer toolscache.Indexer }

// NewIndex adds its index to a store of ClusterScalers.
func NewIndex(indexer toolscache.Indexer) (Index, error) {
	return Index{indexer}, indexer.AddIndexers(toolscache.Indexers{
		indexByTarget: func(o any) ([]string, error) {
			return []string{targetKey(o.(*v1alpha1.ClusterScaler))}, nil
		},
	})
}

// ForTenant returns the ClusterScalers of a TenantCluster.
func (x Index) ForTenant(tenant types.NamespacedName) []*v1alpha1.ClusterScaler {
	return x.lookup(tenant.String())
}

// ForWorkloads returns the ClusterScalers that manage plain workloads in a namespace.
func (x Index) ForWorkloads(namespace string) []*v1alpha1.ClusterScaler {
	return x.ForTenant(types.NamespacedName{Namespace: namespace, Name: anyWorkload})
}

// WithSameTarget returns the other ClusterScalers that manage something that cs also manages.
func (x Index) WithSameTarget(cs *v1alpha1.ClusterScaler) []*v1alpha1.ClusterScaler {
	competitors := slices.DeleteFunc(x.lookup(targetKey(cs)), func(other *v1alpha1.ClusterScaler) bool {
		return other.Name == cs.Name || sharedTarget(cs, other) == ""
	})
	slices.SortFunc(competitors, compareNames)
	return competitors
}

// All returns all ClusterScalers, sorted by namespace and name.
func (x Index) All() []*v1alpha1.ClusterScaler {
	all := asScalers(x.indexer.List())
	slices.SortFunc(all, compareNames)
	return all
}

// Len returns the number of ClusterScalers.
func (x Index) Len() int { return len(x.indexer.ListKeys()) }

func (x Index) lookup(key string) []*v1alpha1.ClusterScaler {
	objects, err := x.indexer.ByIndex(indexByTarget, key)
	if err != nil {
		panic(err) // only for an unknown index, and NewIndex has added it
	}
	return asScalers(objects)
}

func asScalers(objects []any) []*v1alpha1.ClusterScaler {
	scalers := make([]*v1alpha1.ClusterScaler, len(objects))
	for i, o := range objects {
		scalers[i] = o.(*v1alpha1.ClusterScaler)
	}
	return scalers
}

func compareNames(a, b *v1alpha1.ClusterScaler) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

func targetKey(cs *v1alpha1.ClusterScaler) string {
	return types.NamespacedName{Namespace: cs.Namespace, Name: cmp.Or(TenantOf(cs), anyWorkload)}.String()
}

// sharedTarget returns the kind and name of an object that both manage, or "".
func sharedTarget(a, b *v1alpha1.ClusterScaler) string {
	if tenant := TenantOf(a); tenant != "" && tenant == TenantOf(b) {
		return "TenantCluster " + tenant
	}
	for _, x := range a.Spec.Workloads {
		for _, y := range b.Spec.Workloads {
			if x.Kind == y.Kind && x.Name == y.Name {
				return x.Kind + " " + x.Name
			}
		}
	}
	return ""
}
