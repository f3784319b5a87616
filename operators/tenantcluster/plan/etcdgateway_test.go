package plan

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func clusterWithGateway(specified bool, phase v1alpha1.EtcdGatewayPhase) *v1alpha1.EtcdCluster {
	c := &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}}
	if specified {
		c.Spec.Gateway = &v1alpha1.EtcdGateway{}
	}
	if phase != "" {
		c.Status.Gateway = &v1alpha1.EtcdGatewayStatus{Phase: phase, MembersInUse: 5}
	}
	return c
}

func TestAPIServersSwitchToAndFromTheEtcdGateway(t *testing.T) {
	waiting := ObservedEtcdGateway{Deployed: true, DirectPods: 1}
	using := ObservedEtcdGateway{Deployed: true, InTemplate: true, Pods: []string{APIServer + "-0"}}
	for name, c := range map[string]struct {
		cluster *v1alpha1.EtcdCluster
		seen    ObservedEtcdGateway
		uses    bool
		reason  string
		members int32
	}{
		"starting":         {clusterWithGateway(true, v1alpha1.EtcdGatewayPending), waiting, false, "GatewayPending", 0},
		"one replica":      {clusterWithGateway(true, v1alpha1.EtcdGatewayDegraded), waiting, false, "GatewayDegraded", 0},
		"ready":            {clusterWithGateway(true, v1alpha1.EtcdGatewayReady), waiting, true, "Switching", 0},
		"in use":           {clusterWithGateway(true, v1alpha1.EtcdGatewayReady), using, true, "InUse", 5},
		"failed":           {clusterWithGateway(true, v1alpha1.EtcdGatewayPending), using, true, "GatewayPending", 5},
		"hibernating":      {clusterWithGateway(true, v1alpha1.EtcdGatewayStopped), using, true, "GatewayStopped", 5},
		"cluster deleted":  {nil, using, true, "GatewayPending", 3},
		"cluster replaced": {clusterWithGateway(false, ""), using, true, "GatewayPending", 3},
		"removing":         {clusterWithGateway(false, v1alpha1.EtcdGatewayRemoving), using, false, "GatewayRemoving", 5},
		"gone":             {clusterWithGateway(false, ""), ObservedEtcdGateway{InTemplate: true}, false, "GatewayPending", 3},
	} {
		w := newWorld()
		w.o.Tenant.Spec.Etcd.Members = 3
		w.run()
		w.o.EtcdCluster, w.o.EtcdGateway.Gateways = c.cluster, map[string]ObservedEtcdGateway{Etcd: c.seen}
		servers := apiServerFlags(withEffectiveSpec(w.o, w.c))["etcd-servers"]
		if c.uses != (servers == EtcdGatewayURL(EtcdNames(w.o))) || !c.uses && strings.Count(servers, ",") != 2 {
			t.Errorf("%s: --etcd-servers=%s", name, servers)
		}
		status := Decide(w.o, w.c).Status
		got := tenant.FindCondition(status.Conditions, v1alpha1.EtcdGatewayReadyCondition)
		if got == nil || got.Reason != c.reason || status.Etcd.MembersInUse != c.members {
			t.Errorf("%s: got %+v, and %d members in use", name, got, status.Etcd.MembersInUse)
		}
	}
}

func TestDedicatedEtcdHasItsOwnGateway(t *testing.T) {
	w := newWorld()
	w.o.Tenant.Spec.Etcd.Members = 3
	w.run()
	var events v1alpha1.DedicatedEtcdStatus
	events.Resource, events.Routed = v1alpha1.DedicatedEvents, true
	w.o.Tenant.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{events}
	cluster := clusterWithGateway(true, v1alpha1.EtcdGatewayReady)
	cluster.Spec.Tenant.Resource = events.Resource
	w.o.DedicatedEtcd.Clusters = map[v1alpha1.DedicatedResource]ObservedEtcd{events.Resource: {Cluster: cluster}}
	want := "/events#https://etcd-events-gateway." + Namespace(w.o.Tenant) + ".svc:2379"
	if f := apiServerFlags(w.o); f[datastore.OverridesFlag] != want || strings.Contains(f["etcd-servers"], "gateway") {
		t.Fatalf("got %s and %s", f[datastore.OverridesFlag], f["etcd-servers"])
	}
	w.o.Configuration.APIServerArgs = []string{"--" + datastore.OverridesFlag + "=" + want}
	w.o.EtcdGateway.Gateways = map[string]ObservedEtcdGateway{"etcd-events": {Deployed: true, InTemplate: true}}
	if n := etcdOf(w.o, events.Resource).Summary().MembersInUse; n != 5 {
		t.Errorf("%d members are in use, want the gateway's 5", n)
	}
}

func TestRotationWaitsForTheEtcdGateway(t *testing.T) {
	w := newWorld()
	w.run()
	w.o.EtcdCluster = clusterWithGateway(true, v1alpha1.EtcdGatewayReady)
	w.o.EtcdGateway.Gateways = map[string]ObservedEtcdGateway{Etcd: {Deployed: true, CADigest: "new"}}
	for loaded, waits := range map[string]bool{"": true, "old": true, "new": false} {
		w.o.EtcdCluster.Status.Gateway.CADigest = loaded
		if why := rotation.AwaitedPods(rotationsOf(w.o)); strings.Contains(why, "etcd-gateway") != waits {
			t.Errorf("with the CAs %q: %q", loaded, why)
		}
	}
}
