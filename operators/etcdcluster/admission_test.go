package etcdcluster_test

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	restoreplan "github.com/metapilot/metapilot/operators/etcdrestore/plan"
)

func (w *workload) rejectCreation(resource string, example client.Object) (allow func()) {
	return testenv.Reject(w.t, w.client, w.names.Namespace, "CREATE", resource, func(ctx context.Context) error {
		return w.client.Create(ctx, example.DeepCopyObject().(client.Object), client.DryRunAll)
	})
}

func (w *workload) rejectDeletion(resource string, example client.Object) (allow func()) {
	return testenv.Reject(w.t, w.client, w.names.Namespace, "DELETE", resource, func(ctx context.Context) error {
		return w.client.Delete(ctx, example, client.DryRunAll)
	})
}

func (w *workload) podUID(ordinal int32) types.UID {
	pod := &corev1.Pod{}
	if !w.exists(w.names.PodName(ordinal), pod) || pod.DeletionTimestamp != nil {
		return ""
	}
	return pod.UID
}

// awaitRejection waits for an error in Reconciling, and checks that the member is still there and in its pod.
func (w *workload) awaitRejection(text string, member v1alpha1.EtcdMember, pod types.UID) {
	w.t.Helper()
	ec := w.awaitReason(v1alpha1.ReconcilingCondition, v1alpha1.ReplacingMemberReason, text)
	ordinal, _ := w.names.Ordinal(member.Name)
	if ec.Status.ReadyMembers != "3/3" || ec.Status.Members[ordinal].ID != member.ID || w.podUID(ordinal) != pod {
		w.t.Fatalf("%s was given up although %s; status: %+v", member.Name, text, ec.Status)
	}
}

// A healthy member is given up only if admission would accept everything that its successor needs.
func testRejectedSuccessor(f *fixture) {
	w := f.startManaged(3)
	member, pod := f.cluster().Status.Members[1], w.podUID(1)
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: w.meta(w.names.ClaimName(1))}
	move := drainapi.Move{Operation: "drain", MemberID: member.ID, PodUID: string(pod)}
	request := func(value any) {
		f.patch(f.cluster(), fmt.Sprintf(`{"metadata":{"annotations":{%q:%s}}}`, drainapi.MoveAnnotation, value))
	}

	allowPods := w.rejectCreation("pods", &corev1.Pod{ObjectMeta: w.meta("example"), Spec: w.podSpec()})
	request(fmt.Sprintf("%q", move.String()))
	w.awaitRejection("a new pod would be rejected", member, pod)

	allowDeletion := w.rejectDeletion("persistentvolumeclaims", claim)
	move.Replace = true
	request(fmt.Sprintf("%q", move.String()))
	w.awaitRejection("deleting PersistentVolumeClaim data-a-1 would be rejected", member, pod)
	request("null")
	f.awaitRest("the end of the move", hasMembers("3/3"))
	allowDeletion()

	f.must(f.client.Delete(f.t.Context(), claim))
	w.awaitRejection("a new pod would be rejected", member, pod)
	allowDeletion = w.rejectDeletion("pods", &corev1.Pod{ObjectMeta: w.meta(member.Name)})
	allowPods()
	w.awaitRejection("DryRun for a-1: deleting pod a-1 would be rejected", member, pod)
	allowUpdates := testenv.Reject(f.t, f.client, f.key.Namespace, "UPDATE", "persistentvolumeclaims", func(ctx context.Context) error {
		return f.client.Patch(ctx, claim, client.RawPatch(types.MergePatchType, []byte(`{}`)), client.DryRunAll)
	})
	allowDeletion()
	w.awaitRejection("updating PersistentVolumeClaim data-a-1 would be rejected", member, pod)
	quota := w.limitClaims(2)
	allowUpdates()
	w.awaitRejection("a new PersistentVolumeClaim would be rejected", member, pod)

	f.must(f.client.Delete(f.t.Context(), w.storageClass()))
	f.patchStatus(quota, `{"hard":{"persistentvolumeclaims":"3"}}`) // The old claim makes room for the new one.
	w.awaitRejection("StorageClass "+f.key.Namespace+" does not exist", member, pod)

	f.create(w.storageClass())
	f.await("the removal", func(ec *v1alpha1.EtcdCluster) bool { return ec.Status.ReadyMembers == "2/3" })
	f.patchStatus(quota, `{"used":{"persistentvolumeclaims":"2"}}`) // No controller counts here.
	f.awaitRest("the replacement", func(s v1alpha1.EtcdClusterStatus) bool {
		return s.ReadyMembers == "3/3" && s.Members[1].ID != member.ID
	})
}

func (w *workload) limitClaims(limit int64) *corev1.ResourceQuota {
	quota := &corev1.ResourceQuota{ObjectMeta: w.meta("claims")}
	w.create(quota)
	count := func(n int64) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourcePersistentVolumeClaims: *resource.NewQuantity(n, resource.DecimalSI)}
	}
	quota.Status = corev1.ResourceQuotaStatus{Hard: count(limit), Used: count(3)}
	w.must(w.client.Status().Update(w.t.Context(), quota))
	w.await("the quota to apply", func(*v1alpha1.EtcdCluster) bool {
		return w.client.Create(w.t.Context(), w.newClaim("example"), client.DryRunAll) != nil
	})
	return quota
}

// A member cannot join without its ConfigMap. Its pod and claim must not be deleted over and over in the meantime.
func testRejectedJoin(f *fixture) {
	w := f.startManaged(3)
	pod := w.podUID(2)
	allow := w.rejectCreation("configmaps", &corev1.ConfigMap{ObjectMeta: w.meta("example")})
	w.etcd.Members[2].Wipe()
	f.awaitReason(v1alpha1.ReconcilingCondition, v1alpha1.ReplacingMemberReason, testenv.RejectionMessage)
	f.clock.advance(2 * time.Minute)
	ec := f.awaitReason(v1alpha1.StalledCondition, plan.ChangeRefusedReason, testenv.RejectionMessage)
	if w.podUID(2) != pod || ec.Status.Disruption != v1alpha1.ReplacingMemberReason {
		f.t.Errorf("the pod was deleted, or rollouts may go on; status: %+v", ec.Status)
	}
	f.clock.advance(-2 * time.Minute) // The API server's timestamps know nothing of it.
	allow()
	f.awaitRest("the replacement", hasMembers("3/3"))
}

// Members serve until their StatefulSet has stopped them, which admission can prevent.
func testLockedButServing(f *fixture) {
	w := f.startManaged(1)
	restore := &v1alpha1.EtcdRestore{ObjectMeta: f.objectMeta()}
	restore.Finalizers = []string{restoreplan.Finalizer}
	restore.Spec = v1alpha1.EtcdRestoreSpec{ClusterRef: v1alpha1.EtcdClusterRef{Name: f.key.Name}, Empty: true}
	f.create(restore)
	f.sync = nil
	f.patchStatus(f.cluster(), fmt.Sprintf(`{"replicas":0,"lock":{"kind":"EtcdRestore","name":%q,"uid":%q}}`, restore.Name, restore.UID))
	ec := f.awaitReason(v1alpha1.ReadyCondition, plan.RestoringReason, "is stopping the members")
	if !apimeta.IsStatusConditionTrue(ec.Status.Conditions, v1alpha1.AvailableCondition) || ec.Status.ReadyMembers != "1/1" {
		f.t.Errorf("a member that serves is reported as down: %+v", ec.Status)
	}
	f.awaitQuorumMetric(1)
	f.sync = w.sync
	f.awaitReason(v1alpha1.ReadyCondition, plan.RestoringReason, "has stopped the members")
	f.awaitQuorumMetric(0)
}
