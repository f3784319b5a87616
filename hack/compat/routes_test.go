package compat

import (
	"context"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdgateway"
)

const (
	gatewayFile = "gateway.yaml"
	managedSpec = "managed: {version: v3.6.14, members: 1, storage: {size: 1Gi}}"
	gatewaySpec = `gateway: {presets: [Events], quota: 2Gi, classes: [{name: slow, qps: 5, burst: 10, maxInFlight: 2, maxWait: 3s}],
  rules: [{name: lists, class: slow, priority: 7, prefixes: [/registry/pods/], operations: [Range], keysScannedAbove: 100}]}`
)

// createTargets must precede the routes, as in a migration, because a cluster that is routed to does not start empty.
func (c metaCluster) createTargets() {
	c.runEtcdControllers()
	c.createEtcdCluster("events", "{"+managedSpec+"}")
	c.createEtcdCluster("next", "{"+managedSpec+"}")
}

func (c metaCluster) createSource() *v1alpha1.EtcdCluster {
	return c.createEtcdCluster("source", "{"+managedSpec+", "+gatewaySpec+"}")
}

// awaitRoutes waits until the gateway's controller owns the ConfigMap and reports its routing.
func (c metaCluster) awaitRoutes(ec *v1alpha1.EtcdCluster) *corev1.ConfigMap {
	c.t.Helper()
	configMap := &corev1.ConfigMap{ObjectMeta: named("source-gateway")}
	awaitStatus(c.t, func() *v1alpha1.EtcdGatewayStatus {
		c.await(ec)
		c.await(configMap)
		return ec.Status.Gateway
	}, func(s *v1alpha1.EtcdGatewayStatus) bool {
		return len(configMap.OwnerReferences) > 0 && s != nil && len(s.Routes) > 0 && len(s.Backends) == 2
	})
	return configMap
}

// recordRoutes stores the ConfigMap of a gateway after a split of the events, and at the commit point of a migration.
func recordRoutes(t *testing.T, r release) { r.writeObject(t, gatewayFile, storeRoutes(t)) }

// Other modules cannot set the Reconciler's cache, whose type is internal.
func TestRouterNeedsNoCache(t *testing.T) {
	t.Parallel()
	owners := storeRoutes(t).OwnerReferences
	if last := owners[len(owners)-1]; last.Kind != "Secret" {
		t.Errorf("the routes are owned by %v, want the cluster's CA too", owners)
	}
}

func storeRoutes(t *testing.T) *corev1.ConfigMap {
	c := startMetaCluster(t)
	c.createTargets()
	ec, gateways := c.createSource(), &etcdgateway.Reconciler{Client: c, Direct: c, Clock: clock.RealClock{}}
	etcdtest.Eventually(t, func(ctx context.Context) error {
		router, err := gateways.Router(ctx, ec)
		if err != nil {
			return err
		}
		routing := etcdgatewayapi.Routing{
			Routes: []etcdgatewayapi.Route{{Prefix: eventKeys, Backend: router.BackendName("events"), MinRevision: 1200}},
			Fences: []etcdgatewayapi.Fence{{ID: "cutover", Prefix: podKeys, Deadline: recordedAt, Committed: true, PauseReads: true}},
		}
		for _, name := range []string{"events", "next"} {
			backend := &v1alpha1.EtcdCluster{ObjectMeta: named(name)}
			c.await(backend)
			target, err := etcdaccess.Resolve(ctx, c, backend)
			if err != nil {
				return err
			}
			routing.Backends = append(routing.Backends, router.Backend(backend, target))
		}
		return router.Store(ctx, routing)
	})
	return c.awaitRoutes(ec)
}

// compareRoutes runs the controllers on the stored ConfigMap, and reports what they or a gateway drop from it.
func compareRoutes(t *testing.T, r release) []string {
	c, stored := startMetaCluster(t), &corev1.ConfigMap{}
	c.createTargets()
	c.create(stored, string(r.read(t, gatewayFile)))
	current := c.awaitRoutes(c.createSource())
	return append(configBreaks(t, stored.Data["config.json"], current.Data["config.json"]),
		lost(storedFacts(t, "spec", []byte(stored.Data["spec.json"])), storedFacts(t, "spec", []byte(current.Data["spec.json"])))...)
}

// configBreaks requires that a gateway reads the stored configuration, and finds all of it in the current one.
func configBreaks(t *testing.T, stored, current string) []string {
	before, storedErr := etcdgatewayapi.Parse([]byte(stored))
	after, currentErr := etcdgatewayapi.Parse([]byte(current))
	if err := errors.Join(storedErr, currentErr); err != nil {
		return []string{"cannot be parsed: " + err.Error()}
	}
	if after.Version < before.Version {
		return []string{"the version has fallen, so running gateways ignore the configuration"}
	}
	after.Version = before.Version
	return lost(storedFacts(t, "config", []byte(stored)), jsonFacts(t, "config", after))
}

func TestRouteBreaksAreReported(t *testing.T) {
	var stored corev1.ConfigMap
	must(t, yaml.Unmarshal(newest(t).read(t, gatewayFile), &stored))
	config := stored.Data["config.json"]
	edited := func(old, with string) string { return string(replaced(t, []byte(config), old, with)) }
	mustReport(t, configBreaks(t, edited(`"minRevision":`, `"dropped":`), config), "cannot be parsed")
	mustReport(t, configBreaks(t, config, edited(`"committed":true`, `"committed":false`)), "fences[0].committed")
	mustReport(t, configBreaks(t, config, edited(`"version":`, `"version":-`)), "version has fallen")
}
