package plan

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// migrate routes all of the tenant's keys to a healthy standalone cluster, which it returns.
func (w *world) migrate() *v1alpha1.EtcdCluster {
	target := &v1alpha1.EtcdCluster{Name: "roomy", Status: v1alpha1.EtcdClusterStatus{
		Identity: &v1alpha1.EtcdIdentity{ClusterID: "b2", Revision: 5000},
		Conditions: []metav1.Condition{
			tenant.ConditionTrue(v1alpha1.AvailableCondition, "Serving", ""), tenant.ConditionTrue(v1alpha1.MembersHealthyCondition, "Healthy", "1 of 1"),
		},
	}}
	w.o.EtcdCluster.Status.Gateway = &v1alpha1.EtcdGatewayStatus{Routes: []v1alpha1.EtcdGatewayRoute{{Cluster: target.Name}}}
	w.o.Split.Targets = map[string]*v1alpha1.EtcdCluster{target.Name: target}
	return target
}

func TestEncryptionKeysReturnAfterARestoreOfTheMigrationTarget(t *testing.T) {
	w := encryptingWorld("old-key", "new-key")
	readsOldKey := func() bool {
		w.advance()
		return strings.Contains(string(w.o.Rotation.Keyring.EncryptionConfiguration()), "old-key")
	}
	w.advance()
	target := w.migrate()
	if readsOldKey() {
		t.Fatal("the migration counts as a restore")
	}
	target.Status.Identity.ClusterID = "c3"
	if !readsOldKey() {
		t.Error("API servers cannot read the target's data from before the rotation")
	}
}

func TestMigratedTenantReportsOnTheEtcdThatServesIt(t *testing.T) {
	lost := tenant.ConditionTrue(v1alpha1.StalledCondition, v1alpha1.DataLostReason, "no member has usable data")
	for name, tc := range map[string]struct {
		change             func(*world, *v1alpha1.EtcdCluster)
		stalled, mentions  string
		available, healthy bool
	}{
		"both are healthy": {func(*world, *v1alpha1.EtcdCluster) {}, "", "", true, true},
		"the source loses its volume": {func(w *world, _ *v1alpha1.EtcdCluster) {
			w.o.EtcdCluster.Status.Conditions, w.o.Function.Members = []metav1.Condition{lost}, nil
		}, datastore.UnusedEtcdLostReason, "--empty", true, true},
		"the target loses its volume": {func(_ *world, target *v1alpha1.EtcdCluster) {
			target.Status.Conditions = []metav1.Condition{lost, tenant.ConditionFalse(v1alpha1.MembersHealthyCondition, "MemberUnhealthy", "0 of 1")}
		}, v1alpha1.DataLostReason, "roomy", false, false},
		"the target is restored": {func(_ *world, target *v1alpha1.EtcdCluster) {
			target.Status.Lock = &v1alpha1.EtcdLock{Kind: "EtcdRestore", Name: "undo"}
		}, "", "", false, true},
		"the target has an invalid flag, and serves": {func(_ *world, target *v1alpha1.EtcdCluster) {
			target.Status.Conditions = append(target.Status.Conditions, tenant.ConditionTrue(v1alpha1.StalledCondition, "InvalidExtraArgs", ""))
		}, "", "", true, true},
		"the target is deleted": {func(w *world, _ *v1alpha1.EtcdCluster) { w.o.Split.Targets = nil }, datastore.TargetMissingReason, "roomy", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := servingWorld(1)
			tc.change(w, w.migrate())
			got := Decide(w.o, w.c).Status.Conditions
			stalled := tenant.FindCondition(got, v1alpha1.StalledCondition)
			if stalled == nil {
				stalled = &metav1.Condition{}
			}
			if stalled.Reason != tc.stalled || !strings.Contains(stalled.Message, tc.mentions) ||
				tenant.IsTrue(got, v1alpha1.AvailableCondition) != tc.available || tenant.IsTrue(got, v1alpha1.EtcdClusterHealthyCondition) != tc.healthy {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestALearnerOfTheTargetDoesNotKeepAPIServersFromStarting(t *testing.T) {
	w := servingWorld(1)
	target := w.migrate()
	w.o.EtcdCluster.Status.Bootstrapped = true
	target.Status.Members = []v1alpha1.EtcdMember{{Role: "Leader", Healthy: true}, {Role: "Learner"}}
	if !etcdOf(w.o, "").AdmitsClients() {
		t.Error("API servers wait, although the target serves")
	}
	target.Status.Conditions[0].Status = metav1.ConditionFalse
	if etcdOf(w.o, "").AdmitsClients() {
		t.Error("API servers start, although the target has no quorum")
	}
}

func TestMigratedTenantCountsTheMembersOfItsTarget(t *testing.T) {
	w := servingWorld(1)
	target := w.migrate()
	target.Status.ReadyMembers, target.Status.Leader = "2/3", "roomy-1"
	if got := Decide(w.o, w.c).Status.Etcd; got.ReadyMembers != "2/3" || got.Leader != "roomy-1" || got.Members != 1 {
		t.Errorf("got %+v", got)
	}
}
