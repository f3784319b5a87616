package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// splitting is a serving tenant whose etcd for pods has formed and is not routed.
func splitting(phase string, moved bool) *world {
	w := servingWithPodsEtcd(v1alpha1.DedicatedEtcd{Initialized: true, Moved: moved})
	t := w.o.Tenant
	t.Spec.Etcd.Dedicated = []v1alpha1.DedicatedResource{"pods"}
	t.Status.Conditions = nil
	for _, kind := range tenant.ServingConditions {
		t.Status.Conditions = append(t.Status.Conditions, tenant.ConditionTrue(kind, "Serving", ""))
	}
	w.o.EtcdCluster = newEtcdCluster(t, "")
	w.o.EtcdCluster.Status.Gateway = &v1alpha1.EtcdGatewayStatus{}
	w.o.DedicatedEtcd.Clusters = map[v1alpha1.DedicatedResource]ObservedEtcd{
		"pods": {Found: true, Cluster: newEtcdCluster(t, "pods")},
	}
	if moved {
		w.o.EtcdCluster.Status.Gateway.Routes = []v1alpha1.EtcdGatewayRoute{{Prefix: "/registry/pods/", Cluster: "demo-pods"}}
	}
	if phase != "" {
		m := splitsOf(w.o).Migration("pods")
		m.Status.Phase = phase
		w.o.Split.Migrations = map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration{"pods": m}
	}
	return w
}

func describeSplit(p Plan) string {
	var words []string
	add := func(word string, applies bool) {
		if applies {
			words = append(words, word)
		}
	}
	for _, s := range p.Status.DedicatedEtcds {
		add(s.Name, true)
		add("moved", s.Moved)
		add("routed", s.Routed)
		add("removing", s.Removing)
	}
	add("create", p.Split.Create != nil)
	add("rollback", len(p.Split.Update) > 0 && p.Split.Update[0].Spec.Rollback)
	add("remove", len(p.Split.Remove) > 0)
	if c := tenant.FindCondition(p.Status.Conditions, v1alpha1.StalledCondition); c != nil {
		add(c.Reason, true)
	}
	return strings.Join(words, " ")
}

func TestSplit(t *testing.T) {
	drop := func(o *Observed) { o.Tenant.Spec.Etcd.Dedicated = []v1alpha1.DedicatedResource{} }
	removing := func(o *Observed) { drop(o); o.Tenant.Status.DedicatedEtcds[0].Removing = true }
	for name, test := range map[string]struct {
		phase string
		moved bool
		given func(*Observed)
		want  string
	}{
		"a new resource gets a record first": {given: func(o *Observed) { o.Tenant.Status.DedicatedEtcds = nil }, want: "etcd-pods"},
		"a formed etcd gets its migration":   {want: "etcd-pods create"},
		"a second split waits": {given: func(o *Observed) {
			o.Split.Migrations = map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration{"events": {}}
		}, want: "etcd-pods"},
		"API servers keep their flags during the soak": {"Soaking", true, nil, "etcd-pods moved"},
		"they are routed after it":                     {"CleaningUp", true, nil, "etcd-pods moved routed"},
		"and if the migration is deleted":              {"", true, nil, "etcd-pods moved routed"},
		"and if the gateway is gone":                   {"Soaking", true, func(o *Observed) { o.EtcdCluster.Status.Gateway = nil }, "etcd-pods moved routed"},
		"a refusal stalls the tenant":                  {"Failed", false, nil, "etcd-pods SplitFailed"},
		"dropping the resource rolls back":             {"Soaking", true, drop, "etcd-pods moved rollback"},
		"but not after the soak":                       {"CleaningUp", true, drop, "etcd-pods moved routed DedicatedEtcdsFixed"},
		"a committed rollback clears the record": {"RollbackVerifying", true, func(o *Observed) {
			o.Split.Migrations["pods"].Status.RollbackCutover, o.EtcdCluster.Status.Gateway = &v1alpha1.EtcdMigrationCutover{}, nil
		}, "etcd-pods"},
		"a backend of the gateway is not removed": {given: func(o *Observed) {
			drop(o)
			o.EtcdCluster.Status.Gateway.Backends = []v1alpha1.EtcdGatewayBackend{{Cluster: "demo-pods"}}
		}, want: "etcd-pods"},
		"nor any etcd before the gateway has reported": {given: func(o *Observed) {
			drop(o)
			o.EtcdCluster.Status.Gateway = nil
			o.EtcdGateway.Gateways = map[string]ObservedEtcdGateway{Etcd: {Deployed: true, InTemplate: true}}
		}, want: "etcd-pods"},
		"the removal is recorded first": {"RolledBack", false, drop, "etcd-pods removing"},
		"and then carried out":          {"RolledBack", false, removing, "etcd-pods removing remove"},
		"until nothing is left": {given: func(o *Observed) {
			removing(o)
			o.DedicatedEtcd.Clusters["pods"] = ObservedEtcd{Claims: &Claims{}}
		}},
	} {
		w := splitting(test.phase, test.moved)
		if test.given != nil {
			test.given(&w.o)
		}
		if got := describeSplit(Decide(w.o, w.c)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestNewEtcdGetsOnlyFlagsThatTheMainOneHasAccepted(t *testing.T) {
	for spec, wantCreated := range map[string]bool{
		"etcd: {dedicated: [pods]}": true,
		"etcd: {dedicated: [pods], extraArgs: [{name: auto-compaction-mode, value: never}]}": false,
	} {
		w := worldWithPodsEtcd(t, "etcd: {dedicated: [pods]}")
		w.o.Tenant.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{Name: "etcd-pods", Resource: "pods"}}
		w.o.Pods = slices.DeleteFunc(w.o.Pods, func(p Pod) bool { return p.Component == "etcd-pods" })
		w.o.DedicatedEtcd.Clusters["pods"] = ObservedEtcd{Cluster: newEtcdCluster(w.o.Tenant, "pods")}
		w.configure(t, spec)
		if _, created := templatesOf(Decide(w.o, w.c))["etcd-pods"]; created != wantCreated {
			t.Errorf("%s: the StatefulSet is created: %t", spec, created)
		}
	}
}

func TestStalledSplitIsReportedOnTheTenant(t *testing.T) {
	w := splitting("Soaking", true)
	w.o.Split.Migrations["pods"].Status.Conditions = []metav1.Condition{
		tenant.ConditionTrue(v1alpha1.StalledCondition, "GatewayUnavailable", "set its spec.gateway again"),
	}
	if wait := Decide(w.o, w.c).Split.wait; !strings.Contains(wait, "EtcdMigration demo-pods") || !strings.Contains(wait, "spec.gateway") {
		t.Errorf("the split is %q", wait)
	}
}

func TestMigratedTenantIsSplitFromTheClusterThatServesIt(t *testing.T) {
	migrated := func() *world {
		w := splitting("", false)
		w.o.EtcdCluster.Status.Gateway.Routes = []v1alpha1.EtcdGatewayRoute{{Cluster: "next"}}
		w.o.Split.Targets = map[string]*v1alpha1.EtcdCluster{"next": {}}
		return w
	}
	w := migrated()
	if m := Decide(w.o, w.c).Split.Create; m == nil || m.Spec.Source.Name != "next" {
		t.Errorf("got the migration %+v", m)
	}

	w = migrated()
	gateway := w.o.EtcdCluster.Status.Gateway
	gateway.Routes = append(gateway.Routes, v1alpha1.EtcdGatewayRoute{Prefix: "/registry/pods/", Cluster: "next"})
	if got := describeSplit(Decide(w.o, w.c)); got != "etcd-pods create" {
		t.Errorf("with the route that an earlier rollback has left: got %q", got)
	}
}

func TestGatewayMayReachItsBackends(t *testing.T) {
	w := splitting("", false)
	tc := w.o.Tenant
	tc.Spec.NetworkPolicy = &v1alpha1.TenantNetworkPolicy{}
	for endpoint, want := range map[string]string{
		"https://etcd-pods-0.etcd-pods." + Namespace(tc) + ".svc:2379": "",
		"https://next-0.next." + tc.Namespace + ".svc:2379":            "metapilot.io/etcd-cluster: next",
		"https://[2001:db8::1]:12379":                                  "2001:db8::1/128",
		"https://etcd.example.com:4001":                                "4001",
	} {
		w.o.EtcdCluster.Status.Gateway.Backends = []v1alpha1.EtcdGatewayBackend{{Cluster: "next", Endpoints: []string{endpoint}}}
		got := ""
		if wanted, _ := netpol.BackendObjects(policiesOf(w.o)); len(wanted) > 0 {
			rules := wanted[0].(*networkingv1.NetworkPolicy).Spec.Egress
			got = fmt.Sprint(rules[len(rules)-1].To, rules[len(rules)-1].Ports[0].Port)
		}
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got the rule %s, want one with %q", endpoint, got, want)
		}
	}
}

func TestUpgradeAndSplitNeverStartTogether(t *testing.T) {
	w := splitting("", false)
	w.o.Tenant.Status.Version, w.o.Tenant.Spec.Version = w.o.Tenant.Spec.Version, "v1.36.9"
	p := Decide(w.o, w.c)
	if p.Status.Upgrade.InProgress() || p.Split.Create == nil {
		t.Fatalf("one change of the spec gives the upgrade %+v and the split %+v", p.Status.Upgrade, p.Split)
	}
	w.o.Split.Migrations = map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration{"pods": p.Split.Create}
	if failed := upgrade.CheckOperations(runningOperations(w.o)); len(failed) != 1 || failed[0].Name != v1alpha1.CheckMigration {
		t.Errorf("during the split, the upgrade's checks find %+v", failed)
	}
	w.o.Split.Migrations, w.o.Tenant.Status.Upgrade = nil, p.Status.Upgrade
	w.o.Tenant.Status.Upgrade.Phase = v1alpha1.UpgradeAPIServers
	if p = Decide(w.o, w.c); p.Split.Create != nil || !strings.Contains(p.Split.wait, "upgrade") {
		t.Errorf("during the upgrade, the split is %+v", p.Split)
	}
}

func TestHibernationWaitsForASplit(t *testing.T) {
	w := splitting("Copying", false)
	w.o.Tenant.Spec.Hibernate = true
	s := Decide(w.o, w.c).Status
	names := func(c metav1.Condition) bool {
		return strings.Contains(c.Message, "waiting for EtcdMigration demo-pods")
	}
	if s.Hibernation != nil || !slices.ContainsFunc(s.Conditions, names) {
		t.Errorf("got %+v and %+v", s.Hibernation, s.Conditions)
	}
}
