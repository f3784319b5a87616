package etcdbackup

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// maxSnapshotUpload allows for a snapshot that was still uploading when the last drill (a test restore) started.
const maxSnapshotUpload = time.Hour

func (r *Reconciler) observeDrill(ctx context.Context, s *state) error {
	s.observeDrillSchedule()
	pod, err := agentrun.Find[corev1.Pod](ctx, r.Cache, client.ObjectKey{Namespace: s.Backup.Namespace, Name: drillName(s.Backup)})
	if pod == nil || pod.Labels[agentrun.RoleLabel] != drillRole {
		return err
	}
	s.drillPod, s.drillExit = pod, agentrun.ExitResult(pod)
	s.Drill.State, s.Drill.Result = agentpod.StateOf(pod, s.Now), drillResult(s.drillExit)
	s.Drill.StartTime, _ = time.Parse(time.RFC3339, pod.Annotations[startAnnotation]) // Without it the drill times out.
	return nil
}

func (r *Reconciler) renderDrill(ctx context.Context, s *state) error {
	if s.desired == nil || !plan.DrillIsDue(s.Observed) {
		return nil
	}
	node, problem, err := s.inputs.ShareVolume(ctx, r.Direct, drillName(s.Backup))
	s.Drill.Blocked = problem
	if err != nil || s.Drill.Blocked.Reason != "" {
		return err
	}
	s.newDrill = drillPod(s, r.Config, node)
	s.Drill.Blocked, err = agentrun.CheckAdmission(ctx, r.Client, s.newDrill.DeepCopy())
	return err
}

func (s *state) observeDrillSchedule() {
	b := s.Backup
	if b.Spec.DrillSchedule == "" {
		return
	}
	schedule, problem := parseSchedule("drillSchedule", b.Spec.DrillSchedule)
	s.Drill.InvalidSchedule = problem
	if problem.Reason != "" {
		return
	}
	last := b.CreationTimestamp
	if b.Status.LastDrill != nil {
		last = b.Status.LastDrill.Time
	}
	s.Drill.Due = schedule.Next(last.UTC())
}

func drillResult(result agentapi.Result) *v1alpha1.RestoreDrill {
	if result.Refusal != nil {
		return &v1alpha1.RestoreDrill{Reason: result.Refusal.Reason, Message: agentpod.Truncate(result.Refusal.Error())}
	}
	if !result.Done {
		return nil
	}
	if result.ChecksumsOnly {
		return &v1alpha1.RestoreDrill{Succeeded: true, ChecksumsOnly: true, Revision: result.Revision}
	}
	rounded := func(d time.Duration) *metav1.Duration {
		return &metav1.Duration{Duration: max(0, d).Round(time.Millisecond)}
	}
	return &v1alpha1.RestoreDrill{
		Succeeded: true, Revision: result.Revision, Hash: result.Hash, RPO: rounded(result.StartTime.Sub(result.DataTime)),
		Duration: rounded(time.Duration(result.Seconds * float64(time.Second))),
	}
}

// checkFit fails a drill (a test restore) whose data the cluster could not start with, as a real restore would.
func (r *Reconciler) checkFit(ctx context.Context, s *state) error {
	drill := s.Drill.Result
	if drill == nil || !drill.Succeeded || drill.ChecksumsOnly || s.desired == nil || s.target.Imported {
		return nil
	}
	statefulSet, err := agentrun.Find[appsv1.StatefulSet](ctx, r.Direct, client.ObjectKey{Namespace: s.target.Namespace, Name: s.target.Name})
	if err != nil {
		return err
	}
	var limits restorefit.Limits
	limits.ReadSpec(s.Cluster, s.target.Tenant)
	limits.ReadMembers(s.target.Storage, statefulSet)
	if tenant := s.keyOwner(); tenant != nil {
		limits.ReadTenant(tenant)
	}
	switch problem := limits.Check(agentrun.RestoredData(s.drillExit)); {
	case problem.Reason != "":
		drill.Succeeded, drill.Reason, drill.Message = false, problem.Reason, problem.Reason+": "+problem.Message
	case s.target.Tenant != nil && s.Cluster.Spec.Tenant.Resource == "":
		drill.Message = fmt.Sprintf("after a restore %s; after a rebuild %s",
			restorefit.Credentials{TenantExists: true}, restorefit.Credentials{Stored: s.drillExit.HasBundle})
	}
	return nil
}

// observeKMSCheck reads the dry-run EtcdRestore that tests whether the tenant's KMS plugins can decrypt the drill's
// data. A migrated cluster cannot be restored, so the drills of the migration's target make this check instead.
func (r *Reconciler) observeKMSCheck(ctx context.Context, s *state) error {
	if s.drillExit.KMSPlugins == "" || s.Drill.Result == nil || !s.Drill.Result.Succeeded || s.keyOwner() == nil ||
		s.target.Imported || s.Cluster.RoutedTo("") != "" {
		return nil
	}
	restore, err := agentrun.Find[v1alpha1.EtcdRestore](ctx, r.Direct, client.ObjectKeyFromObject(kmsCheckRestore(s)))
	s.Drill.KMSCheck = &plan.KMSCheck{Exists: restore != nil}
	if restore == nil {
		return err
	}
	s.Drill.KMSCheck.Succeeded = restore.Status.Phase == v1alpha1.RestoreSucceeded
	if c := apimeta.FindStatusCondition(restore.Status.Conditions, v1alpha1.StalledCondition); c != nil && c.Status == metav1.ConditionTrue {
		s.Drill.KMSCheck.Problem = agentpod.Problem{Reason: c.Reason, Message: c.Message}
	}
	return nil
}

// kmsCheckRestore returns the dry-run EtcdRestore of the KMS check. It is garbage-collected with the drill's pod.
func kmsCheckRestore(s *state) *v1alpha1.EtcdRestore {
	b, pod := s.Backup, s.drillPod
	return &v1alpha1.EtcdRestore{
		Namespace: b.Namespace, Name: drillRole + "-" + agentrun.Digest(pod.UID), Labels: labels(b, drillRole),
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID}},
		Spec: v1alpha1.EtcdRestoreSpec{
			ClusterRef: b.Spec.ClusterRef, DryRun: true, MemoryLimit: b.Spec.MemoryLimit,
			Backup: &v1alpha1.RestoreFromBackup{Name: b.Name, Revision: s.Drill.Result.Revision},
		},
	}
}

// comparedUntil returns the time up to which drills have verified snapshots against the replayed deltas. After a
// failure all are compared again, so that the next drill does not skip a damaged snapshot.
func comparedUntil(b *v1alpha1.EtcdBackup) time.Time {
	if last := b.Status.LastDrill; last != nil && last.Succeeded && !last.ChecksumsOnly {
		return last.Time.Add(-maxSnapshotUpload).UTC()
	}
	return time.Unix(0, 0).UTC()
}
