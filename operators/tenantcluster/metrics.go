package tenantcluster

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// tenantLabels name a TenantCluster as its ClusterScaler is named in the metrics of the cluster-scaler.
var tenantLabels = []string{"namespace", "name"}

// What is measured of each tenant.
var (
	tenantReady = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_tenant_ready",
		Help: "1 if the tenant's control plane is serving, else 0. Unlike Ready, it stays 1 while a serving tenant is stalled. " +
			"Absent while the tenant hibernates.",
	}, tenantLabels)
	tenantHibernated = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_tenant_hibernated",
		Help: "1 while the tenant's pods are stopped, or being stopped, by spec.hibernate; else absent.",
	}, tenantLabels)
	tenantStalled = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_tenant_stalled",
		Help: "1 if the tenant is Stalled and needs a user, else 0.",
	}, tenantLabels)
	tenantNotAfter = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_tenant_certificate_not_after_timestamp_seconds",
		Help: "Earliest expiry time of the tenant's leaf certificates, in Unix seconds.",
	}, tenantLabels)
	tenantDatabase = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_tenant_etcd_database_bytes",
		Help: "Database size of the tenant's largest etcd member, in bytes.",
	}, tenantLabels)
	canarySeconds = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "metapilot_tenant_canary_seconds",
		Help:    "Latency of successful canary probes (write, read and watch) through the tenants' Services, in seconds.",
		Buckets: prometheus.ExponentialBuckets(0.005, 2, 11),
	})
)

func init() {
	metrics.Registry.MustRegister(tenantReady, tenantHibernated, tenantStalled, tenantNotAfter, tenantDatabase, canarySeconds)
}

// measure publishes what was seen of a tenant.
func measure(tc *v1alpha1.TenantCluster, f plan.Function) {
	ready := 0.0
	if plan.Serving(tc.Status.Conditions) {
		ready = 1
	}
	if tc.Asleep() {
		tenantReady.DeleteLabelValues(tc.Namespace, tc.Name)
		tenantHibernated.WithLabelValues(tc.Namespace, tc.Name).Set(1)
	} else {
		tenantHibernated.DeleteLabelValues(tc.Namespace, tc.Name)
		tenantReady.WithLabelValues(tc.Namespace, tc.Name).Set(ready)
	}
	stalled := 0.0
	if apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.StalledCondition) {
		stalled = 1
	}
	tenantStalled.WithLabelValues(tc.Namespace, tc.Name).Set(stalled)
	if all := tc.Status.Certificates; len(all) > 0 {
		first := slices.MinFunc(all, func(a, b v1alpha1.CertificateStatus) int { return a.NotAfter.Compare(b.NotAfter.Time) })
		tenantNotAfter.WithLabelValues(tc.Namespace, tc.Name).Set(float64(first.NotAfter.Unix()))
	}
	if !f.Asked {
		return
	}
	if f.Fault == "" {
		canarySeconds.Observe(f.Took.Seconds())
	}
	tenantDatabase.WithLabelValues(tc.Namespace, tc.Name).Set(float64(largest(f.Members)))
}

func largest(members []plan.Member) (size int64) {
	for _, m := range members {
		size = max(size, m.DBSize)
	}
	return size
}

// forget takes a tenant that is gone out of the metrics.
func forget(tc *v1alpha1.TenantCluster) {
	for _, gauge := range []*prometheus.GaugeVec{tenantReady, tenantHibernated, tenantStalled, tenantNotAfter, tenantDatabase} {
		gauge.DeleteLabelValues(tc.Namespace, tc.Name)
	}
}
