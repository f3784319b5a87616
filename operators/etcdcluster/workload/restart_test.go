package workload_test

import (
	"context"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// restartChecker fails the test if a ready member is deleted while the membership controller may still evict another.
type restartChecker struct {
	client.Client
	t         *testing.T
	apiReader client.Reader
}

func (c restartChecker) Delete(ctx context.Context, o client.Object, opts ...client.DeleteOption) error {
	if pod, isPod := o.(*corev1.Pod); isPod && etcdset.ReadPod(pod).Ready {
		var ec v1alpha1.EtcdCluster
		err := c.apiReader.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: name}, &ec)
		if err == nil && ec.DeletionTimestamp == nil && !ec.Status.RollingOut {
			c.t.Errorf("%s/%s is restarted before status.rollingOut is stored", pod.Namespace, pod.Name)
		}
	}
	return c.Client.Delete(ctx, o, opts...)
}

// A request for a restart changes no template, so the reconcile that first sees it could already act on it.
func testRequestedRestart(t *testing.T, c *cluster) {
	c.create(1)
	c.await(plan.UpToDateReason, "")
	pod := &corev1.Pod{ObjectMeta: c.meta("db-0")}
	request := []byte(`{"metadata": {"annotations": {"` + etcdset.ResizeAnnotation + `": "true"}}}`)
	must(t, c.client.Patch(t.Context(), pod, client.RawPatch(types.MergePatchType, request)))
	requested := pod.UID
	etcdtest.Eventually(t, func(context.Context) error {
		if err := c.get(pod); err != nil || pod.UID == requested {
			return errors.Join(err, errors.New("the member has not been restarted"))
		}
		return nil
	})
	c.await(plan.UpToDateReason, "")
}
