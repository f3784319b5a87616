package etcdgateway

import (
	"context"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

func (f *fixture) awaitAvailable(want float64) {
	f.t.Helper()
	f.eventually(func(context.Context) error { return checkAvailable(f.cluster.Name, want) })
}

func checkAvailable(cluster string, want float64) error {
	families, err := metrics.Registry.Gather()
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() == "metapilot_etcd_cluster_gateway_available" &&
				m.GetLabel()[0].GetValue() == cluster && m.GetGauge().GetValue() == want {
				return err
			}
		}
	}
	return fmt.Errorf("the metric is not %v", want)
}

// checkMissingTarget needs ready replicas, which stay ready without their backend.
func (f *fixture) checkMissingTarget() {
	route := func(routing etcdgatewayapi.Routing) {
		f.eventually(func(ctx context.Context) error {
			_, err := f.reconciler.Route(ctx, f.cluster, routing)
			return err
		})
	}
	must(f.t, f.Status().Patch(f.t.Context(), f.cluster, client.RawPatch(types.MergePatchType,
		[]byte(`{"status": {"identity": {"id": "prod", "clusterID": "a1", "revision": 1}}}`))))
	f.awaitAvailable(1)
	route(etcdgatewayapi.Routing{
		Backends: []etcdgatewayapi.Backend{{Name: "to-gone", Endpoints: f.cluster.Spec.Imported.Endpoints}},
		Routes:   []etcdgatewayapi.Route{{Backend: "to-gone"}},
	})
	f.awaitAvailable(0)
	route(etcdgatewayapi.Routing{})
	f.awaitAvailable(1)
}

func TestReadyPodIsAvailableWhileTheGatewayCannotBeReconciled(t *testing.T) {
	ec := &v1alpha1.EtcdCluster{ObjectMeta: named("default", "stuck")}
	g := &gateway{Cluster: ec, Routed: true, Problem: "the routes are of another etcd"}
	t.Cleanup(func() { gaugeSet.Forget(client.ObjectKeyFromObject(ec)) })
	for want, ready := range []corev1.ConditionStatus{corev1.ConditionFalse, corev1.ConditionTrue} {
		g.pods = []corev1.Pod{{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}}}}
		g.recordMetrics()
		must(t, checkAvailable(ec.Name, float64(want)))
	}
}

func TestOnlyASwitchingFenceRoutesClients(t *testing.T) {
	for _, switching := range []bool{false, true} {
		fence := etcdgatewayapi.Fence{Committed: true, Switch: switching, Route: &etcdgatewayapi.Route{Backend: "to-new"}}
		if got := routesTo(etcdgatewayapi.Routing{Fences: []etcdgatewayapi.Fence{fence}}, "to-new"); got != switching {
			t.Errorf("got %v for %+v", got, fence)
		}
	}
}

func testBlockedDeletion(f *fixture) {
	f.createCluster("in-use", `{imported: {endpoints: ["http://db.invalid:2379"]}, gateway: {}}`)
	f.patch(fmt.Sprintf(`metadata: {finalizers: [%s]}`, etcdset.DataFinalizer))
	must(f.t, f.Delete(f.t.Context(), f.cluster))
	f.await(v1alpha1.EtcdGatewayPending, "") // The deletion has raised the generation.
}

func testRecreated(f *fixture) {
	importFrom := func(host string) {
		f.createCluster("moved", fmt.Sprintf(`{imported: {endpoints: ["http://%s:2379"]}, gateway: {}}`, host))
		f.await(v1alpha1.EtcdGatewayPending, "")
	}
	importFrom("old.invalid")
	f.eventually(func(ctx context.Context) error {
		_, err := f.reconciler.Route(ctx, f.cluster, etcdgatewayapi.Routing{
			Backends: []etcdgatewayapi.Backend{{Name: "to-next", Endpoints: []string{"http://next.invalid:2379"}}},
			Routes:   []etcdgatewayapi.Route{{Backend: "to-next"}},
		})
		return err
	})
	f.await(v1alpha1.EtcdGatewayPending, "EtcdCluster next")
	configMap := &corev1.ConfigMap{ObjectMeta: named("default", "moved-gateway")}
	f.get(configMap)
	if len(configMap.OwnerReferences) > 0 {
		f.t.Errorf("the route would be garbage-collected with %v", configMap.OwnerReferences)
	}
	for _, tc := range []struct{ host, wantRoute string }{{"old.invalid", "next"}, {"other.invalid", ""}} {
		must(f.t, f.Delete(f.t.Context(), f.cluster))
		importFrom(tc.host)
		if got := f.cluster.RoutedTo(""); got != tc.wantRoute {
			f.t.Errorf("the clients of %s are routed to %q, want %q", tc.host, got, tc.wantRoute)
		}
	}
	f.await(v1alpha1.EtcdGatewayPending, "other endpoints")
	f.get(configMap)
	delete(configMap.Annotations, clusterUIDAnnotation)
	must(f.t, f.Update(f.t.Context(), configMap))
	f.await(v1alpha1.EtcdGatewayPending, "EtcdCluster next")
}
