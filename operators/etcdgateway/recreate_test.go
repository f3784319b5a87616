package etcdgateway

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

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
