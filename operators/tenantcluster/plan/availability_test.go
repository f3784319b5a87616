package plan

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func TestReadyFollowsAnEndpointThatHasAnswered(t *testing.T) {
	w := inspectedWorld()
	report := func(c metav1.Condition) { apimeta.SetStatusCondition(&w.o.Tenant.Status.Conditions, c) }
	report(tenant.ConditionFalse(v1alpha1.EndpointReachableCondition, v1alpha1.EndpointNeverReachedReason, "refused"))
	if c := tenant.FindCondition(w.expect(t, 0, "Ready").Status.Conditions, v1alpha1.ReadyCondition); !strings.Contains(c.Message, "never reached") {
		t.Errorf("Ready claims that %s", c.Message)
	}
	report(tenant.ConditionFalse(v1alpha1.EndpointReachableCondition, v1alpha1.EndpointUnreachableReason, "refused"))
	if p := w.expect(t, time.Hour, "Reconciling EndpointUnreachable"); !Serving(p.Status.Conditions) {
		t.Error("the outage would block the tenant's operations")
	}
	report(tenant.ConditionTrue(v1alpha1.EndpointReachableCondition, "Reachable", ""))
	w.expect(t, 0, "Ready")
}

func TestUnreachableEtcdIsNotReportedAsDown(t *testing.T) {
	w := inspectedWorld()
	w.o = withSimulatedClusters(w.o, DecideTenant(w.o, w.c))
	apimeta.SetStatusCondition(&w.o.EtcdCluster.Status.Conditions, tenant.ConditionFalse(v1alpha1.AvailableCondition, "Unreachable", ""))
	w.o.EtcdCluster.Status.Members[0].Healthy = false
	if got := reasonOf(DecideTenant(w.o, w.c).Status.Conditions, v1alpha1.EtcdClusterHealthyCondition); got != "Unreachable" {
		t.Errorf("EtcdClusterHealthy has the reason %s", got)
	}
}

func TestReadyBracketsAnIPv6Endpoint(t *testing.T) {
	w := inspectedWorld()
	w.o.Tenant.Spec.ControlPlaneEndpoint = &v1alpha1.Endpoint{Host: "2001:db8::1", Port: 6443}
	ready := tenant.FindCondition(w.expect(t, 0, "Ready").Status.Conditions, v1alpha1.ReadyCondition)
	if !strings.HasSuffix(ready.Message, " at [2001:db8::1]:6443") {
		t.Errorf("Ready has the message %q", ready.Message)
	}
}

func TestStandbysRestartNoPod(t *testing.T) {
	w := inspectedWorld()
	before := map[string]Deployment{}
	for _, object := range w.step().Objects {
		if d, ok := object.(*appsv1.Deployment); ok {
			before[d.Name] = Deployment{Hash: d.Spec.Template.Annotations[HashAnnotation], Replicas: *d.Spec.Replicas}
		}
	}
	w.o.Tenant.Spec.StandbyControllers = true
	replicas := map[string]int32{}
	for _, object := range w.step().Objects {
		if d, ok := object.(*appsv1.Deployment); ok {
			if replicas[d.Name] = *d.Spec.Replicas; d.Spec.Template.Annotations[HashAnnotation] != before[d.Name].Hash {
				t.Errorf("%s has a new template", d.Name)
			}
		}
	}
	if want := map[string]int32{APIServer: before[APIServer].Replicas, ControllerManager: 2, Scheduler: 2}; !maps.Equal(replicas, want) {
		t.Errorf("got the replicas %v, want %v", replicas, want)
	}
}

// setReady changes the readiness of a component's pods, as their Deployment reports it.
func (w *world) setReady(component string, ready bool) {
	d := w.o.Deployments[component]
	d.Ready = 0
	for i := range w.o.Pods {
		if pod := &w.o.Pods[i]; pod.Component == component {
			pod.Ready = ready
			if ready {
				d.Ready++
			}
		}
	}
	w.o.Deployments[component] = d
}

func TestOnlyAChangeStartsARollout(t *testing.T) {
	w := inspectedWorld()
	want := func(status metav1.ConditionStatus, reason string) {
		t.Helper()
		all := w.step().Status.Conditions
		c := tenant.FindCondition(all, v1alpha1.RollingOutCondition)
		if c.Status != status || c.Reason != reason || tenant.IsTrue(all, v1alpha1.ReconcilingCondition) == (reason == "Done") {
			t.Errorf("got %v, want RollingOut=%s %s", all, status, reason)
		}
	}
	w.setReady(Scheduler, false)
	want(metav1.ConditionFalse, "PodsNotReady")
	w.o.Tenant.Generation++ // Such as a new size
	want(metav1.ConditionFalse, "PodsNotReady")
	w.setReady(Scheduler, true)
	want(metav1.ConditionFalse, "Done")

	w.o.Tenant.Spec.StandbyControllers = true
	want(metav1.ConditionTrue, "RollingOut")
	members := w.o.Function.Members
	w.run()
	w.o.Function.Members = members
	w.setReady(Scheduler, false)
	want(metav1.ConditionTrue, "RollingOut")
	w.setReady(Scheduler, true)
	want(metav1.ConditionFalse, "Done")
}

func TestMessagesNameTheCauseOfAnOutage(t *testing.T) {
	w := inspectedWorld()
	want := func(conditionType, message string) {
		t.Helper()
		if c := tenant.FindCondition(DecideTenant(w.o, w.c).Status.Conditions, conditionType); c.Message != message {
			t.Errorf("got %+v, want %q", c, message)
		}
	}
	for i := range w.o.Pods {
		w.o.Pods[i].Ready = w.o.Pods[i].Component != Etcd
	}
	w.setReady(APIServer, false)
	want(v1alpha1.RollingOutCondition, "no change is pending; waiting for the pods of etcd, kube-apiserver to be ready")

	// A restore that has stopped the members changes no pod template, and no number of members.
	w.o.Pods = slices.DeleteFunc(w.o.Pods, func(p Pod) bool { return p.Component == Etcd })
	w.o.EtcdCluster.Status.Lock, w.o.EtcdCluster.Status.Replicas = &v1alpha1.EtcdLock{Kind: "EtcdRestore", Name: "r"}, new(int32)
	want(v1alpha1.RollingOutCondition, "no change is pending; waiting for the pods of etcd, kube-apiserver to be ready")

	w = inspectedWorld()
	w.o.Pods = slices.DeleteFunc(w.o.Pods, func(p Pod) bool { return p.Component == APIServer })
	w.o.Deployments[APIServer], w.o.Function = Deployment{Current: true, Hash: w.o.Deployments[APIServer].Hash}, Function{}
	want(v1alpha1.AvailableCondition, "kube-apiserver is scaled to 0")
}
