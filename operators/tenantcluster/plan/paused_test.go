package plan

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func TestPausedTenantReportsItsHealthOnly(t *testing.T) {
	for name, change := range map[string]func(*v1alpha1.TenantCluster){
		"no change":   func(*v1alpha1.TenantCluster) {},
		"replicas":    func(tc *v1alpha1.TenantCluster) { tc.Spec.Replicas = new(int32(3)) },
		"members":     func(tc *v1alpha1.TenantCluster) { tc.Spec.Etcd.Members = 3 },
		"invalid":     func(tc *v1alpha1.TenantCluster) { tc.Spec.Etcd.Version = "v3.5.0" },
		"upgrade":     func(tc *v1alpha1.TenantCluster) { tc.Spec.Version = "v1.36.4" },
		"hibernation": func(tc *v1alpha1.TenantCluster) { tc.Spec.Hibernate = true },
		"deletion": func(tc *v1alpha1.TenantCluster) {
			tc.DeletionTimestamp, tc.Spec.DeletionPolicy = &metav1.Time{Time: start}, v1alpha1.DeletionPolicyBackupAndDelete
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := inspectedWorld()
			tc, probe := w.o.Tenant, w.o.Function
			before := *tc.Status.DeepCopy()
			w.o = withSimulatedClusters(w.o, DecideTenant(w.o, w.c))
			update := func() { tc.Status = PausedStatus(w.o, Location{Namespace: tc.Status.Namespace}, w.c) }
			change(tc)
			tc.Generation++
			tenant.FindCondition(before.Conditions, v1alpha1.SizeAppliedCondition).ObservedGeneration++
			update()
			if c := tenant.FindCondition(tc.Status.Conditions, v1alpha1.SizeAppliedCondition); name == "replicas" && c.Reason == "PodMissing" {
				*tenant.FindCondition(before.Conditions, c.Type) = *c
			}
			if !equality.Semantic.DeepEqual(tc.Status, before) {
				t.Fatalf("the status of a healthy tenant has changed from\n%v to\n%v", before, tc.Status)
			}

			w.setReady(APIServer, false)
			w.o.Function = Function{}
			update()
			if s := tc.Status; Serving(s.Conditions) || !tenant.IsFalse(s.Conditions, v1alpha1.ReadyCondition) || s.ReadyReplicas+*s.AvailableReplicas != 0 {
				t.Fatalf("the outage is not reported: %v", s)
			}

			w.setReady(APIServer, true)
			w.o.Function = probe
			update()
			if !equality.Semantic.DeepEqual(tc.Status, before) {
				t.Errorf("after the outage, got\n%v, want\n%v", tc.Status, before)
			}
		})
	}
}

func TestPausedTenantReportsItsResizes(t *testing.T) {
	w := inspectedWorld()
	w.o = withSimulatedClusters(w.o, DecideTenant(w.o, w.c))
	limit := resource.MustParse("3Gi")
	w.o.Tenant.Spec.Sizing.Etcd = &v1alpha1.EtcdSizing{Resources: v1alpha1.Resources{Limits: v1alpha1.Amounts{Memory: &limit}}}
	w.o.Sizing.Resizing = []string{"etcd-0: resizing"}
	got := PausedStatus(w.o, Location{Namespace: w.o.Tenant.Status.Namespace}, w.c)
	if size := got.Sizes[0].Size; !size.Limits.Memory.Equal(limit) || !tenant.IsFalse(got.Conditions, v1alpha1.SizeAppliedCondition) {
		t.Errorf("got the size %v and the conditions %v", size, got.Conditions)
	}
}

func TestRolloutThatEndsWhilePausedHoldsNothingBack(t *testing.T) {
	w := inspectedWorld()
	w.o = withSimulatedClusters(w.o, DecideTenant(w.o, w.c))
	tc := w.o.Tenant
	tc.Status.Etcd.RollingOut = true
	member := &w.o.Pods[slices.IndexFunc(w.o.Pods, func(p Pod) bool { return p.Component == Etcd })]
	for _, hash := range []string{"outdated", member.Hash} {
		member.Hash = hash
		tc.Status = PausedStatus(w.o, Location{Namespace: tc.Status.Namespace}, w.c)
		if wait := disruption.Of(tc, w.o.EtcdCluster).WaitMessage(disruption.Drain); (wait != "") != (hash == "outdated") {
			t.Errorf("with a pod of the template %s, a drain is %q", hash, wait)
		}
	}
}

func TestPausingClearsNoRefusal(t *testing.T) {
	w := inspectedWorld()
	w.o = withSimulatedClusters(w.o, DecideTenant(w.o, w.c))
	s := &w.o.Tenant.Status
	s.Conditions = tenant.Merge(s.Conditions, tenant.Summarize(nil, nil, tenant.Stall(v1alpha1.ObjectRefusedReason, "denied")), 1, start)
	if got := PausedStatus(w.o, Location{Namespace: s.Namespace}, w.c); !equality.Semantic.DeepEqual(got, *s) {
		t.Errorf("got %v, want %v", got.Conditions, s.Conditions)
	}
}

func TestPausedTenantReportsAWaitingRestore(t *testing.T) {
	w := inspectedWorld()
	w.o = withSimulatedClusters(w.o, DecideTenant(w.o, w.c))
	tc, cluster := w.o.Tenant, &w.o.EtcdCluster.Status
	without, waiting := cluster.Conditions, tenant.ConditionTrue(v1alpha1.RestoreInProgressCondition, "RestoreStalled", "it waits")
	for _, all := range [][]metav1.Condition{append([]metav1.Condition{waiting}, without...), without} {
		cluster.Conditions = all
		tc.Status = PausedStatus(w.o, Location{Namespace: tc.Status.Namespace}, w.c)
		got, want := reasonOf(tc.Status.Conditions, waiting.Type), reasonOf(cluster.Conditions, waiting.Type)
		if got != want || !tenant.IsTrue(tc.Status.Conditions, v1alpha1.ReadyCondition) {
			t.Errorf("got %v, want a Ready tenant with the restore's reason %q", tc.Status.Conditions, want)
		}
	}
}
