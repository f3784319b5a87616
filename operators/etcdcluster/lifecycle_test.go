package etcdcluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// lifeCycle is what happens to every kind of etcd, in this order.
var lifeCycle = []struct {
	name        string
	start, want func(*subject)
	// tenantOnly scenarios reach a standalone cluster only through a migration.
	tenantOnly bool
}{
	{name: "create", start: createOwner, want: func(s *subject) {
		s.awaitCondition(&v1alpha1.EtcdCluster{ObjectMeta: s.objectMeta()}, v1alpha1.ReadyCondition, plan.ServingReason)
		s.awaitServing(1)
	}},
	{name: "back up", start: createBackup, want: func(s *subject) {
		s.awaitCondition(&v1alpha1.EtcdBackup{ObjectMeta: s.objectMeta()}, v1alpha1.ReadyCondition, "BackedUp")
	}},
	{name: "volume that cannot grow", start: func(s *subject) {
		s.patchStatus(s.claim(0), `{"capacity": {"storage": "64Mi"}, "allocatedResourceStatuses": {"storage": "ControllerResizeInfeasible"}}`)
		s.await("the volume's size", func(ec *v1alpha1.EtcdCluster) bool {
			return ec.Status.VolumeSize != nil && ec.Status.VolumeSize.String() == "64Mi"
		})
		s.startRestore("small", fmt.Sprintf(`"backup": {"name": %q}, "dryRun": true`, s.key.Name))
	}, want: func(s *subject) {
		s.awaitCondition(s.restore("small"), v1alpha1.ReadyCondition, "DoesNotFit")
		s.patchStatus(s.claim(0), `{"capacity": null, "allocatedResourceStatuses": null}`)
		s.await("no size", func(ec *v1alpha1.EtcdCluster) bool { return ec.Status.VolumeSize == nil })
	}},
	{name: "lost data", start: func(s *subject) { s.must(s.kubelet.Wipe(s.names, 0)) }, want: func(s *subject) {
		s.awaitReason(v1alpha1.StalledCondition, v1alpha1.DataLostReason, "EtcdRestore")
		s.awaitCondition(s.owner, v1alpha1.StalledCondition, v1alpha1.DataLostReason)
	}},
	{name: "restore", start: func(s *subject) {
		s.startRestore("backup", fmt.Sprintf(`"backup": {"name": %q}`, s.key.Name))
	}, want: func(s *subject) {
		wantRestored("backup", 1)(s)
		s.must(s.client.Delete(s.t.Context(), &v1alpha1.EtcdBackup{ObjectMeta: s.objectMeta()}))
	}},
	{name: "older data", start: rollBackData, want: wantRollbackReported},
	{name: "recreated with older data", start: recreateCluster, want: wantRollbackReported},
	{name: "accept the loss", start: acceptLoss, want: func(s *subject) {
		s.awaitReason(v1alpha1.ReadyCondition, plan.ServingReason, "")
		s.awaitServing(1)
		s.awaitSavedLoss(false)
	}},
	{name: "deleted claim", start: deleteClaim, want: func(s *subject) {
		s.awaitReason(v1alpha1.StalledCondition, v1alpha1.VolumeDeletedReason, "to 3 now")
		s.awaitCondition(s.owner, v1alpha1.StalledCondition, v1alpha1.VolumeDeletedReason)
	}},
	{name: "grow", start: func(s *subject) { s.configure(`{"members": 3}`) }, want: func(s *subject) {
		s.await("the removal of the first member", func(ec *v1alpha1.EtcdCluster) bool {
			return ec.Status.Members[0].ID != s.before.Members[0].ID
		})
		s.patch(s.claim(0), `{"metadata": {"finalizers": null}}`)
		s.awaitServing(3)
	}},
	{name: "bad flag", start: func(s *subject) { // etcd parses this value, and rejects it only when it starts.
		s.kubelet.TakeStarted(s.names.Namespace)
		s.configure(`{"extraArgs": [{"name": "auto-compaction-retention", "value": "soon"}]}`)
	}, want: func(s *subject) {
		s.awaitCondition(s.owner, v1alpha1.StalledCondition, v1alpha1.PreflightFailedReason)
		if started := s.kubelet.TakeStarted(s.names.Namespace); len(started) > 0 {
			s.t.Errorf("%v were restarted", started)
		}
	}},
	{name: "deleted StatefulSet", start: func(s *subject) {
		s.must(s.client.Delete(s.t.Context(), &appsv1.StatefulSet{Namespace: s.names.Namespace, Name: s.names.Name}))
	}, want: wantRecreated},
	{name: "good flag", start: func(s *subject) {
		s.configure(`{"extraArgs": [{"name": "max-txn-ops", "value": "256"}]}`)
	}, want: wantRolledOut},
	{name: "resize with a restart", start: requestResize, want: wantResized},
	{name: "pause", tenantOnly: true, start: func(s *subject) {
		s.patch(s.owner, `{"metadata": {"annotations": {"cluster.x-k8s.io/paused": ""}}}`)
		s.awaitCondition(s.owner, v1alpha1.PausedCondition, "Paused")
		s.kubelet.TakeStarted(s.names.Namespace)
		requestResize(s)
	}, want: func(s *subject) {
		s.awaitReason(v1alpha1.WorkloadReadyCondition, etcdset.ProgressingReason, "needs a new pod, but only a crashed member gets one while the tenant is paused")
		if started := s.kubelet.TakeStarted(s.names.Namespace); len(started) > 0 {
			s.t.Errorf("%v were restarted", started)
		}
	}},
	{name: "new pod while paused", tenantOnly: true, start: func(s *subject) {
		s.must(s.client.Delete(s.t.Context(), s.pod(1)))
	}, want: func(s *subject) {
		wantResized(s)
		s.awaitReason(v1alpha1.WorkloadReadyCondition, etcdset.UpToDateReason, "")
	}},
	{name: "edit while paused", tenantOnly: true, start: func(s *subject) {
		s.configure(`{"extraArgs": [{"name": "max-txn-ops", "value": "512"}]}`)
	}, want: func(s *subject) {
		s.awaitReason(v1alpha1.WorkloadReadyCondition, etcdset.ProgressingReason, "no settings are applied while the tenant is paused")
	}},
	{name: "undo the edit", tenantOnly: true, start: func(s *subject) {
		s.configure(`{"extraArgs": [{"name": "max-txn-ops", "value": "256"}]}`)
	}, want: func(s *subject) { s.awaitReason(v1alpha1.WorkloadReadyCondition, etcdset.UpToDateReason, "") }},
	{name: "restore while paused", tenantOnly: true, start: func(s *subject) {
		s.startRestore("paused", fmt.Sprintf(`"empty": true, "replaceClusterID": %q`, s.before.Identity.ClusterID))
	}, want: func(s *subject) {
		r := s.restore("paused")
		s.awaitCondition(r, v1alpha1.StalledCondition, "TenantPaused")
		s.awaitReason(v1alpha1.RestoreInProgressCondition, "RestoreStalled", r.Name+" is stalled: the restore waits")
		s.must(s.client.Delete(s.t.Context(), r))
		s.awaitGone(r)
		s.await("no restore", func(ec *v1alpha1.EtcdCluster) bool {
			return apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.RestoreInProgressCondition) == nil
		})
		s.awaitServing(3)
		requestResize(s)
	}},
	{name: "resume", tenantOnly: true, start: func(s *subject) {
		s.patch(s.owner, `{"metadata": {"annotations": {"cluster.x-k8s.io/paused": null}}}`)
	}, want: wantResized},
	{name: "lost volume", start: func(s *subject) { s.must(s.kubelet.Wipe(s.names, 1)) }, want: func(s *subject) {
		s.awaitRest("a new member", func(now v1alpha1.EtcdClusterStatus) bool {
			return now.ReadyMembers == "3/3" && now.Members[1].ID != s.before.Members[1].ID
		})
		s.awaitServing(3)
	}},
	{name: "lost quorum", start: func(s *subject) { s.must(s.kubelet.Wipe(s.names, 0, 1)) }, want: func(s *subject) {
		s.awaitReason(v1alpha1.StalledCondition, v1alpha1.QuorumLostReason, "the data of "+s.names.PodName(2))
	}},
	{name: "dry run", start: func(s *subject) { s.startRestore("try", `"survivor": {}, "dryRun": true`) }, want: func(s *subject) {
		r := s.restore("try")
		s.awaitCondition(r, v1alpha1.ReadyCondition, "DryRunSucceeded")
		if r.Status.Revision != s.revision {
			s.t.Errorf("the dry run has recovered revision %d, want %d", r.Status.Revision, s.revision)
		}
	}},
	{name: "recover", start: func(s *subject) { s.startRestore("survivor", `"survivor": {}`) }, want: wantRestored("survivor", 3)},
	{name: "interrupted restore", start: startUnwantedRestore, want: wantFirstVolumeReplaced},
	{name: "recreated during a restore", start: forgetRestore, want: wantStopped},
	{name: "back to the old data", start: func(s *subject) {
		s.protectClaims(false)
		s.startRestore("old", fmt.Sprintf(`"survivor": {"member": %q}`, s.names.PodName(2)))
	}, want: wantRestored("old", 3)},
	{name: "hibernate", tenantOnly: true, start: func(s *subject) {
		s.patchStatus(s.owner, `{"initialization": {"controlPlaneInitialized": true}}`)
		s.patch(s.owner, `{"spec": {"hibernate": true}}`)
	}, want: func(s *subject) {
		s.awaitReason(v1alpha1.ReadyCondition, v1alpha1.HibernatedReason, "")
		s.awaitGone(s.pod(0), s.pod(1), s.pod(2))
	}},
	{name: "wake", tenantOnly: true, start: func(s *subject) { s.patch(s.owner, `{"spec": {"hibernate": null}}`) }, want: func(s *subject) {
		s.awaitReason(v1alpha1.ReadyCondition, plan.ServingReason, "")
		s.awaitServing(3)
	}},
	{name: "delete", start: func(s *subject) {
		s.must(client.IgnoreNotFound(s.client.Delete(s.t.Context(), s.owner)))
	}, want: func(s *subject) {
		s.awaitGone(&v1alpha1.EtcdCluster{ObjectMeta: s.objectMeta()}, s.pod(0), s.claim(0), s.claim(1), s.claim(2))
	}},
}

// All kinds go through a scenario at the same time, because most of it is waiting.
func TestLifeCycle(t *testing.T) {
	t.Parallel()
	f, kubelet := startOperator(t)
	newSubject := func(kind, name, field string, owner conditions.Object) *subject {
		f.key = client.ObjectKey{Namespace: fleet, Name: name}
		return &subject{fixture: f, kubelet: kubelet, kind: kind, owner: owner, field: field}
	}
	tenant := &v1alpha1.TenantCluster{ObjectMeta: inFleet("prod")}
	all := []*subject{
		newSubject("main", "prod", "etcd", tenant),
		newSubject("dedicated", "prod-events", "etcd", tenant),
		newSubject("standalone", "db", "managed", &v1alpha1.EtcdCluster{ObjectMeta: inFleet("db")}),
	}
	if etcdtest.Version(t) == etcdtest.Release35 {
		all = slices.DeleteFunc(all, func(s *subject) bool { return s.owner == tenant })
	}
	for _, scenario := range lifeCycle {
		subjects := slices.DeleteFunc(slices.Clone(all), func(s *subject) bool { return scenario.tenantOnly && s.owner != tenant })
		for _, s := range subjects {
			s.t = t
			scenario.start(s)
		}
		for _, s := range subjects {
			if !t.Run(scenario.name+"/"+s.kind, func(t *testing.T) { s.t = t; scenario.want(s) }) {
				return
			}
		}
	}
}

func createOwner(s *subject) {
	kind, spec := "TenantCluster", `{"version": "v1.36.3", "deletionPolicy": "Delete", "etcd": {"version": %q, "dedicated": ["events"]}}`
	if s.field == "managed" {
		kind, spec = "EtcdCluster", `{"managed": {"version": %q, "members": 1, "deletionPolicy": "Delete"}}`
	}
	s.apply(s.owner, kind, fmt.Sprintf(spec, etcdtest.Version(s.t)))
}

func wantRolledOut(s *subject) {
	for i := range int32(3) {
		s.eventually(func(ctx context.Context) error {
			pod := s.pod(i)
			err := s.client.Get(ctx, client.ObjectKeyFromObject(pod), pod)
			if err == nil && !slices.Contains(pod.Spec.Containers[0].Args, "--max-txn-ops=256") {
				return fmt.Errorf("%s lacks the flag", pod.Name)
			}
			return err
		})
	}
	s.awaitServing(3)
}

// deleteClaim deletes the first claim once the controller remembers it, so that only a watch can report that in time.
func deleteClaim(s *subject) {
	// Kubernetes protects only the claims of scheduled pods, and these pods have no node.
	s.patch(s.claim(0), `{"metadata": {"finalizers": ["metapilot.io/test"]}}`)
	s.patch(s.cluster(), `{"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "claims"}}}`)
	s.awaitRest("a reconcile", func(now v1alpha1.EtcdClusterStatus) bool { return now.LastHandledReconcileAt == "claims" })
	s.must(s.client.Delete(s.t.Context(), s.claim(0)))
}

func requestResize(s *subject) {
	s.patch(s.pod(1), fmt.Sprintf(`{"metadata": {"annotations": {%q: "true"}}}`, etcdset.ResizeAnnotation))
}

// wantResized waits for a ready pod that has replaced the annotated one.
func wantResized(s *subject) {
	s.eventually(func(ctx context.Context) error {
		pod := s.pod(1)
		err := s.client.Get(ctx, client.ObjectKeyFromObject(pod), pod)
		if state := etcdset.ReadPod(pod); err == nil && (state.NeedsResize || !state.Ready) {
			return fmt.Errorf("got %+v, want a new pod that is ready", state)
		}
		return err
	})
	s.awaitServing(3)
}

// wantRecreated waits for the ready pods of a new StatefulSet, although the spec still has a bad flag.
func wantRecreated(s *subject) {
	for i := range int32(3) {
		s.eventually(func(ctx context.Context) error {
			pod, set := s.pod(i), &appsv1.StatefulSet{}
			err := errors.Join(s.client.Get(ctx, client.ObjectKeyFromObject(pod), pod),
				s.client.Get(ctx, client.ObjectKey{Namespace: s.names.Namespace, Name: s.names.Name}, set))
			if state := etcdset.ReadPod(pod); err == nil && (!state.Ready || !metav1.IsControlledBy(pod, set)) {
				return fmt.Errorf("got %+v, want a ready pod of the new StatefulSet", state)
			}
			return err
		})
	}
	s.awaitCondition(s.owner, v1alpha1.StalledCondition, v1alpha1.PreflightFailedReason)
}

func createBackup(s *subject) {
	s.create(new(etcdset.Claim(s.objectMeta(), v1alpha1.EtcdStorage{Size: resource.MustParse("1Gi")})))
	s.apply(&v1alpha1.EtcdBackup{ObjectMeta: s.objectMeta()}, "EtcdBackup",
		fmt.Sprintf(`{"clusterRef": {"name": %q}, "storage": {"volume": {"claimName": %[1]q}}}`, s.key.Name))
}

func wantRestored(name string, members int32) func(*subject) {
	return func(s *subject) {
		s.awaitCondition(s.restore(name), v1alpha1.ReadyCondition, "Restored")
		s.awaitServing(members)
		wantNoRestoreReported(s)
	}
}

func wantNoRestoreReported(s *subject) {
	s.eventually(func(ctx context.Context) error {
		err := s.client.Get(ctx, client.ObjectKeyFromObject(s.owner), s.owner)
		if c := apimeta.FindStatusCondition(s.owner.GetConditions(), v1alpha1.RestoreInProgressCondition); c != nil {
			return fmt.Errorf("%s still has %+v", s.owner.GetName(), c)
		}
		return err
	})
}
