package scaler_test

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// migratedTenant creates a tenant with a ClusterScaler, whose etcd was migrated to the standalone cluster NAME-next.
func (w *world) migratedTenant(t *testing.T, name string) (member *corev1.Pod) {
	t.Helper()
	cluster, small := name+"-next", size("50m", "96Mi", "512Mi")
	labels := map[string]string{v1alpha1.EtcdClusterLabel: cluster}
	set := &appsv1.StatefulSet{Namespace: "default", Name: cluster, Labels: labels}
	set.Spec.Selector, set.Spec.Template.Labels = &metav1.LabelSelector{MatchLabels: labels}, labels
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "etcd", Image: "example.org/etcd", Resources: small}}
	must(t, w.Create(t.Context(), set))
	member = w.pod(t, "default", cluster+"-0", labels, "etcd", small)
	tc := w.tenantOf(t, name)
	w.tell(t, tc.TenantCluster, func() { tc.Status.Etcd.ServedBy = cluster })
	w.scalerOf(t, name, "{}")
	w.awaitStalled(t, name, "")
	return member
}

// Neither the periodic check nor an alarm runs here, so only the pod's event can start the rescue.
func rescuesAMigrationTarget(t *testing.T, w *world) {
	w.meter.quiet(true)
	defer w.meter.quiet(false)
	member := w.migratedTenant(t, "migrated")
	w.kill(t, member)
	w.awaitInPlace(t, member, "768Mi")
}

func leavesATakenMigrationTargetAlone(t *testing.T, w *world) {
	member := w.migratedTenant(t, "twice-scaled")
	own := w.scalerOf(t, "twice-scaled-next", "{workloads: [{kind: StatefulSet, name: twice-scaled-next, container: etcd}]}")
	w.awaitStalled(t, "twice-scaled", "ClusterScaler twice-scaled-next already manages StatefulSet twice-scaled-next")
	w.kill(t, member)
	w.awaitInPlace(t, member, "768Mi")
	w.awaitRecord(t, "twice-scaled-next", "Up", 1)
	if records := w.records(t, "twice-scaled"); len(records) > 0 {
		t.Errorf("the tenant's ClusterScaler has decided%s", words(records))
	}
	w.remove(t, own)
	w.awaitStalled(t, "twice-scaled", "")
}
