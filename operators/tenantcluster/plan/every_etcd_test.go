package plan

import (
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// etcdWorld is a healthy tenant with a main etcd and one for pods. Its other fields belong to the etcd under test.
type etcdWorld struct {
	*world
	name    string
	cluster *v1alpha1.EtcdCluster
	members []Member
}

// forEachEtcd runs a test against the main etcd and against a dedicated one.
func forEachEtcd(t *testing.T, spec string, test func(*testing.T, etcdWorld)) {
	t.Helper()
	for _, name := range []string{Etcd, "etcd-pods"} {
		t.Run(name, func(t *testing.T) {
			w := worldWithPodsEtcd(t, spec)
			seen := w.o.DedicatedEtcd.Clusters["pods"]
			if name == Etcd {
				seen = observedEtcd(w.o, "")
			}
			test(t, etcdWorld{w, name, seen.Cluster, seen.Members})
		})
	}
}

func worldWithPodsEtcd(t *testing.T, spec string) *world {
	t.Helper()
	w := newWorld()
	w.configure(t, spec)
	w.run()
	tc := w.o.Tenant
	tc.Status.Initialization.ControlPlaneInitialized, tc.Status.Version = true, tc.Spec.Version
	tc.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{Name: "etcd-pods", Resource: "pods", Initialized: true, Routed: true}}
	deployed := func(name string) (StatefulSet, string) {
		pods, err := template(w.o, w.c, name)
		if err != nil {
			t.Fatal(err)
		}
		spec := &appsv1.StatefulSetSpec{Template: pods, Replicas: new(tc.Spec.Etcd.Members)}
		return StatefulSet{Version: tc.Spec.Etcd.Version, StartDigest: StartDigest(pods.Spec), Spec: spec}, templateHash(pods)
	}
	seen := ObservedEtcd{Found: true, Cluster: newEtcdCluster(tc, "pods")}
	seen.StatefulSet, seen.Hash = deployed("etcd-pods")
	w.o.Etcd, w.o.EtcdHash = deployed(Etcd)
	for _, m := range w.o.Function.Members {
		m.Pod = strings.Replace(m.Pod, Etcd, "etcd-pods", 1)
		seen.Members = append(seen.Members, m)
		w.o.Pods = append(w.o.Pods, Pod{Name: m.Pod, Component: "etcd-pods", Hash: seen.Hash, Running: true, Ready: true})
	}
	w.o.EtcdCluster, w.o.DedicatedEtcd.Clusters = newEtcdCluster(tc, ""), map[v1alpha1.DedicatedResource]ObservedEtcd{"pods": seen}
	w.rollOutAPIServers(t)
	wantCondition(t, Decide(w.o, w.c), v1alpha1.EtcdClusterHealthyCondition, "True")
	return w
}

func (w etcdWorld) firstPod() *Pod {
	return &w.o.Pods[slices.IndexFunc(w.o.Pods, func(p Pod) bool { return p.Component == w.name })]
}

func (w etcdWorld) losePod() {
	lost := w.firstPod().Name
	w.o.Pods = slices.DeleteFunc(w.o.Pods, func(p Pod) bool { return p.Name == lost })
}

// migrate routes all keys of the etcd to a healthy standalone cluster, which it returns.
func (w etcdWorld) migrate() *v1alpha1.EtcdCluster {
	target := w.world.migrate()
	target.Spec.Managed = &v1alpha1.ManagedEtcd{}
	w.o.EtcdCluster.Status.Gateway, w.cluster.Status.Gateway = nil, w.o.EtcdCluster.Status.Gateway
	return target
}

// upgradeBlockers raises the version, and returns the checks that fail.
func (w etcdWorld) upgradeBlockers() []v1alpha1.UpgradeBlocker {
	w.o.Tenant.Spec.Version = "v1.36.9"
	for range 2 {
		w.o.Tenant.Status = Decide(w.o, w.c).Status
	}
	return w.o.Tenant.Status.Upgrade.BlockedBy
}

func TestQuotaIsNotLoweredBelowTheDataOfAnyEtcd(t *testing.T) {
	forEachEtcd(t, "preset: M", func(t *testing.T, w etcdWorld) {
		w.members[0].DBSize = 3 << 30
		w.configure(t, "preset: S")
		p := Decide(w.o, w.c)
		wantCondition(t, p, v1alpha1.StalledCondition, "QuotaDoesNotFit: etcd's quota is not lowered to 2Gi, because "+w.name+"-0 has a database file of 3072 MiB")
		for _, name := range []string{Etcd, "etcd-pods"} {
			if got := valuesOf(templatesOf(p)[name].Spec.Containers[0].Args, config.QuotaFlag); got != "4294967296" {
				t.Errorf("the quota of %s is %s", name, got)
			}
		}
	})
}

func TestUpgradeChecksTheQuotaThatIsInEffect(t *testing.T) {
	for name, test := range map[string]struct{ deployed, wanted string }{
		"a lower one is refused": {"preset: M", "preset: S"},
		"a higher one is wanted": {"preset: S", "preset: M"},
		"it is turned off":       {"etcd: {extraArgs: [{name: quota-backend-bytes, value: '-1'}]}", "{}"},
	} {
		t.Run(name, func(t *testing.T) {
			forEachEtcd(t, test.deployed, func(t *testing.T, w etcdWorld) {
				w.members[0].DBSize = 3 << 30
				w.configure(t, test.wanted)
				for _, blocker := range w.upgradeBlockers() {
					if blocker.Name == v1alpha1.CheckEtcdQuota {
						t.Error(blocker.Message)
					}
				}
			})
		})
	}
}

func TestUpgradeChecksEveryEtcd(t *testing.T) {
	for name, test := range map[string]struct {
		cause func(etcdWorld)
		want  v1alpha1.UpgradeCheck
	}{
		"healthy":          {func(etcdWorld) {}, ""},
		"alarm":            {func(w etcdWorld) { w.members[0].Alarm = "NOSPACE" }, v1alpha1.CheckEtcdAlarms},
		"nearly full":      {func(w etcdWorld) { w.members[0].DBSize = 1900 << 20 }, v1alpha1.CheckEtcdQuota},
		"unhealthy member": {func(w etcdWorld) { w.members[1].Healthy = false }, v1alpha1.CheckEtcdHealth},
		"missing pod":      {etcdWorld.losePod, v1alpha1.CheckEtcdHealth},
		"scaling":          {func(w etcdWorld) { w.cluster.Status.Replicas = new(int32(4)) }, v1alpha1.CheckEtcdHealth},
		"healthy target":   {func(w etcdWorld) { w.migrate() }, ""},
		"unhealthy target": {func(w etcdWorld) { w.migrate().Status.Conditions[1].Status = metav1.ConditionFalse }, v1alpha1.CheckEtcdHealth},
		"target that is full": {func(w etcdWorld) {
			w.migrate().Status.Members = []v1alpha1.EtcdMember{{DBSizeBytes: 1900 << 20}}
		}, v1alpha1.CheckEtcdQuota},
	} {
		t.Run(name, func(t *testing.T) {
			forEachEtcd(t, "etcd: {members: 3}", func(t *testing.T, w etcdWorld) {
				test.cause(w)
				got := w.upgradeBlockers()
				if test.want == "" && len(got) == 0 {
					return
				}
				if len(got) != 1 || got[0].Name != test.want || strings.Contains(got[0].Message, "etcd-pods") != (w.name != Etcd) {
					t.Errorf("blockedBy = %v, want %q", got, test.want)
				}
			})
		})
	}
}

func TestRequiredBackupCoversEveryEtcd(t *testing.T) {
	forEachEtcd(t, "upgrade: {requireBackup: true}", func(t *testing.T, w etcdWorld) {
		for _, e := range allEtcds(w.o) {
			if e.Name() != w.name {
				w.o.Upgrade.Backups = []v1alpha1.EtcdBackup{{Spec: v1alpha1.EtcdBackupSpec{ClusterRef: v1alpha1.EtcdClusterRef{Name: e.ClusterName()}}}}
			}
		}
		if got := w.upgradeBlockers(); len(got) != 1 || !strings.Contains(got[0].Message, "EtcdCluster "+w.cluster.Name+";") {
			t.Errorf("blockedBy = %v", got)
		}
	})
}

func TestEtcdThatHasNotStartedBlocksNoUpgradeOrRotation(t *testing.T) {
	w := etcdWorld{world: worldWithPodsEtcd(t, "etcd: {dedicated: [pods]}"), name: "etcd-pods"}
	w.losePod()
	w.o.Tenant.Status.DedicatedEtcds[0].DedicatedEtcd, w.o.DedicatedEtcd.Clusters = v1alpha1.DedicatedEtcd{Resource: "pods"}, nil
	w.o.Rotation.Keyring = keyring.New("id")
	if got := rotationsOf(withSimulatedClusters(w.o, Plan{})).Unhealthy; got != "" {
		t.Errorf("a rotation is %s", got)
	}
	w.o.Rotation.Keyring = nil
	if got := w.upgradeBlockers(); slices.ContainsFunc(got, func(b v1alpha1.UpgradeBlocker) bool { return b.Name == v1alpha1.CheckEtcdHealth }) {
		t.Errorf("blockedBy = %v", got)
	}
}

func TestRotationWaitsForAMissingMemberOfAnyEtcd(t *testing.T) {
	forEachEtcd(t, "etcd: {members: 3}", func(t *testing.T, w etcdWorld) {
		w.o.Rotation.Keyring = keyring.New("id")
		wait := func() string { return rotationsOf(withSimulatedClusters(w.o, Plan{})).Unhealthy }
		if got := wait(); got != "" {
			t.Fatalf("a healthy tenant is %s", got)
		}
		w.losePod()
		if got := wait(); !strings.Contains(got, "MemberDown") {
			t.Errorf("the rotation is %q", got)
		}
	})
}

// An API server exits at its start if one of its etcds does not answer.
func TestAPIServerIsNotBlamedForTheOutageOfAnyEtcd(t *testing.T) {
	for name, test := range map[string]struct {
		cause    func(etcdWorld)
		fault    string
		replaced int
	}{
		"no outage":    {func(etcdWorld) {}, v1alpha1.CrashLoopReason, 0},
		"etcd is down": {etcdWorld.losePod, "", 0},
		"etcd is back": {func(w etcdWorld) { w.firstPod().Since = w.o.Now }, "", 1},
		"restore":      {func(w etcdWorld) { w.cluster.Status.Lock = &v1alpha1.EtcdLock{Kind: "EtcdRestore"} }, "", 0},
		"the target is down": {func(w etcdWorld) {
			w.migrate().Status.Conditions[0].Status = metav1.ConditionFalse
		}, "", 0},
		"the target is back":             {func(w etcdWorld) { w.migrate().Status.Conditions[0].LastTransitionTime.Time = w.o.Now }, "", 1},
		"only the unused source is down": {func(w etcdWorld) { w.migrate(); w.losePod() }, v1alpha1.CrashLoopReason, 0},
	} {
		t.Run(name, func(t *testing.T) {
			forEachEtcd(t, "{}", func(t *testing.T, w etcdWorld) {
				w.o.Pods[slices.IndexFunc(w.o.Pods, func(p Pod) bool { return p.Component == APIServer })] = Pod{
					Name: "api", Component: APIServer, Waiting: "CrashLoopBackOff", Restarts: 6, Since: w.o.Now.Add(-time.Hour),
					LastExit: Exit{Reason: "Error", Code: 1, StartedAt: w.o.Now.Add(-time.Minute)},
				}
				test.cause(w)
				s := controlPlaneOf(withSimulatedClusters(w.o, Plan{}))
				if fault, pods := s.FirstStartFault(), s.BackedOffPods(); fault.Reason != test.fault || len(pods) != test.replaced {
					t.Errorf("got %+v and %d pods to replace, want %q and %d", fault, len(pods), test.fault, test.replaced)
				}
			})
		})
	}
}

func TestSharedNodeOfAnyEtcdIsReportedOnTheTenant(t *testing.T) {
	forEachEtcd(t, "etcd: {members: 3}", func(t *testing.T, w etcdWorld) {
		for _, e := range allEtcds(w.o) {
			e.Cluster.Status.Conditions = []metav1.Condition{tenant.ConditionTrue(v1alpha1.QuorumSpreadCondition, "Spread", "")}
		}
		w.cluster.Status.Conditions[0] = tenant.ConditionFalse(v1alpha1.QuorumSpreadCondition, "SharedNode", "two members share node a")
		wantCondition(t, Decide(w.o, w.c), v1alpha1.QuorumSpreadCondition, "False SharedNode: ", "two members share node a")
	})
}

func TestSharedNodeOfAMigrationTargetOutranksASharedZone(t *testing.T) {
	forEachEtcd(t, "etcd: {members: 3}", func(t *testing.T, w etcdWorld) {
		for _, e := range allEtcds(w.o) {
			e.Cluster.Status.Conditions = []metav1.Condition{tenant.ConditionFalse(v1alpha1.QuorumSpreadCondition, "SharedZone", "")}
		}
		target := &w.migrate().Status
		target.Conditions = append(target.Conditions, tenant.ConditionFalse(v1alpha1.QuorumSpreadCondition, "SharedNode", "roomy-0, roomy-1 share node a"))
		wantCondition(t, Decide(w.o, w.c), v1alpha1.QuorumSpreadCondition, "False SharedNode: ", "roomy-0")
	})
}

func TestGatewayKeepsItsBackendsWhileAnyEtcdClusterIsRecreated(t *testing.T) {
	forEachEtcd(t, "networkPolicy: {}", func(t *testing.T, w etcdWorld) {
		w.o.EtcdGateway.Gateways = map[string]ObservedEtcdGateway{Etcd: {Deployed: true}, "etcd-pods": {Deployed: true}}
		for _, e := range allEtcds(w.o) {
			backend := v1alpha1.EtcdGatewayBackend{Cluster: "next", Endpoints: []string{"https://" + e.Name() + ".example.com:4001"}}
			e.Cluster.Status.Gateway = &v1alpha1.EtcdGatewayStatus{Backends: []v1alpha1.EtcdGatewayBackend{backend}}
		}
		wanted, _ := netpol.BackendObjects(policiesOf(w.o))
		w.o.NetworkPolicy.Existing, w.cluster.Status.Gateway = []string{wanted[0].GetName()}, nil
		if wanted, unwanted := netpol.BackendObjects(policiesOf(w.o)); len(wanted)+len(unwanted) > 0 {
			t.Errorf("the policy is replaced by %v, or deleted: %v", wanted, unwanted)
		}
	})
}
