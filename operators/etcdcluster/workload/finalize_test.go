package workload_test

import (
	"context"
	"errors"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
)

// awaitStatefulSetController waits for a sync of the deleted StatefulSet that may still run, and would create its claim
// again. Syncs of one name never overlap, so it waits for that of an empty StatefulSet with the same name.
func (c *cluster) awaitStatefulSetController() {
	c.t.Helper()
	set, labels := &appsv1.StatefulSet{ObjectMeta: c.meta(name)}, map[string]string{"empty": "true"}
	set.Spec.Replicas, set.Spec.Selector, set.Spec.Template.Labels = new(int32(0)), &metav1.LabelSelector{MatchLabels: labels}, labels
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "none", Image: "none"}}
	must(c.t, c.client.Create(c.t.Context(), set))
	etcdtest.Eventually(c.t, func(context.Context) error {
		if err := c.get(set); err != nil || set.Status.ObservedGeneration > 0 {
			return err
		}
		return errors.New("the StatefulSet has no status")
	})
	c.remove(set)
}

func testDeletionOfATarget(t *testing.T, c *cluster) {
	source := &v1alpha1.EtcdCluster{ObjectMeta: c.meta("source"), Spec: v1alpha1.EtcdClusterSpec{
		Imported: &v1alpha1.ImportedEtcd{Endpoints: []string{"http://source.invalid:2379"}},
	}}
	must(t, c.client.Create(t.Context(), source))
	must(t, c.client.Status().Patch(t.Context(), source, client.RawPatch(types.MergePatchType,
		[]byte(`{"status": {"gateway": {"backends": [{"cluster": "db", "endpoints": []}]}}}`))))
	target := &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name)}
	deleteTarget := func() {
		must(t, c.patch(`spec: {managed: {deletionPolicy: Delete}}`))
		c.await(plan.UpToDateReason, "")
		must(t, c.client.Delete(t.Context(), target))
		c.await(workload.InUseReason, "the gateway of EtcdCluster source")
		c.expectKeys(1)
	}
	c.create(1)
	c.await(plan.UpToDateReason, "")
	c.write()
	deleteTarget()

	must(t, c.patch(`spec: {managed: {deletionPolicy: Retain}}`))
	c.awaitGone(target)
	c.deleteCluster()
	c.create(1)
	deleteTarget()

	c.remove(source)
	c.awaitGone(target, &corev1.PersistentVolumeClaim{ObjectMeta: c.meta("data-db-0")})
}
