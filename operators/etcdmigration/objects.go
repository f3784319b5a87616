package etcdmigration

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// maxOwnedName is the limit of the names of EtcdRestores and EtcdBackups.
const maxOwnedName = 50

// shortName shortens a name until a suffix fits.
func shortName(name, suffix string) string {
	return name[:min(len(name), maxOwnedName-len(suffix))] + suffix
}

func restoreName(m *v1alpha1.EtcdMigration) string {
	return shortName(m.Name, "-seed-"+agentrun.Digest(m.UID)[:8])
}

func (s *state) meta(name string, role plan.Role) metav1.ObjectMeta {
	m := s.Migration
	return agentrun.OwnedMeta(m, plan.Kind, name, agentrun.Labels(m.Spec.Source.Name, string(role), m.Name))
}

// newRestore returns the EtcdRestore that loads the target. It may replace only the cluster that preflight found empty.
func newRestore(s *state) *v1alpha1.EtcdRestore {
	m := s.Migration
	spec := v1alpha1.EtcdRestoreSpec{ClusterRef: m.Spec.Target, ReplaceClusterID: m.Status.TargetClusterID, MemoryLimit: m.Spec.MemoryLimit}
	if m.Spec.DryRun { // No agent serves a database then.
		spec.DryRun, spec.Empty = true, true
	} else {
		spec.Agent = &v1alpha1.RestoreFromAgent{PodName: plan.PodName(m, plan.MigrateRole), SecretName: secretName(m)}
	}
	return &v1alpha1.EtcdRestore{ObjectMeta: agentrun.OwnedMeta(m, plan.Kind, restoreName(m), nil), Spec: spec}
}

func (r *Reconciler) createPod(ctx context.Context, s *state, role plan.Role) error {
	copies, refs := s.pullSecrets()
	if err := agentrun.Create(ctx, r.Client, copies...); err != nil {
		return err
	}
	if err := r.storeSecret(ctx, s); err != nil {
		return err
	}
	pod := agentrun.NewPod(r.Config, s.Migration.Spec.MemoryLimit)
	podspec.Place(s.placement(), &pod.PodSpec)
	pod.ImagePullSecrets = refs
	pod.SetArgs(s.agentArgs(pod, role))
	meta := s.meta(plan.PodName(s.Migration, role), role)
	agentrun.RecordPlacement(&meta, s.placement())
	return agentrun.Create(ctx, r.Client, &corev1.Pod{ObjectMeta: meta, Spec: pod.PodSpec})
}

func (s *state) placement() *v1alpha1.Placement {
	return cmp.Or(s.source.Placement, s.target.Placement)
}

// agentArgs returns the agent's arguments for a role, and adds the volumes and ports that they refer to to the pod.
func (s *state) agentArgs(pod *agentrun.Pod, role plan.Role) []string {
	m := s.Migration
	options := agentapi.MigrateOptions{
		ID: string(m.UID), Prefix: plan.Prefix(m),
		Source: pod.MountCluster(secretName(m), s.secretData, agentrun.SourcePrefix, s.source.StableEndpoints()),
		Target: pod.MountCluster(secretName(m), s.secretData, agentrun.TargetPrefix, s.target.StableEndpoints())}
	switch role {
	case plan.CleanupRole:
		return agentapi.CleanupOptions{Migration: options.Migration, Defragment: true}.Args()
	case plan.DiscardRole:
		return agentapi.CleanupOptions{Migration: options.Migration, Discard: true}.Args()
	case plan.RollbackRole:
		options.ID, options.Overwrite = options.ID+"-rollback", true
		options.Source, options.Target = options.Target, options.Source
		options.TargetQuotaBytes = etcdgateway.QuotaBytes(s.Source.Object, s.source)
	default:
		options.Seed, options.FromV2 = plan.Seeds(m, s.Target.Object), m.Spec.Mode == v1alpha1.MigrationV2ToV3
		options.TargetQuotaBytes = etcdgateway.QuotaBytes(s.Target.Object, s.target)
	}
	if options.Seed {
		options.ScratchDir = pod.RequestScratch(s.scratch, agentrun.SeedScratchNeed(s.Source.Object))
	}
	options.Preflight = role == plan.PreflightRole
	if !options.Preflight {
		pod.RestartPolicy, options.Server = corev1.RestartPolicyAlways, pod.Serve(secretName(m), "")
	}
	return options.Args()
}
