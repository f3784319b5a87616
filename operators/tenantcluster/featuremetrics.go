package tenantcluster

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// These series exist only while they are 1, so that a healthy fleet adds none.
var (
	tenantFeatureNotReady = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_tenant_feature_not_ready",
		Help: "1 while the tenant's condition AddonsReady, Exposed or EtcdGatewayReady is False, unless for lack of nodes.",
	}, []string{"namespace", "name", "condition"})
	tenantOperation = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_tenant_operation_in_progress",
		Help: "1 while an upgrade that has left the queue, or a rotation, is unfinished; absent otherwise.",
	}, []string{"namespace", "name", "operation"})
)

func init() { metrics.Registry.MustRegister(tenantFeatureNotReady, tenantOperation) }

// measureFeatures publishes the state of a tenant's optional parts. A tenant without a status has no series.
func measureFeatures(tc *v1alpha1.TenantCluster) {
	publish := func(gauge *prometheus.GaugeVec, label string, active bool) {
		if active && !tc.Spec.Hibernate {
			gauge.WithLabelValues(tc.Namespace, tc.Name, label).Set(1)
		} else {
			gauge.DeleteLabelValues(tc.Namespace, tc.Name, label)
		}
	}
	for _, condition := range []string{
		v1alpha1.AddonsReadyCondition, v1alpha1.ExposedCondition, v1alpha1.EtcdGatewayReadyCondition,
	} {
		c := apimeta.FindStatusCondition(tc.Status.Conditions, condition)
		publish(tenantFeatureNotReady, condition, c != nil && c.Status == metav1.ConditionFalse && c.Reason != "NoNodes")
	}
	upgrade := tc.Status.Upgrade
	publish(tenantOperation, "upgrade", upgrade != nil && !slices.Contains([]v1alpha1.UpgradePhase{
		v1alpha1.UpgradePreflight, v1alpha1.UpgradeQueued, v1alpha1.UpgradeCompleted, v1alpha1.UpgradeCanceled,
	}, upgrade.Phase))
	publish(tenantOperation, "rotation", slices.ContainsFunc(tc.Status.Rotations, func(r v1alpha1.RotationStatus) bool {
		return r.Phase != v1alpha1.RotationCompleted
	}))
}
