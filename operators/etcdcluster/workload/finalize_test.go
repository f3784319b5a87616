package workload_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
)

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
