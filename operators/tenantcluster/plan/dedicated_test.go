package plan

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func TestDedicatedSet(t *testing.T) {
	events := []v1alpha1.DedicatedEtcd{{Resource: "events", Initialized: true, Routed: true}}
	identity := func(o *Observed, all []v1alpha1.DedicatedEtcd) {
		o.Tenant.Spec.Identity = &v1alpha1.TenantIdentity{
			Namespace: Namespace(o.Tenant), Credentials: map[string]string{CA: "a", EtcdClientCA: "b"}, DedicatedEtcds: all,
		}
	}
	for name, test := range map[string]struct {
		given func(*Observed)
		want  string
	}{
		"a new tenant follows the preset": {func(*Observed) {}, "etcd-events etcd-leases etcd-pods"},
		"an empty list means none":        {func(o *Observed) { o.Tenant.Spec.Etcd.Dedicated = []v1alpha1.DedicatedResource{} }, ""},
		"an export keeps its record":      {func(o *Observed) { identity(o, events) }, "etcd-events"},
		"an export without any gets none": {func(o *Observed) { identity(o, nil); o.NamespaceMissing = true }, ""},
		"a serving tenant ignores an edited record": {func(o *Observed) {
			identity(o, events)
			o.Tenant.Status.Initialization.ControlPlaneInitialized = true
		}, ""},
		"a rebuild follows the backup": {func(o *Observed) {
			o.Tenant.Spec.InitialData, o.NamespaceMissing = v1alpha1.InitialDataRestore, true
			o.Copies = []CredentialCopy{{Source: SourceRestored, Namespace: Namespace(o.Tenant), DedicatedEtcds: events}}
		}, "etcd-events"},
		"a rebuild without a bundle follows the spec": {func(o *Observed) {
			o.Tenant.Spec.InitialData, o.NamespaceMissing = v1alpha1.InitialDataRestore, true
		}, "etcd-events etcd-leases etcd-pods"},
	} {
		o := newWorld().o
		o.Tenant.Spec.Preset = v1alpha1.PresetXL
		test.given(&o)
		var got []string
		for _, s := range WithDedicatedEtcds(o).Tenant.Status.DedicatedEtcds {
			got = append(got, s.Name)
			if !s.Routed || s.Initialized != HasHadData(o.Tenant) {
				t.Errorf("%s: %+v", name, s.DedicatedEtcd)
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

// servingWithPodsEtcd is a tenant whose main etcd and API servers run, and that has recorded an etcd for pods.
func servingWithPodsEtcd(record v1alpha1.DedicatedEtcd) *world {
	w := newWorld()
	w.run()
	record.Resource = v1alpha1.DedicatedPods
	w.o.Tenant.Status.Initialization.ControlPlaneInitialized = true
	w.o.Tenant.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{Name: "etcd-pods", DedicatedEtcd: record}}
	return w
}

func TestDedicatedEtcdRefersToNothingOfTheMainOne(t *testing.T) {
	w := servingWithPodsEtcd(v1alpha1.DedicatedEtcd{})
	w.o.Tenant.Spec.Placement = &v1alpha1.Placement{ZoneSpread: v1alpha1.SpreadRequired}
	p := Decide(w.o, w.c)
	i := slices.IndexFunc(p.Objects, func(o metav1.Object) bool {
		_, isSet := o.(*appsv1.StatefulSet)
		return isSet && o.GetName() == "etcd-pods"
	})
	if i < 0 {
		t.Fatalf("no StatefulSet: %+v", p.Status.Conditions)
	}
	raw, err := json.Marshal(p.Objects[i])
	if err != nil {
		t.Fatal(err)
	}
	if found := regexp.MustCompile(`.{40}(:"etcd"|\.etcd\.|etcd-bootstrap|etcd-join)`).Find(raw); found != nil {
		t.Errorf("the StatefulSet has %s", found)
	}
	if _, routed := apiServerFlags(w.o)[datastore.OverridesFlag]; routed || p.DedicatedEtcd.Clusters[0].Bootstrap == nil {
		t.Errorf("an etcd that is added must bootstrap, and not be routed yet: %+v", p.DedicatedEtcd)
	}
}

func TestLossOfADedicatedEtcdStallsTheTenant(t *testing.T) {
	w := servingWithPodsEtcd(v1alpha1.DedicatedEtcd{Initialized: true, Routed: true})
	w.o.DedicatedEtcd.Clusters = map[v1alpha1.DedicatedResource]ObservedEtcd{"pods": {Claims: &Claims{}}}
	p := Decide(w.o, w.c)
	for _, conditionType := range []string{v1alpha1.StalledCondition, v1alpha1.AvailableCondition} {
		c := tenant.FindCondition(p.Status.Conditions, conditionType)
		if c == nil || c.Reason != v1alpha1.DataLostReason || !strings.Contains(c.Message, "etcd restore demo-pods") {
			t.Errorf("%s is %+v", conditionType, c)
		}
	}
	if p.DedicatedEtcd.Clusters[0].Bootstrap != nil {
		t.Error("it may start empty")
	}
}

func TestFinalBackupCoversDedicatedEtcds(t *testing.T) {
	tc := servingWithPodsEtcd(v1alpha1.DedicatedEtcd{Initialized: true, Routed: true}).o.Tenant
	var all []v1alpha1.EtcdBackup
	for _, cluster := range []string{"demo", "demo-events", "demo-pods"} {
		b := v1alpha1.EtcdBackup{Spec: v1alpha1.EtcdBackupSpec{ClusterRef: v1alpha1.EtcdClusterRef{Name: cluster}}}
		b.Status.LastHandledReconcileAt, b.Status.LastSnapshot = FinalBackupRequest(tc), &v1alpha1.BackupSnapshot{}
		all = append(all, b)
		if got := FinalBackupStored(tc, ActiveBackups(tc, all)); got != (cluster == "demo-pods") {
			t.Errorf("with backups up to %s, the final backup is stored: %t", cluster, got)
		}
	}
	for _, moved := range []bool{false, true} {
		tc = servingWithPodsEtcd(v1alpha1.DedicatedEtcd{Initialized: true, Moved: moved}).o.Tenant
		if got := FinalBackupStored(tc, ActiveBackups(tc, all[:2])); got == moved {
			t.Errorf("during a split that has moved the pods (%t), the final backup is stored without them: %t", moved, got)
		}
	}
}

func TestHibernationOrder(t *testing.T) {
	w := newWorld()
	w.run()
	w.o.Tenant.Status.Initialization.ControlPlaneInitialized, w.o.Tenant.Spec.Hibernate = true, true
	step := func(phase v1alpha1.HibernationPhase, releasesLeases bool, scale map[string]int32) {
		t.Helper()
		p := Decide(w.o, w.c)
		if p.Status.Hibernation.Phase != phase || !maps.Equal(p.Hibernation.Scale, scale) ||
			p.Hibernation.ReleaseLeases != releasesLeases {
			t.Fatalf("got %+v and %+v; want %s and %v", p.Status.Hibernation, p.Hibernation, phase, scale)
		}
		w.o.Tenant.Status = p.Status
		for component, n := range scale {
			w.o.Deployments[component] = Deployment{Replicas: n, Ready: n, Current: true, Version: w.o.Tenant.Spec.Version}
		}
	}
	end := func(components ...string) {
		w.o.Pods = slices.DeleteFunc(w.o.Pods, func(p Pod) bool { return slices.Contains(components, p.Component) })
	}
	step(v1alpha1.PhaseHibernating, false, map[string]int32{ControllerManager: 0, Scheduler: 0})
	step(v1alpha1.PhaseHibernating, false, nil)
	end(ControllerManager, Scheduler)
	step(v1alpha1.PhaseHibernating, true, map[string]int32{APIServer: 0})
	if w.o.Tenant.Status.Hibernation.StopEtcd {
		t.Error("etcd is stopped under a running API server")
	}
	end(APIServer, Etcd)
	w.o.Function = Function{}
	step(v1alpha1.PhaseHibernated, false, nil)
	deleted := *w.o.Tenant
	deleted.DeletionTimestamp, deleted.Spec.DeletionPolicy = &metav1.Time{Time: start}, v1alpha1.DeletionPolicyBackupAndDelete
	if o := (Observed{Tenant: &deleted}); hibernationOf(o).ShouldStopEtcd() || !hibernationOf(o).ShouldSleep() {
		t.Error("a final backup needs etcd, and nothing else")
	}

	w.o.Tenant.Spec.Hibernate = false
	w.o.Tenant.Spec.Sizing.APIServer = &v1alpha1.ComponentSizing{Replicas: new(int32(3))}
	step(v1alpha1.PhaseWaking, false, nil)
	w.o.Pods = []Pod{{Name: "etcd-0", Component: Etcd, Running: true, Ready: true}}
	step(v1alpha1.PhaseWaking, false, map[string]int32{APIServer: 3})
	step(v1alpha1.PhaseWaking, false, map[string]int32{ControllerManager: 1, Scheduler: 1})
	w.o.Function.Asked, w.o.Tenant.Spec.ControlPlaneEndpoint = true, ServiceEndpoint(w.o.Tenant)
	if s := Decide(w.o, w.c).Status; s.Hibernation != nil {
		t.Errorf("a tenant that serves is still waking: %+v", s.Conditions)
	}
}
