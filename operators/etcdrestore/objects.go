package etcdrestore

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

const (
	prepareRole = "prepare"
	seedRole    = "seed"
	// sourceAnnotation on a seed pod is the UID of the prepare pod from which it downloads.
	sourceAnnotation = "metapilot.io/prepare-uid"
	// expectedAnnotation on a prepare pod is the revision that the backup was known to have when the pod was created.
	expectedAnnotation = "metapilot.io/expected-revision"
)

// secretName is the name of the Secret for mutual TLS, next to the prepare pod and next to the seed pod.
func secretName(r *v1alpha1.EtcdRestore) string {
	return r.Name + "-restore-" + agentrun.Digest(r.UID)[:8]
}

// meta returns the metadata of an object of the restore. An owner reference cannot cross namespaces.
func (s *state) meta(namespace, name, role string) metav1.ObjectMeta {
	r := s.Restore
	meta := agentrun.OwnedMeta(r, plan.LockKind, name, agentrun.Labels(r.Spec.ClusterRef.Name, role, r.Name))
	meta.Annotations = map[string]string{plan.UIDAnnotation: string(r.UID)}
	if namespace != r.Namespace {
		meta.Namespace, meta.OwnerReferences = namespace, nil
	}
	return meta
}

func (s *state) pullSecrets() ([]*corev1.Secret, []corev1.LocalObjectReference) {
	return s.inputs.PullSecrets(s.meta(s.Restore.Namespace, secretName(s.Restore), prepareRole), s.tenant)
}

func (r *Reconciler) newPreparePod(s *state) *corev1.Pod {
	spec, from := s.Restore.Spec, s.Restore.Spec.Backup
	pod := agentrun.NewPod(r.Config, spec.MemoryLimit)
	pod.PinToNode(s.volumeNode)
	podspec.Place(s.placement, &pod.PodSpec)
	_, pod.ImagePullSecrets = s.pullSecrets()
	scratch := spec.Scratch
	if scratch == nil && s.backup != nil {
		scratch = s.backup.Spec.Scratch
	}
	options := agentapi.PrepareOptions{
		AwaitUpload: from.Upload, ScratchDir: pod.RequestScratch(scratch, agentrun.ScratchNeed(s.Cluster, s.backup)),
		Owner: plan.ExpectedOwner(s.Observed), Cluster: s.clusterKey().String(), AllowForeign: from.AllowForeign,
		Drill: !s.prepareServes(), CredentialsOnly: from.CredentialsOnly,
		// A pod that replaces another must restore what that one has verified, also if the backup has grown.
		Revision: cmp.Or(s.Restore.Status.Revision, from.Revision),
	}
	if !from.Upload {
		options.Storage = pod.MountStorage(s.storage, s.clusterKey(), true)
	}
	if from.Time != nil && options.Revision == 0 {
		options.Time = from.Time.UTC()
	}
	if s.prepareServes() {
		options.Server = pod.Serve(secretName(s.Restore), "")
	}
	pod.SetArgs(options.Args())
	meta := s.meta(s.Restore.Namespace, plan.PrepareName(s.Restore), prepareRole)
	agentrun.RecordPlacement(&meta, s.placement)
	if options.Revision == 0 && from.Time == nil && !from.CredentialsOnly {
		meta.Annotations[expectedAnnotation] = strconv.FormatInt(s.reportedRevision, 10)
	}
	return &corev1.Pod{ObjectMeta: meta, Spec: pod.PodSpec}
}

// seedName gives a dry run a pod of its own, so that it is never in the way of a restore.
func (s *state) seedName() string {
	if s.Restore.Spec.DryRun {
		return plan.SeedName(s.Names) + "-" + agentrun.Digest(s.Restore.UID)[:6]
	}
	return plan.SeedName(s.Names)
}

func (r *Reconciler) newSeedPod(s *state, ordinal int32, revisionFloor int64) *corev1.Pod {
	spec := s.Restore.Spec
	pod, member := agentrun.NewPod(r.Config, spec.MemoryLimit), corev1.PodSpec{}
	if s.workload != nil {
		member = s.workload.Spec.Template.Spec
	} else { // Only for the admission check.
		podspec.Place(s.placement, &member)
	}
	placeLike(pod, member)
	claim := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: s.Names.ClaimName(ordinal)}
	pod.Mount(etcdnames.DataVolume, etcdnames.MountPath, spec.DryRun, corev1.VolumeSource{PersistentVolumeClaim: claim})
	options := agentapi.SeedOptions{
		From: agentapi.FromEmpty, RestoreID: string(s.Restore.UID), DataDir: etcdnames.DataDir,
		Name: s.Names.PodName(ordinal), PeerURL: s.Names.PeerURL(ordinal), MinRevision: revisionFloor,
		Kubernetes: s.Cluster != nil && (s.Cluster.Spec.Tenant != nil || s.Cluster.Status.Serves != ""),
	}
	switch {
	case spec.Survivor != nil && spec.DryRun:
		options.From, options.DryRun = agentapi.FromSurvivor, true
		options.ScratchDir = pod.RequestScratch(nil, agentrun.SeedScratchNeed(s.Cluster))
		pod.PinToNode(s.Members[ordinal].Pod.Node) // The volume is attached there.
	case spec.Survivor != nil:
		options.From = agentapi.FromSurvivor
	case s.preparePod != nil:
		options.From, options.PrepareURL = agentapi.FromPrepare, r.Locate.URL(s.preparePod)
		options.TLSDir = pod.MountSecret("tls", secretName(s.Restore))
	case !spec.Empty: // Only for the admission check. Without a URL the agent refuses to run.
		options.From = agentapi.FromPrepare
	}
	pod.SetArgs(options.Args())
	meta := s.meta(s.Names.Namespace, s.seedName(), seedRole)
	meta.Annotations[sourceAnnotation] = s.sourceUID()
	agentrun.RecordPlacement(&meta, member)
	return &corev1.Pod{ObjectMeta: meta, Spec: pod.PodSpec}
}

// placeLike runs a pod where the members may run and as their user, so that etcd can use the volume and its files.
func placeLike(pod *agentrun.Pod, member corev1.PodSpec) {
	if member.SecurityContext != nil && member.SecurityContext.RunAsNonRoot != nil {
		pod.SecurityContext = member.SecurityContext
	}
	podspec.PlaceLike(&pod.PodSpec, member)
	if member.Affinity != nil && member.Affinity.NodeAffinity != nil {
		pod.Affinity = &corev1.Affinity{NodeAffinity: member.Affinity.NodeAffinity}
	}
}

// newClaim returns the claim that the StatefulSet would create for a member, at the size that is desired now.
func newClaim(s *state, ordinal int32) (*corev1.PersistentVolumeClaim, error) {
	templates := s.workload.Spec.VolumeClaimTemplates
	i := slices.IndexFunc(templates, func(c corev1.PersistentVolumeClaim) bool { return c.Name == etcdnames.DataVolume })
	if i < 0 {
		return nil, fmt.Errorf("StatefulSet %s has no volume claim template %q", s.workload.Name, etcdnames.DataVolume)
	}
	template := templates[i].DeepCopy()
	claim := &corev1.PersistentVolumeClaim{Spec: template.Spec,
		Namespace: s.Names.Namespace, Name: s.Names.ClaimName(ordinal), Annotations: template.Annotations,
		Labels: labels.Merge(s.workload.Spec.Selector.MatchLabels, template.Labels)}
	if size := s.target.Storage.Size; size.Cmp(*claim.Spec.Resources.Requests.Storage()) > 0 {
		claim.Spec.Resources.Requests[corev1.ResourceStorage] = size
	}
	return claim, nil
}
