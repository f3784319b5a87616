package etcdrestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	clusterplan "github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/exclusive"
	"github.com/metapilot/metapilot/operators/internal/member"
)

// state is the input of the plan, and the objects that are needed to carry it out.
type state struct {
	plan.Observed

	// target is nil unless the members are run by Metapilot and their namespace is known.
	target    *etcdaccess.Target
	tenant    *v1alpha1.TenantCluster
	placement *v1alpha1.Placement
	workload  *appsv1.StatefulSet
	pods      [etcdnames.MaxMembers]*corev1.Pod
	claims    [etcdnames.MaxMembers]*corev1.PersistentVolumeClaim

	storage v1alpha1.BackupStorage
	// backup is the EtcdBackup of spec.backup.name. reportedRevision, its last revision, is read for a new prepare pod.
	backup           *v1alpha1.EtcdBackup
	reportedRevision int64
	inputs           agentrun.Inputs
	volumeNode       string
	tls              map[string][]byte
	preparePod       *corev1.Pod
	prepare          *agentapi.Client
	seedPod          *corev1.Pod

	// newKMSCheck and newKMSFiles are the check pod and its Secret as they would be created.
	kmsCheckPod, newKMSCheck *corev1.Pod
	newKMSFiles              *corev1.Secret
	// newPreflight is nil unless the dry run needs that pod.
	preflightPod, newPreflight *corev1.Pod
}

func (r *Reconciler) observe(ctx context.Context, restore *v1alpha1.EtcdRestore) (*state, error) {
	s := &state{Now: r.Clock.Now(), Restore: restore}
	return s, agentrun.Observe(ctx, s,
		r.observeCluster, r.observeTenant, r.observeServedTenant, r.observeOthers, r.observeOperations, r.observeWorkload,
		r.observeSource, r.observePrepare, r.observeBackupEnd, r.observeAgent, r.observeSeed, r.findPreflight, r.observePreflight,
		r.observeAdmission, r.observeKMSCheck)
}

func (s *state) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: s.Restore.Namespace, Name: name}
}

func (s *state) dataKey(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: s.Names.Namespace, Name: name}
}

func (s *state) clusterKey() client.ObjectKey { return s.key(s.Restore.Spec.ClusterRef.Name) }

func (r *Reconciler) observeCluster(ctx context.Context, s *state) (err error) {
	// These names suffice to clean up if the cluster is gone.
	if i := strings.LastIndex(s.Restore.Status.Member, "-"); i > 0 {
		s.Names = etcdnames.Cluster{Namespace: s.Restore.Status.Namespace, Name: s.Restore.Status.Member[:i]}
	}
	s.Cluster, err = agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Direct, s.clusterKey())
	if s.Cluster == nil || s.Cluster.Spec.Imported != nil {
		return err
	}
	target, err := etcdaccess.Resolve(ctx, r.Direct, s.Cluster)
	if etcdaccess.IsUnresolved(err) {
		s.OwnerProblem = err.Error()
		return nil
	}
	if err != nil {
		return err
	}
	s.target, s.Names, s.InitialData, s.placement = &target, target.Cluster, target.InitialData, target.Placement
	workload := apimeta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	if workload != nil && workload.Status == metav1.ConditionFalse {
		s.OwnerProblem = workload.Message
	}
	return nil
}

// observeTenant reads the tenant that the cluster belongs to.
func (r *Reconciler) observeTenant(ctx context.Context, s *state) (err error) {
	if s.Cluster == nil || s.Cluster.Spec.Tenant == nil {
		return nil
	}
	if s.tenant, err = agentrun.Find[v1alpha1.TenantCluster](ctx, r.Direct, s.key(s.Cluster.TenantName())); s.tenant == nil {
		return err
	}
	s.InitialData, s.placement = s.tenant.Spec.InitialData, s.tenant.Spec.Placement
	if name := s.tenant.Status.Namespace; name != "" && s.target == nil {
		namespace, err := agentrun.Find[corev1.Namespace](ctx, r.Direct, client.ObjectKey{Name: name})
		if err != nil {
			return err
		}
		s.NoVolumes = namespace == nil
	}
	return nil
}

// observeServedTenant reads the state of the tenant whose objects the cluster holds, also as a migration's target.
func (r *Reconciler) observeServedTenant(ctx context.Context, s *state) error {
	tenant := cmp.Or(s.tenant, s.servedTenant())
	if tenant == nil {
		return nil
	}
	s.Workload.ReadTenant(tenant)
	if s.tenant != nil || s.Restore.Status.Phase == v1alpha1.RestoreVerifying { // A pause does not hold the members of a target.
		s.TenantPaused = apimeta.IsStatusConditionTrue(tenant.Status.Conditions, v1alpha1.PausedCondition)
	}
	if stalled := apimeta.FindStatusCondition(tenant.Status.Conditions, v1alpha1.StalledCondition); stalled != nil {
		s.OwnerProblem = "the TenantCluster is stalled: " + stalled.Message
	}
	pending, err := agentrun.Find[corev1.Secret](ctx, r.Direct, s.key(v1alpha1.RestoredCredentialsSecret(tenant.Name)))
	s.CredentialsPending = pending != nil
	return err
}

func (r *Reconciler) observeOthers(ctx context.Context, s *state) error {
	var restores v1alpha1.EtcdRestoreList
	if err := r.Direct.List(ctx, &restores, client.InNamespace(s.Restore.Namespace)); err != nil {
		return fmt.Errorf("listing EtcdRestores: %w", err)
	}
	s.Others = slices.DeleteFunc(restores.Items, func(other v1alpha1.EtcdRestore) bool {
		return other.UID == s.Restore.UID || other.Spec.ClusterRef != s.Restore.Spec.ClusterRef
	})
	if s.Restore.Status.Phase != v1alpha1.RestoreVerifying {
		return nil
	}
	var backups v1alpha1.EtcdBackupList // A namespace may hold one for each tenant of a fleet, so this list is cached.
	err := r.Client.List(ctx, &backups, client.InNamespace(s.Restore.Namespace), client.UnsafeDisableDeepCopy)
	for _, backup := range backups.Items {
		if backup.Spec.ClusterRef == s.Restore.Spec.ClusterRef {
			s.BackedUpRevision = max(s.BackedUpRevision, backup.Status.Revision)
		}
	}
	return err
}

func (r *Reconciler) observeOperations(ctx context.Context, s *state) error {
	if s.Cluster == nil {
		return nil
	}
	owner := cmp.Or(metav1.GetControllerOf(s.Restore), &metav1.OwnerReference{})
	others, err := exclusive.Others(ctx, r.Direct, s.Cluster, string(owner.UID))
	s.Writer = others.Blocker(disruption.Restore) // The plan finds other restores, and abandoned locks.
	return err
}

func (r *Reconciler) observeWorkload(ctx context.Context, s *state) (err error) {
	if s.Cluster != nil {
		s.Workload.ReadSpec(s.Cluster, s.tenant)
	}
	if s.target == nil {
		return nil
	}
	if s.workload, err = agentrun.Find[appsv1.StatefulSet](ctx, r.Direct, s.dataKey(s.Names.Name)); err != nil {
		return err
	}
	if w := s.workload; w != nil && !s.ownsWorkload() {
		s.workload, s.OwnerProblem = nil, fmt.Sprintf("StatefulSet %s does not belong to this cluster", w.Name)
		return nil
	} else if w != nil {
		s.Workload.Exists, s.Workload.Stopped = true, *w.Spec.Replicas == 0 && w.Status.ObservedGeneration >= w.Generation
	}
	s.Workload.ReadMembers(s.target.Storage, s.workload)
	for i := range int32(etcdnames.MaxMembers) {
		if err := r.observeMember(ctx, s, i); err != nil {
			return err
		}
	}
	s.NoVolumes = !slices.ContainsFunc(s.Members[:], func(m plan.Member) bool { return m.HasClaim })
	r.probeMembers(ctx, s)
	return nil
}

// ownsWorkload keeps a standalone cluster from replacing the volumes of an unrelated StatefulSet with its name.
func (s *state) ownsWorkload() bool {
	return s.target.Tenant != nil || s.workload.Labels[v1alpha1.EtcdClusterLabel] == s.Cluster.Name
}

func (r *Reconciler) observeMember(ctx context.Context, s *state, i int32) (err error) {
	if s.pods[i], err = agentrun.Find[corev1.Pod](ctx, r.Direct, s.dataKey(s.Names.PodName(i))); err != nil {
		return err
	}
	s.claims[i], err = agentrun.Find[corev1.PersistentVolumeClaim](ctx, r.Direct, s.dataKey(s.Names.ClaimName(i)))
	if err != nil {
		return err
	}
	m := &s.Members[i]
	m.Pod = agentpod.StateOf(s.pods[i], s.Now)
	if pod := s.pods[i]; pod != nil {
		state := etcdset.ReadPod(pod)
		m.Ready, m.Empty, m.Damaged = state.Ready, state.Empty, slices.ContainsFunc(pod.Status.ContainerStatuses, foundDamage)
	}
	if claim := s.claims[i]; claim != nil && claim.DeletionTimestamp == nil {
		m.HasClaim, m.RestoredBy = true, claim.Annotations[plan.UIDAnnotation]
		if saved := etcdset.ReadSavedLock(claim); saved != nil {
			m.LockedBy = saved.Lock.UID
		}
	} else if claim != nil {
		m.ClaimStuck = s.Now.Sub(claim.DeletionTimestamp.Time) > 2*time.Minute
	}
	return r.observeNode(ctx, s, i)
}

func (r *Reconciler) observeNode(ctx context.Context, s *state, i int32) (err error) {
	m, pod := &s.Members[i], cmp.Or(s.pods[i], s.lastPod(i))
	m.Node = pod.Spec.NodeName
	if m.Pod.Node != "" {
		var node *corev1.Node
		node, err = agentrun.Find[corev1.Node](ctx, r.Direct, client.ObjectKey{Name: m.Pod.Node})
		m.NodeDown = node == nil || !nodefit.IsReady(node)
	}
	if !m.NodeDown && m.HasClaim {
		m.Pinned, err = member.IsPinned(ctx, r.Direct, pod, false)
	}
	return err
}

// lastPod stands for the pod of a stopped member, on the node that the EtcdCluster remembers.
func (s *state) lastPod(i int32) *corev1.Pod {
	pod := &corev1.Pod{Namespace: s.Names.Namespace, Name: s.Names.PodName(i)}
	for _, m := range s.Cluster.Status.Members {
		if m.Name == pod.Name && s.workload != nil {
			pod.Spec.NodeName, pod.Spec.Tolerations = m.Node, s.workload.Spec.Template.Spec.Tolerations
		}
	}
	return pod
}

func foundDamage(status corev1.ContainerStatus) bool {
	exit := cmp.Or(status.State.Terminated, status.LastTerminationState.Terminated)
	return etcdnames.IsEtcd(status.Name) && !status.Ready && exit != nil &&
		clusterplan.ClassifyExit(exit.Reason, exit.Message) == clusterplan.DamagedData
}

// observeSource finds the storage of the backup, and checks what the prepare pod needs.
func (r *Reconciler) observeSource(ctx context.Context, s *state) (err error) {
	from := s.Restore.Spec.Backup
	if from == nil && s.Restore.Spec.DryRun { // Its preflight pod needs the pull secrets.
		s.inputs, err = agentrun.ReadInputs(ctx, r.Direct, r.Config, s.Restore.Namespace, s.storage)
	}
	if from == nil {
		return err
	}
	if from.Storage != nil {
		s.storage = *from.Storage
	} else if !from.Upload {
		backup, err := agentrun.Find[v1alpha1.EtcdBackup](ctx, r.Direct, s.key(from.Name))
		if backup == nil {
			s.SourceProblem = agentpod.Problem{Reason: plan.BackupNotFoundReason, Message: fmt.Sprintf(
				"EtcdBackup %s does not exist; create it, or create an EtcdRestore with spec.backup.storage", from.Name)}
			return err
		}
		s.backup, s.storage = backup, backup.Spec.Storage
		s.storage.Prefix = cmp.Or(s.storage.Prefix, s.key(backup.Spec.ClusterRef.Name).String())
	}
	if s.inputs, err = agentrun.ReadInputs(ctx, r.Direct, r.Config, s.Restore.Namespace, s.storage); err != nil {
		return err
	}
	var shared agentpod.Problem
	s.volumeNode, shared, err = s.inputs.ShareVolume(ctx, r.Direct, plan.PrepareName(s.Restore))
	s.SourceProblem = cmp.Or(s.inputs.Problem, s.inputs.DecryptProblem, shared)
	return err
}
