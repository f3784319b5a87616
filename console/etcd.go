package console

import (
	"net/http"
	"slices"

	toolscache "k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/scaler/explain"
)

func etcdClusters(r *request) (any, error) {
	return list(r, func(reg *region) *store { return reg.etcdClusters }, nameOrder[*v1alpha1.EtcdCluster])
}

func isFailing(f v1alpha1.EtcdFeature) bool { return f.State == "Failing" }

// withFailingFeature turns the headline into a warning if a backup or inspection fails, which no condition reports.
func withFailingFeature(h headline, cluster *v1alpha1.EtcdCluster) headline {
	i := slices.IndexFunc(cluster.Status.Features, isFailing)
	if i < 0 || h.Severity >= explain.Warning {
		return h
	}
	feature := cluster.Status.Features[i]
	return headline{Severity: explain.Warning, Summary: feature.Name + " failing", Reason: feature.Message}
}

// etcdView is the detail page of an EtcdCluster. A list is null if its kind could not be read.
type etcdView struct {
	listed[*v1alpha1.EtcdCluster]
	Mode        string                             `json:"mode"`
	Tenant      string                             `json:"tenant,omitempty"`
	Inspections []listed[*v1alpha1.EtcdInspection] `json:"inspections"`
	Backups     []listed[*v1alpha1.EtcdBackup]     `json:"backups"`
	Restores    []listed[*v1alpha1.EtcdRestore]    `json:"restores"`
	Migrations  []listed[*v1alpha1.EtcdMigration]  `json:"migrations"`
	Mirrors     []listed[*v1alpha1.EtcdMirror]     `json:"mirrors"`
}

func etcdCluster(r *request) (any, error) {
	cluster, err := get(r, &v1alpha1.EtcdCluster{})
	if err != nil {
		return nil, err
	}
	for _, s := range r.region().etcdRelated {
		s.start()
	}
	for _, s := range r.region().etcdRelated {
		if err := s.startAndCheckSynced(); err != nil && toAPIError(err).status == http.StatusServiceUnavailable {
			return nil, err // It is still loading.
		}
	}
	ref := v1alpha1.EtcdClusterRef{Name: r.key.Name}
	return etcdView{
		listed: cluster, Mode: etcdops.Mode(cluster.Object), Tenant: cluster.Object.TenantName(),
		Inspections: related(r, "EtcdInspection", func(o *v1alpha1.EtcdInspection) bool { return o.Spec.ClusterRef == ref }),
		Backups:     related(r, "EtcdBackup", func(o *v1alpha1.EtcdBackup) bool { return o.Spec.ClusterRef == ref }),
		Restores:    related(r, "EtcdRestore", func(o *v1alpha1.EtcdRestore) bool { return o.Spec.ClusterRef == ref }),
		Migrations: related(r, "EtcdMigration", func(o *v1alpha1.EtcdMigration) bool {
			return o.Spec.Source == ref || o.Spec.Target == ref
		}),
		Mirrors: related(r, "EtcdMirror", func(o *v1alpha1.EtcdMirror) bool {
			return o.Spec.Source == ref || o.Spec.Target == ref
		}),
	}, nil
}

// related returns the matching objects of the request's namespace, newest first. If the viewer or the console may not
// list them, it warns and returns nil. A kind whose CRD is not installed has no objects.
func related[T objectWithConditions](r *request, kind string, matches func(T) bool) []listed[T] {
	s := r.region().etcdRelated[kind]
	err := r.authorizeList(s)
	if err == nil {
		err = s.startAndCheckSynced()
	}
	if err != nil && toAPIError(err).status != http.StatusNotFound {
		r.warn("%ss are not shown: %v", kind, err)
		return nil
	}
	found := []listed[T]{}
	for _, o := range lookup[T](s, toolscache.NamespaceIndex, r.key.Namespace) {
		if matches(o) {
			found = append(found, withHeadline(r.region(), o))
		}
	}
	slices.SortFunc(found, func(a, b listed[T]) int { return newestFirst(a.Object, b.Object) })
	return found
}
