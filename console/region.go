package console

import (
	"context"
	"errors"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/scaler/explain"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

// Region is one meta cluster.
type Region struct {
	Name   string
	Config *rest.Config
	// Namespace limits the lists to one namespace. Empty means all.
	Namespace string
	// SystemNamespace is where Metapilot's controllers run.
	SystemNamespace string
	// Usage is the region's Prometheus. If nil, charts show what WorkloadProfiles and ScalingRecords hold.
	Usage fleetreport.Measurer
	// KvassURL is the address of kvass's status page, as a browser reaches it. Optional.
	KvassURL string
}

// Names of indexes.
const (
	byName   = "name"   // The name in the console's URLs: that of the tenant, for a ClusterScaler.
	byScaler = "scaler" // ScalingRecords by their ClusterScaler.
	byRule   = "rule"   // Like byScaler, but only records of API gateway rules.
	byShard  = "shard"  // TenantClusters by their shard, across namespaces.
)

const leaseInterval = 10 * time.Second

// region is a Region with its client and its informer caches.
type region struct {
	Region
	client                     client.WithWatch // With the console's own credentials.
	tenants, scalers, records  *store
	etcdClusters               *store
	etcdRelated                map[string]*store // By kind.
	nodeGroups, nodeOperations *store
	rows                       rowCache
	downtimes                  atomic.Pointer[map[string]time.Duration] // The cluster-scaler's, by shard.
}

func newRegion(ctx context.Context, o Region) (*region, error) {
	if u, err := url.Parse(o.KvassURL); o.KvassURL != "" && (err != nil || !isWebURL(u)) {
		return nil, errors.New("invalid kvass URL: expected one like https://kvass.example.org, without credentials")
	}
	c, err := newClient(o.Config)
	if err != nil {
		return nil, err
	}
	watch := func(kind string, indexers toolscache.Indexers) *store {
		return newStore(ctx, c, o.Namespace, kind, indexers)
	}
	r := &region{
		Region: o, client: c,
		tenants: watch("TenantCluster", toolscache.Indexers{
			byName:  indexBy((*v1alpha1.TenantCluster).GetName),
			byShard: func(o any) ([]string, error) { return []string{shardlease.ShardOf(o.(*v1alpha1.TenantCluster))}, nil },
		}),
		scalers: watch("ClusterScaler", toolscache.Indexers{byName: indexBy(explain.TargetName)}),
		records: watch("ScalingRecord", toolscache.Indexers{
			byScaler: indexBy(func(r *v1alpha1.ScalingRecord) string { return r.Spec.Scaler }),
			byRule:   indexBy(scalerOfRule),
		}),
		etcdClusters:   watch("EtcdCluster", toolscache.Indexers{}),
		nodeGroups:     watch("NodeGroup", toolscache.Indexers{}),
		nodeOperations: watch("NodeOperation", toolscache.Indexers{}),
		etcdRelated:    map[string]*store{},
	}
	for _, kind := range []string{"EtcdInspection", "EtcdBackup", "EtcdRestore", "EtcdMigration", "EtcdMirror"} {
		r.etcdRelated[kind] = watch(kind, toolscache.Indexers{})
	}
	r.downtimes.Store(&map[string]time.Duration{})
	r.tenants.start()
	r.scalers.start()
	go func() { // The first page needs no ScalingRecords, so they are listed after tenants and scalers.
		if toolscache.WaitForCacheSync(ctx.Done(), r.tenants.informer.HasSynced, r.scalers.informer.HasSynced) {
			r.records.start()
		}
	}()
	go wait.UntilWithContext(ctx, r.checkScalerLease, leaseInterval)
	return r, nil
}

func isWebURL(u *url.URL) bool {
	return (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil
}

func scalerOfRule(r *v1alpha1.ScalingRecord) string {
	if r.Spec.Rule == nil {
		return ""
	}
	return r.Spec.Scaler
}

// checkScalerLease updates the downtime of each cluster-scaler shard from its Lease. An unreadable Lease counts as no
// downtime, because many users may not read the system namespace.
func (r *region) checkScalerLease(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaseInterval)
	defer cancel()
	downtimes := map[string]time.Duration{}
	for _, shard := range append([]string{shardlease.Default}, r.tenants.informer.GetIndexer().ListIndexFuncValues(byShard)...) {
		if _, known := downtimes[shard]; !known {
			downtimes[shard], _ = shardlease.ScalerDowntime(ctx, r.client, r.SystemNamespace, shard)
		}
	}
	r.downtimes.Store(&downtimes)
}

var scheme = sync.OnceValue(func() *runtime.Scheme {
	s := runtime.NewScheme()
	utilruntime.Must(errors.Join(v1alpha1.AddToScheme(s), corev1.AddToScheme(s), coordinationv1.AddToScheme(s),
		authenticationv1.AddToScheme(s), authorizationv1.AddToScheme(s)))
	return s
})

// mapper is static, so that neither a new viewer nor an unreachable region waits for discovery.
var mapper = sync.OnceValue(func() apimeta.RESTMapper {
	m := apimeta.NewDefaultRESTMapper(nil)
	for kind := range scheme().AllKnownTypes() {
		switch kind.Kind {
		case "Namespace", "Node", "SelfSubjectReview", "SelfSubjectAccessReview":
			m.Add(kind, apimeta.RESTScopeRoot)
		default:
			m.Add(kind, apimeta.RESTScopeNamespace)
		}
	}
	return m
})

func newClient(config *rest.Config) (client.WithWatch, error) {
	config = rest.CopyConfig(config)
	config.QPS = -1 // API Priority and Fairness limits the load.
	config.WarningHandlerWithContext = rest.NoWarnings{}
	return client.NewWithWatch(config, client.Options{Scheme: scheme(), Mapper: mapper()})
}
