package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// storedSpec returns what the controller of an EtcdCluster would read after the plan.
func storedSpec(t *testing.T, w *world, p Plan, component string) (etcdset.Spec, bool) {
	t.Helper()
	resource, _ := v1alpha1.EtcdComponent(component)
	cluster := slices.IndexFunc(p.EtcdClusters, func(c *v1alpha1.EtcdCluster) bool { return c.Spec.Tenant.Resource == resource })
	stored := slices.IndexFunc(p.Objects, func(o metav1.Object) bool { return o.GetName() == component+"-workload" })
	if cluster < 0 || stored < 0 {
		t.Fatalf("nothing is requested for %s:\n%s", component, describe(p))
	}
	return etcdset.ReadSpec(p.Objects[stored].(*corev1.ConfigMap), p.EtcdClusters[cluster], w.o.Tenant)
}

func TestTenantOnlyRequestsItsEtcds(t *testing.T) {
	w := servingWithPodsEtcd(v1alpha1.DedicatedEtcd{Initialized: true, Routed: true})
	p := DecideTenant(w.o, w.c)
	for _, object := range slices.Concat(p.Objects, p.Unwanted) {
		if IsEtcd(object.GetName()) {
			t.Errorf("the tenant writes %T %s", object, object.GetName())
		}
	}
	for _, component := range []string{Etcd, "etcd-pods"} {
		if s, current := storedSpec(t, w, p, component); !current || s.Template.Spec.Containers[0].Name != component {
			t.Errorf("%s gets %+v", component, s)
		}
	}
	// An older release has upgraded etcd, and has left the ConfigMap and the digest as they were.
	w.o.Tenant.Spec.Etcd.Version = "v3.7.1"
	if _, current := storedSpec(t, w, p, Etcd); current {
		t.Error("a stale template would downgrade etcd")
	}
}

func TestStoredSpecDoesNotReplaceATemplateOfAnOlderRelease(t *testing.T) {
	w := servingWorld(1)
	w.o.Tenant.Spec.Etcd.ExtraArgs = []v1alpha1.Arg{{Name: "max-txn-ops", Value: "256"}}
	s, _ := storedSpec(t, w, DecideTenant(w.o, w.c), Etcd)
	for hash, want := range map[string]bool{mainEtcd(w.o).Deployed.Hash: true, s.Template.Annotations[etcdset.HashAnnotation]: true, "upgraded": false} {
		if got := s.Fits(etcdset.Deployed{Hash: hash}); got != want {
			t.Errorf("the Spec applies to the deployed template %q: %t", hash, got)
		}
	}
}

func TestAPIServerStartsOnTheEtcdClustersWord(t *testing.T) {
	w := newWorld()
	w.o.Tenant.Spec.Etcd.Members = 3
	w.run()
	clear(w.o.Deployments)
	w.o.Pods, w.o.Function, w.o.EtcdCluster = w.o.Pods[:3], Function{}, newEtcdCluster(w.o.Tenant, "")
	status := &w.o.EtcdCluster.Status
	for i := range w.o.Pods {
		w.o.Pods[i].Ready = false // The kubelet has not noticed yet.
		status.Members = append(status.Members, v1alpha1.EtcdMember{Name: w.o.Pods[i].Name, ID: fmt.Sprint(i), Healthy: true})
	}
	expect := func(step string, starts bool) {
		t.Helper()
		p := DecideTenant(w.o, w.c)
		if _, client := templatesOf(p)[APIServer]; client != starts || starts && p.Record == nil {
			t.Errorf("%s: the API server starts: %t, with the record %v", step, client, p.Record)
		}
	}
	expect("a member could still start empty", false)
	status.Bootstrapped = true
	expect("the bootstrap has ended", true)
	status.Identity = &v1alpha1.EtcdIdentity{ClusterID: "1", Revision: 7}
	expect("the data is not verified", false)
	status.Conditions = []metav1.Condition{tenant.ConditionTrue(v1alpha1.AvailableCondition, "Serving", "")}
	expect("the data is verified", true)
	status.Members[1].Healthy, status.Members[2].Healthy = false, false
	expect("the quorum is lost again", false)
}

func TestTenantIsAvailableAgainOnlyWithVerifiedData(t *testing.T) {
	w := servingWorld(1)
	w.o.Tenant.Status.Conditions = nil // As after a restore of the TenantCluster.
	for _, verified := range []metav1.ConditionStatus{metav1.ConditionFalse, metav1.ConditionTrue} {
		w.o.EtcdCluster.Status.Conditions = []metav1.Condition{{Type: v1alpha1.AvailableCondition, Status: verified}}
		if c := tenant.FindCondition(DecideTenant(w.o, w.c).Status.Conditions, v1alpha1.AvailableCondition); c.Status != verified {
			t.Errorf("with an EtcdCluster whose Available is %s: %+v", verified, c)
		}
	}
}

func TestTenantWhoseEtcdClusterNameIsTakenStartsItsAPIServersAgain(t *testing.T) {
	w := servingWorld(1)
	w.o.EtcdCluster = &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{}}}
	if !mainEtcd(w.o).AdmitsClients() {
		t.Error("API servers may not start, although etcd serves")
	}
}

func TestTenantReportsWhatItsEtcdClusterCannotWrite(t *testing.T) {
	w := servingWorld(1)
	w.o.EtcdCluster.Status.Conditions = append(w.o.EtcdCluster.Status.Conditions,
		etcdset.Problem{Reason: etcdset.ActFailedReason, Message: "failed calling webhook"}.Condition())
	c := tenant.FindCondition(DecideTenant(w.o, w.c).Status.Conditions, v1alpha1.ReconcilingCondition)
	if c == nil || c.Message != "etcd: failed calling webhook" {
		t.Errorf("Reconciling is %+v", c)
	}
}

func TestRefusalOfAnEarlierSpecDoesNotStall(t *testing.T) {
	w := servingWorld(1)
	w.o.Tenant.Spec.Etcd.ExtraArgs = []v1alpha1.Arg{{Name: "max-txn-ops", Value: "many"}}
	w.o.EtcdCluster = DecideTenant(w.o, w.c).EtcdClusters[0]
	w.o.EtcdCluster.Status.Conditions = append(w.o.EtcdCluster.Status.Conditions,
		etcdset.Problem{Reason: v1alpha1.PreflightFailedReason, Message: "invalid value"}.Condition())
	stalled := func() bool { return tenant.IsTrue(DecideTenant(w.o, w.c).Status.Conditions, v1alpha1.StalledCondition) }
	if !stalled() {
		t.Error("the failed preflight is not reported")
	}
	w.o.Tenant.Spec.Etcd.ExtraArgs[0].Value = "256"
	if stalled() {
		t.Error("the corrected spec is reported as failed")
	}
}

func TestDedicatedEtcdGetsAFlagAfterTheMainOne(t *testing.T) {
	w := servingWithPodsEtcd(v1alpha1.DedicatedEtcd{Initialized: true, Routed: true})
	template := func(component string) *corev1.PodTemplateSpec {
		s, _ := storedSpec(t, w, DecideTenant(w.o, w.c), component)
		return s.Template
	}
	deployed := func(pods *corev1.PodTemplateSpec) StatefulSet {
		return StatefulSet{StartDigest: StartDigest(pods.Spec), Spec: &appsv1.StatefulSetSpec{Template: *pods}, History: etcdset.History{Good: pods}}
	}
	old := template(Etcd)
	w.o.Etcd = deployed(old)
	w.o.DedicatedEtcd.Clusters = map[v1alpha1.DedicatedResource]ObservedEtcd{"pods": {StatefulSet: deployed(template("etcd-pods"))}}
	w.o.Pods = append(w.o.Pods, Pod{Name: "etcd-pods-0", Component: "etcd-pods", Running: true, Ready: true})
	w.o.Tenant.Spec.Etcd.ExtraArgs = []v1alpha1.Arg{{Name: "max-txn-ops", Value: "256"}}
	var got []string
	for _, step := range []func(){
		func() {},
		func() { w.o.Etcd = deployed(template(Etcd)); w.o.Etcd.History.Good = old },
		func() { w.o.Etcd = deployed(template(Etcd)) },
	} {
		step()
		got = append(got, fmt.Sprint(template("etcd-pods") != nil))
	}
	if strings.Join(got, " ") != "false false true" {
		t.Errorf("during the preflight, the rollout and after it, the dedicated etcd gets the flag: %v", got)
	}
}
