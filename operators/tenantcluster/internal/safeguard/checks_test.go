package safeguard

import (
	"net"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
)

func memberPod() *corev1.Pod {
	return &corev1.Pod{ObjectMeta: owned(home, "etcd-0", "etcd"), Spec: corev1.PodSpec{NodeName: "node-2"}, Status: corev1.PodStatus{
		PodIP: "192.0.2.1", Conditions: []corev1.PodCondition{
			{Type: corev1.PodReady, Status: corev1.ConditionTrue}, {Type: corev1.ContainersReady, Status: corev1.ConditionTrue},
		},
	}}
}

func TestPlainTenantIsNeitherWrittenNorPolled(t *testing.T) {
	f := newFixture(t, v1alpha1.TenantClusterSpec{}, memberPod())
	before := f.tenant().ResourceVersion
	if wait, err := f.checkTenant(t.Context(), key); wait != 0 || err != nil || f.tenant().ResourceVersion != before {
		t.Errorf("got %s, %v and the status %+v", wait, err, f.tenant().Status)
	}
}

func TestLostNodeIsNamed(t *testing.T) {
	pod := memberPod()
	pod.Status.Conditions[0].Status = corev1.ConditionFalse
	f := newFixture(t, v1alpha1.TenantClusterSpec{}, pod)
	f.expect(1, v1alpha1.HostNodesReadyCondition, "False NodeNotReady: node node-2 is not Ready, and has etcd-0")
	pod.Status.Conditions[0].Reason = "ReadinessGatesNotReady" // Its kubelet has reported this.
	f.must(f.Client.Status().Update(t.Context(), pod))
	f.expect(1, v1alpha1.HostNodesReadyCondition, "absent")
}

func TestBackupThatTheSpecReliesOn(t *testing.T) {
	const condition = v1alpha1.BackupConfiguredCondition
	f := newFixture(t, v1alpha1.TenantClusterSpec{DeletionPolicy: v1alpha1.DeletionPolicyBackupAndDelete, Encryption: &v1alpha1.Encryption{}})
	f.expect(1, condition, "False BackupMissing")
	backup := &v1alpha1.EtcdBackup{Namespace: key.Namespace, Name: "nightly"}
	backup.Spec.ClusterRef.Name, backup.Spec.Suspend = key.Name, true
	f.must(f.Client.Create(t.Context(), backup))
	f.expect(1, condition, "False BackupSuspended")
	backup.Spec.Suspend = false
	f.must(f.Client.Update(t.Context(), backup))
	f.expect(1, condition, "False KeysNotBackedUp")
	backup.Spec.Storage.EncryptionSecretRef = &v1alpha1.SecretRef{Name: "key"}
	f.must(f.Client.Update(t.Context(), backup))
	f.expect(1, condition, "True")

	tc := f.tenant()
	tc.Status.Etcd.ServedBy = "next"
	f.must(f.Client.Status().Update(t.Context(), tc))
	f.expect(1, condition, "backup of EtcdCluster next, but it has no EtcdBackup")
}

func TestNetworkPolicyEnforcementNeedsEvidence(t *testing.T) {
	const condition, allowed, denied = v1alpha1.NetworkPolicyEnforcedCondition, "192.0.2.1:2381", "192.0.2.1:2380"
	f := newFixture(t, v1alpha1.TenantClusterSpec{NetworkPolicy: &v1alpha1.TenantNetworkPolicy{}}, memberPod())
	in := netpol.Input{Tenant: f.tenant()}
	in.State.SystemNamespace = "metapilot-system"
	policies, _ := netpol.Objects(in)
	for _, policy := range policies {
		f.must(f.Client.Create(t.Context(), policy.(client.Object)))
	}
	f.expect(failureThreshold, condition, "absent") // An unreachable pod proves nothing.

	member, err := net.Listen("tcp", "127.0.0.1:0")
	f.must(err)
	defer member.Close()
	f.routes[allowed], f.routes[denied] = member.Addr().String(), member.Addr().String()
	f.expect(failureThreshold-1, condition, "absent")
	f.expect(1, condition, "False NotEnforced")
	delete(f.routes, denied)
	f.clock.SetTime(f.clock.Now().Add(unenforcedPeriod))
	f.expect(2, condition, "True Enforced")
	f.routes[denied] = member.Addr().String()
	f.expect(failureThreshold, condition, "True Enforced")
	f.clock.SetTime(f.clock.Now().Add(enforcedPeriod))
	f.expect(failureThreshold, condition, "False NotEnforced")
}
