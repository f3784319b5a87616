// Package telemetry exports the metrics of tenants.
package telemetry

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/gauges"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// statusGauges are set by every reconcile, and probeGauges only if the API was probed.
var statusGauges, probeGauges gauges.Set

var (
	tenantReady = statusGauges.Declare("metapilot_tenant_ready",
		"1 if the tenant's control plane is serving, else 0. Unlike Ready, it stays 1 while a serving tenant is stalled. "+
			"Absent while the tenant hibernates.")
	tenantHibernated = statusGauges.Declare("metapilot_tenant_hibernated",
		"1 while the tenant's pods are stopped, or being stopped, by spec.hibernate; else absent.")
	tenantStalled = statusGauges.Declare("metapilot_tenant_stalled",
		"1 if the tenant is Stalled and needs a user, else 0.")
	tenantNotAfter = statusGauges.Declare("metapilot_tenant_certificate_not_after_timestamp_seconds",
		"Earliest expiry time of the tenant's leaf certificates, in Unix seconds.")
	tenantDatabase = probeGauges.Declare("metapilot_tenant_etcd_database_bytes",
		"Database size of the tenant's largest etcd member, in bytes.")
	tenantFeatureNotReady = statusGauges.Declare("metapilot_tenant_feature_not_ready",
		"1 while the tenant's condition AddonsReady, Exposed or EtcdGatewayReady is False, unless for lack of nodes.", "condition")
	tenantOperation = statusGauges.Declare("metapilot_tenant_operation_in_progress",
		"1 while an upgrade that has left the queue, or a rotation, is unfinished; absent otherwise.", "operation")
	canarySeconds = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "metapilot_tenant_canary_seconds",
		Help:    "Latency of successful canary probes (write, read and watch) through the tenants' Services, in seconds.",
		Buckets: prometheus.ExponentialBuckets(0.005, 2, 11),
	})
)

func init() { metrics.Registry.MustRegister(canarySeconds) }

// RecordMetrics publishes the state of a tenant. It reads the tenant's EtcdClusters from the cache.
func RecordMetrics(ctx context.Context, cache client.Reader, tc *v1alpha1.TenantCluster, probe plan.Function) {
	series := statusGauges.For(tc)
	defer series.Publish()
	if tc.Asleep() {
		series.Add(tenantHibernated, 1)
	} else {
		series.AddBool(tenantReady, plan.Serving(tc.Status.Conditions))
	}
	series.AddBool(tenantStalled, apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.StalledCondition))
	if all := tc.Status.Certificates; len(all) > 0 {
		first := slices.MinFunc(all, func(a, b v1alpha1.CertificateStatus) int { return a.NotAfter.Compare(b.NotAfter.Time) })
		series.Add(tenantNotAfter, float64(first.NotAfter.Unix()))
	}
	if !tc.Asleep() {
		addFeatureSeries(series, &tc.Status)
	}
	if !probe.Asked { // The API was not probed.
		return
	}
	if probe.Fault == "" {
		canarySeconds.Observe(probe.Took.Seconds())
	}
	var largest int64
	for _, name := range tc.ServingEtcdClusters() {
		var ec v1alpha1.EtcdCluster
		if cache.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: name}, &ec, client.UnsafeDisableDeepCopy) == nil {
			largest = max(largest, agentrun.LargestDatabase(&ec))
		}
	}
	probeSeries := probeGauges.For(tc)
	probeSeries.Add(tenantDatabase, float64(largest))
	probeSeries.Publish()
}

// addFeatureSeries adds series only while they are 1, so that a healthy fleet has none.
func addFeatureSeries(series *gauges.Batch, status *v1alpha1.TenantClusterStatus) {
	for _, condition := range []string{v1alpha1.AddonsReadyCondition, v1alpha1.ExposedCondition, v1alpha1.EtcdGatewayReadyCondition} {
		c := apimeta.FindStatusCondition(status.Conditions, condition)
		if c != nil && c.Status == metav1.ConditionFalse && c.Reason != "NoNodes" {
			series.Add(tenantFeatureNotReady, 1, condition)
		}
	}
	if status.Upgrade.InProgress() {
		series.Add(tenantOperation, 1, "upgrade")
	}
	if slices.ContainsFunc(status.Rotations, func(r v1alpha1.RotationStatus) bool { return r.Phase != v1alpha1.RotationCompleted }) {
		series.Add(tenantOperation, 1, "rotation")
	}
}

// Forget removes the metrics of a deleted tenant.
func Forget(key client.ObjectKey) {
	statusGauges.Forget(key)
	probeGauges.Forget(key)
}
