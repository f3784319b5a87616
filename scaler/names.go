package scaler

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// names finds ClusterScalers without reading them. Most who look for one want to know no more than whom to look at, and the cache makes an object anew each
// time that it is read.
type names struct{ toolscache.Indexer }

const byName = "metapilot.io/whom" // the index that names are found in

// ofWorkloads stands for the TenantCluster of ClusterScalers that have none: no object has such a name.
const ofWorkloads = "*"

func tenantNamed(namespace, name string) string { return namespace + "/" + name }

func turnNamed(turn int) string { return strconv.Itoa(turn) }

// looksAfter is where names has a ClusterScaler by what it looks after.
func looksAfter(cs *v1alpha1.ClusterScaler) string {
	return tenantNamed(cs.Namespace, cmp.Or(TenantOf(cs), ofWorkloads))
}

// called is all that names has a ClusterScaler by: what it looks after, and when it is looked at without a reason.
func called(o any) ([]string, error) {
	cs, is := o.(*v1alpha1.ClusterScaler)
	if !is {
		return nil, fmt.Errorf("a %T among the ClusterScalers", o)
	}
	return []string{looksAfter(cs), turnNamed(int(crc32.ChecksumIEEE([]byte(cs.Name)) % turns))}, nil
}

func namesIn(m ctrl.Manager) (names, error) {
	informer, err := m.GetCache().GetInformer(context.Background(), &v1alpha1.ClusterScaler{}) // waits for nothing before the cache is started
	if err != nil {
		return names{}, fmt.Errorf("watching ClusterScalers: %w", err)
	}
	shared, is := informer.(toolscache.SharedIndexInformer)
	if !is {
		return names{}, fmt.Errorf("the cache's informer is a %T, which has no index", informer)
	}
	return names{shared.GetIndexer()}, shared.AddIndexers(toolscache.Indexers{byName: called})
}

// all returns shallow copies of all ClusterScalers.
func (n names) all() ([]v1alpha1.ClusterScaler, error) {
	objects := n.List()
	all := make([]v1alpha1.ClusterScaler, len(objects))
	for i, o := range objects {
		all[i] = *o.(*v1alpha1.ClusterScaler)
	}
	slices.SortFunc(all, func(a, b v1alpha1.ClusterScaler) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return all, nil
}

func nameOf(key string) types.NamespacedName {
	namespace, name, err := toolscache.SplitMetaNamespaceKey(key)
	if err != nil {
		panic(err) // it is a key of the cache
	}
	return types.NamespacedName{Namespace: namespace, Name: name}
}

// of is whom to look at by one of their names.
func (n names) of(name string) []reconcile.Request {
	keys, err := n.IndexKeys(byName, name)
	if err != nil {
		panic(err) // there is no such index
	}
	all := make([]reconcile.Request, len(keys))
	for i, key := range keys {
		all[i].NamespacedName = nameOf(key)
	}
	return all
}
