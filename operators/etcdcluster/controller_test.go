package etcdcluster_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	restoreplan "github.com/metapilot/metapilot/operators/etcdrestore/plan"
)

const smallQuota = "--quota-backend-bytes=8388608"

func TestController(t *testing.T) {
	t.Parallel()
	shared := startController(t)
	for name, test := range map[string]func(*fixture){
		"members": testMembers, "tenant": testTenant, "imported": testImported, "volumes": testVolumes,
		"inconsistency": testInconsistency, "late": testLateMember, "absent": testAbsentMember, "unlabeled": testUnlabeledClaim,
		"rejected": testRejectedStatus, "successor": testRejectedSuccessor, "locked": testLockedButServing,
		"edited": testOutageUnderEdits, "edited-repair": testRepairUnderEdits,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := shared
			f.t, f.key = t, client.ObjectKey{Namespace: name, Name: "a"}
			f.create(&corev1.Namespace{Name: name})
			test(&f)
		})
	}
}

// TestRejectedJoin has a controller of its own, because it moves the clock.
func TestRejectedJoin(t *testing.T) {
	t.Parallel()
	f := startController(t)
	f.key = client.ObjectKey{Namespace: "join", Name: "a"}
	f.create(&corev1.Namespace{Name: f.key.Namespace})
	testRejectedJoin(&f)
}

// startManaged creates a standalone cluster, and reports its workload as up to date.
func (f *fixture) startManaged(members int32) *workload {
	w := f.createManaged(members)
	f.awaitRest("the first members", hasMembers(fmt.Sprintf("%d/%d", members, members)))
	return w
}

func (f *fixture) createManaged(members int32) *workload {
	names := etcdnames.Cluster{Namespace: f.key.Namespace, Name: f.key.Name}
	w := f.newWorkload(names, map[string]string{v1alpha1.EtcdClusterLabel: names.Name}, members)
	spec := fmt.Sprintf(`{"managed":{"version":"v3.6.14","members":%d}}`, members)
	f.apply(&v1alpha1.EtcdCluster{ObjectMeta: f.objectMeta()}, "EtcdCluster", spec)
	f.sync = func(ec *v1alpha1.EtcdCluster) {
		w.sync(ec)
		updated, ready := ec.DeepCopy(), conditions.Is(v1alpha1.WorkloadReadyCondition, "UpToDate", "")
		if ready.ObservedGeneration = ec.Generation; apimeta.SetStatusCondition(&updated.Status.Conditions, ready) {
			_ = f.client.Status().Update(f.t.Context(), updated) // The next sync retries after a conflict.
		}
	}
	return w
}

func put(t *testing.T, c *clientv3.Client, key, value string) {
	t.Helper()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		_, err := c.Put(ctx, key, value)
		return err
	})
}

func (w *workload) checkKeys(ordinal int, want int64) {
	w.t.Helper()
	c := w.etcd.Client(w.etcd.Members[ordinal].ClientURL)
	etcdtest.Eventually(w.t, func(ctx context.Context) error {
		got, err := c.Get(ctx, "key", clientv3.WithPrefix())
		if err == nil && got.Count != want {
			w.t.Fatalf("member %d has %d keys, want %d", ordinal, got.Count, want)
		}
		return err
	})
}

// A claim that a user has created for a retained volume has no labels, so no watch reports it.
func testUnlabeledClaim(f *fixture) {
	w := f.createManaged(1)
	w.unlabeledClaims = true
	f.awaitRest("the first member", hasMembers("1/1"))
	f.sync = nil
	f.patch(f.cluster(), `{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":"claims"}}}`)
	f.awaitRest("a reconcile that remembers the claim", func(s v1alpha1.EtcdClusterStatus) bool { return s.LastHandledReconcileAt == "claims" })
	f.must(f.client.Delete(f.t.Context(), &corev1.PersistentVolumeClaim{ObjectMeta: w.meta(w.names.ClaimName(0))}))
	f.awaitReason(v1alpha1.StalledCondition, v1alpha1.VolumeDeletedReason, "a-0")
}

func testMembers(f *fixture) {
	w := f.startManaged(1)
	put(f.t, w.etcd.Client(w.etcd.Members[0].ClientURL), "key-0", "value")
	f.patch(f.cluster(), `{"spec":{"managed":{"members":3}}}`)
	ec := f.awaitRest("the scale-up", hasMembers("3/3"))
	identity := *ec.Status.Identity
	f.awaitReason(v1alpha1.QuorumSpreadCondition, plan.SharedNodeReason, "a-0, a-1, a-2 share node node-a")
	if m := ec.Status.Members[2]; m.Zone != "zone-a" || m.Version == "" || m.DBSizeBytes == 0 {
		f.t.Errorf("incomplete member: %+v", m)
	}
	for i, fault := range []func(*etcdtest.Member, uint64){
		func(m *etcdtest.Member, _ uint64) { m.Wipe() },
		func(m *etcdtest.Member, _ uint64) { m.Kill(); overwrite(f.t, m, "snap/db", 0, 16384) },
		func(m *etcdtest.Member, id uint64) { raiseCorrupt(f.t, w.etcd.Client(m.ClientURL), id) },
	} {
		put(f.t, w.etcd.Client(), fmt.Sprint("key-", i+1), "value")
		before := ec.Status.Members[i].ID
		id, err := strconv.ParseUint(before, 16, 64)
		f.must(err)
		fault(w.etcd.Members[i], id)
		ec = f.awaitRest("a replacement", func(s v1alpha1.EtcdClusterStatus) bool {
			return s.ReadyMembers == "3/3" && s.Members[i].ID != before
		})
		w.checkKeys(i, int64(i+2))
	}
	f.patch(ec, `{"spec":{"managed":{"members":1}}}`)
	ec = f.awaitRest("the scale-down", func(s v1alpha1.EtcdClusterStatus) bool {
		claim := &corev1.PersistentVolumeClaim{}
		return s.ReadyMembers == "1/1" && !w.exists(w.names.ClaimName(1), claim) && !w.exists(w.names.ClaimName(2), claim)
	})
	w.checkKeys(0, 4)
	if got := *ec.Status.Identity; got.ID != identity.ID || got.ClusterID != identity.ClusterID {
		f.t.Errorf("the identity changed from %+v to %+v", identity, got)
	}
	w.etcd.Members[0].Wipe()
	conditionstest.Check(f.t, f.awaitReason(v1alpha1.StalledCondition, v1alpha1.DataLostReason, "a-0: its volume is empty"))
}

func raiseCorrupt(t *testing.T, c *clientv3.Client, member uint64) {
	etcdtest.Eventually(t, func(ctx context.Context) error {
		_, err := etcdserverpb.NewMaintenanceClient(c.ActiveConnection()).Alarm(ctx, &etcdserverpb.AlarmRequest{
			Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: member, Alarm: etcdserverpb.AlarmType_CORRUPT,
		})
		return err
	})
}

// fill writes until etcd is out of space.
func fill(t *testing.T, c *clientv3.Client, key func() string) {
	etcdtest.Eventually(t, func(ctx context.Context) error {
		for {
			_, err := c.Put(ctx, key(), strings.Repeat("x", 100_000))
			if errors.Is(err, rpctypes.ErrNoSpace) {
				return nil
			} else if err != nil {
				return err
			}
		}
	})
}

func testTenant(f *fixture) {
	labels := map[string]string{
		v1alpha1.TenantLabel: f.key.Name, v1alpha1.FleetLabel: f.key.Namespace, v1alpha1.ComponentLabel: "etcd",
	}
	tc := &v1alpha1.TenantCluster{ObjectMeta: f.objectMeta()}
	f.apply(tc, "TenantCluster", `{"version":"v1.36.3"}`)
	f.create(&v1alpha1.EtcdCluster{ObjectMeta: f.objectMeta(), Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}})
	f.patchStatus(tc, `{"namespace":"default"}`)
	f.awaitReason(v1alpha1.StalledCondition, plan.InvalidReason, "namespace default lacks the tenant's labels")
	f.create(&corev1.Namespace{Name: "tc-a", Labels: labels})
	w := f.newWorkload(etcdnames.ForTenant("tc-a"), labels, 1)
	w.flags = append(w.flags, smallQuota)
	f.patchStatus(tc, `{"namespace":"tc-a"}`)
	f.awaitRest("the identity", func(s v1alpha1.EtcdClusterStatus) bool { return s.Identity.ID == "tc-a" })

	member := w.etcd.Members[0]
	c := w.etcd.Client(member.ClientURL)
	f.await("live data that exceeds the quota", func(ec *v1alpha1.EtcdCluster) bool {
		fill(f.t, c, func() string { return fmt.Sprint("fill-", time.Now().UnixNano()) }) // Defragmenting helps at first.
		return apimeta.IsStatusConditionTrue(ec.Status.Conditions, v1alpha1.StalledCondition)
	})
	f.awaitReason(v1alpha1.StalledCondition, v1alpha1.NoSpaceReason, "quota of 8388608 bytes; raise quota-backend-bytes")
	w.flags = append(w.flags, "--quota-backend-bytes=0")
	member.Stop()
	f.awaitRest("the alarm to be cleared", hasMembers("1/1"))
	put(f.t, c, "key", "value")

	// A restore that was canceled has failed, but still releases its lock unless its finalizer is removed.
	canceled := &v1alpha1.EtcdRestore{ObjectMeta: f.objectMeta()}
	canceled.Finalizers = []string{restoreplan.Finalizer}
	canceled.Spec = v1alpha1.EtcdRestoreSpec{ClusterRef: v1alpha1.EtcdClusterRef{Name: f.key.Name}, Empty: true}
	f.create(canceled)
	f.patchStatus(canceled, `{"phase":"Failed"}`)
	f.patchStatus(f.cluster(), fmt.Sprintf(`{"lock":{"kind":"EtcdRestore","name":%q,"uid":%q}}`, canceled.Name, canceled.UID))
	f.awaitReason(v1alpha1.ReconcilingCondition, plan.RestoringReason, "")
	f.patch(canceled, `{"metadata":{"finalizers":null}}`)
	f.awaitReason(v1alpha1.StalledCondition, plan.RestoreAbandonedReason, "create a new EtcdRestore")
	f.await("the members to stop", func(*v1alpha1.EtcdCluster) bool { return !member.Running() })
	f.patchStatus(f.cluster(), `{"lock":null}`)
	f.awaitRest("the members to start", hasMembers("1/1"))

	// A pod of an earlier release bootstraps again on an empty volume, and gets the same cluster ID.
	w.flags = append(w.flags, "--initial-cluster="+member.Name+"="+member.PeerURL)
	member.Wipe()
	f.awaitReason(v1alpha1.StalledCondition, v1alpha1.DataLostReason, "etcd went back from revision")
}

func testVolumes(f *fixture) {
	w := f.startManaged(1)
	c := w.etcd.Client(w.etcd.Members[0].ClientURL)
	f.checkQuietAtRest(c)
	for range 24 {
		put(f.t, c, "key", strings.Repeat("x", 1_000_000))
	}
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		last, err := c.Put(ctx, "key", "small")
		if err == nil {
			_, err = c.Compact(ctx, last.Header.Revision, clientv3.WithCompactPhysical())
		}
		return err
	})
	f.awaitRest("the defragmentation", func(s v1alpha1.EtcdClusterStatus) bool {
		put(f.t, c, "key", "small") // etcd updates the size in use with each write.
		return f.samples()["metapilot_etcd_cluster_operations_total"] > 0 && s.Members[0].DBSizeBytes < 4<<20
	})

	f.patch(f.cluster(), `{"spec":{"managed":{"storage":{"size":"10Gi"}}}}`)
	f.awaitReason(v1alpha1.VolumesSizedCondition, plan.ExpansionRefusedReason, "must support resize")
	f.patch(w.storageClass(), `{"allowVolumeExpansion":true}`)
	f.patch(f.cluster(), `{"spec":{"managed":{"storage":{"size":"12Gi"}}}}`)
	claim := &corev1.PersistentVolumeClaim{}
	f.await("the expansion", func(ec *v1alpha1.EtcdCluster) bool {
		// Admission sees the new StorageClass a moment later, and a request retries at once.
		f.patch(ec, fmt.Sprintf(`{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":%q}}}`, ec.Status.LastHandledReconcileAt+"1"))
		return w.exists(w.names.ClaimName(0), claim) && claim.Spec.Resources.Requests.Storage().String() == "12Gi"
	})
	f.patchStatus(claim, `{"capacity":{"storage":"12Gi"}}`)
	f.awaitReason(v1alpha1.VolumesSizedCondition, plan.SizedReason, "")
}

// checkQuietAtRest checks that a new revision reaches the metrics, but is not worth a status write.
func (f *fixture) checkQuietAtRest(c *clientv3.Client) {
	var before *v1alpha1.EtcdCluster
	for _, writes := range []int{20, 1} {
		for range writes {
			put(f.t, c, "key", "value")
		}
		current, err := c.Get(f.t.Context(), "key")
		f.must(err)
		if before = f.cluster(); writes > 1 {
			f.patch(before, `{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":"1"}}}`)
		}
		f.awaitRest("the revision in the metrics", func(s v1alpha1.EtcdClusterStatus) bool {
			return s.LastHandledReconcileAt == "1" && f.samples()["metapilot_etcd_cluster_revision"] == float64(current.Header.Revision)
		})
	}
	if after := f.cluster(); after.Status.Identity.Revision != before.Status.Identity.Revision {
		f.t.Errorf("one more revision changed the status from %+v to %+v", before.Status, after.Status)
	}
}

func testImported(f *fixture) {
	etcd := etcdtest.Start(f.t, etcdtest.Options{Flags: []string{smallQuota, "--bcrypt-cost=4"}})
	endpoint, c := etcd.Members[0].ClientURL, etcd.Client()
	address := strings.TrimPrefix(endpoint, "http://")
	f.addresses.Store(address, address)
	fill(f.t, c, func() string { return "history" })
	_, userErr := c.UserAdd(f.t.Context(), "root", "secret")
	_, roleErr := c.UserGrantRole(f.t.Context(), "root", "root")
	_, authErr := c.AuthEnable(f.t.Context())
	f.must(errors.Join(userErr, roleErr, authErr))

	ec := &v1alpha1.EtcdCluster{ObjectMeta: f.objectMeta(), Spec: v1alpha1.EtcdClusterSpec{
		Imported: &v1alpha1.ImportedEtcd{Endpoints: []string{endpoint}},
	}}
	f.create(ec)
	f.awaitReason(v1alpha1.ReadyCondition, plan.UnreachableReason, "add username and password")
	f.patch(ec, `{"spec":{"imported":{"secretRef":{"name":"login"}}}}`)
	f.awaitReason(v1alpha1.ReadyCondition, plan.PendingReason, "Secret imported/login")
	secret := &corev1.Secret{
		Namespace: f.key.Namespace, Name: "login",
		StringData: map[string]string{"username": "root", "password": "wrong"},
	}
	f.create(secret)
	f.awaitReason(v1alpha1.ReadyCondition, plan.UnreachableReason, "invalid user ID or password")
	f.patch(secret, `{"stringData":{"password":"secret\n"}}`)
	f.awaitReason(v1alpha1.StalledCondition, v1alpha1.NoSpaceReason, "spec.imported.allowMaintenance")
	if got := f.samples()["metapilot_etcd_cluster_operations_total"]; got != 0 {
		f.t.Errorf("%v operations on a read-only cluster", got)
	}
	f.patch(ec, `{"spec":{"imported":{"allowMaintenance":true}}}`)
	f.awaitRest("the alarm to be cleared", hasMembers("1/1"))

	inspection := &v1alpha1.EtcdInspection{ObjectMeta: f.objectMeta()}
	inspection.Spec.ClusterRef.Name = f.key.Name
	f.create(inspection)
	f.awaitRest("the features", func(s v1alpha1.EtcdClusterStatus) bool {
		return s.Features[1].State == "Disabled" && s.Features[2].State == "Pending" && f.samples()["metapilot_etcd_member_leader"] == 1
	})
	f.must(f.client.Delete(f.t.Context(), ec))
	etcdtest.Eventually(f.t, func(context.Context) error {
		if left := f.samples(); len(left) > 0 {
			return fmt.Errorf("metrics of the deleted cluster: %v", left)
		}
		return nil
	})
}
