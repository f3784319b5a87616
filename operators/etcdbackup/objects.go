package etcdbackup

import (
	"cmp"
	"context"
	"maps"
	"path"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/internal/templatesize"
)

const (
	kind       = "EtcdBackup"
	backupRole = agentrun.BackupRole
	drillRole  = "drill"

	templateAnnotation = "metapilot.io/template-hash"
	startAnnotation    = "metapilot.io/started-at"
	scratchAnnotation  = "metapilot.io/scratch-bytes"
)

func agentName(b *v1alpha1.EtcdBackup) string  { return auxiliary.BackupAgent(b.Name).Deployment }
func secretName(b *v1alpha1.EtcdBackup) string { return agentrun.BackupSecret(b) }
func drillName(b *v1alpha1.EtcdBackup) string  { return b.Name + "-drill" }

func clusterKey(b *v1alpha1.EtcdBackup) client.ObjectKey {
	return client.ObjectKey{Namespace: b.Namespace, Name: b.Spec.ClusterRef.Name}
}

func labels(b *v1alpha1.EtcdBackup, role string) map[string]string {
	return agentrun.Labels(b.Spec.ClusterRef.Name, role, b.Name)
}

func secretMeta(b *v1alpha1.EtcdBackup) metav1.ObjectMeta {
	return agentrun.OwnedMeta(b, kind, secretName(b), labels(b, backupRole))
}

// render sets the desired objects, or the problem that prevents it.
func (r *Reconciler) render(ctx context.Context, s *state) (err error) {
	if !s.active() {
		return nil
	}
	b := s.Backup
	if s.inputs, err = agentrun.ReadInputs(ctx, prober.Shared(r.Direct), r.Config, b.Namespace, b.Spec.Storage); err != nil {
		return err
	}
	_, invalid := parseSchedule("schedule", b.Spec.Schedule)
	s.SetupProblem = cmp.Or(invalid, s.SetupProblem, s.inputs.Problem)
	if s.SetupProblem.Reason != "" {
		return nil
	}
	var data agentrun.Files
	if s.target, err = etcdaccess.Resolve(ctx, r.Client, s.Cluster); err == nil {
		data, err = r.secretData(ctx, s)
	}
	if etcdaccess.IsUnresolved(err) {
		s.SetupProblem = agentpod.Problem{
			Reason: plan.ClusterUnavailableReason, Message: err.Error() + "; see the status of the EtcdCluster",
		}
		return nil
	}
	if err != nil {
		return err
	}
	pullSecrets, _ := s.inputs.PullSecrets(secretMeta(b), s.target.Tenant)
	for _, secret := range pullSecrets {
		s.desired = append(s.desired, secret)
	}
	agent := auxiliary.BackupAgent(b.Name)
	size, err := templatesize.Of(ctx, r.Client, s.target.Tenant, agent, agent.InitialSize(b.Spec.MemoryLimit))
	if err != nil {
		return err
	}
	d := deployment(s, r.Config, size, data)
	s.desired = append(s.desired, &corev1.Secret{ObjectMeta: secretMeta(b), Data: data}, d)
	s.template = d.Spec.Template.Annotations[templateAnnotation]
	return nil
}

func deployment(s *state, c Config, size corev1.ResourceRequirements, secret agentrun.Files) *appsv1.Deployment {
	b, spec := s.Backup, agentSpec(s, c, size)
	// The agent reloads its renewed certificate and the bundle. Any other change of a Secret restarts it.
	restartInputs := maps.Clone(secret)
	delete(restartInputs, v1alpha1.CredentialsBundleKey)
	if !s.target.Imported {
		restartInputs = restartInputs.WithoutCertificates("")
	}
	d := &appsv1.Deployment{
		ObjectMeta: agentrun.OwnedMeta(b, kind, agentName(b), labels(b, backupRole)),
		Spec: appsv1.DeploymentSpec{
			Replicas: new(int32(1)), RevisionHistoryLimit: new(int32(1)),
			Strategy: appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType},
			Selector: &metav1.LabelSelector{MatchLabels: labels(b, backupRole)},
			Template: corev1.PodTemplateSpec{Spec: spec, ObjectMeta: metav1.ObjectMeta{
				Labels:      labels(b, backupRole),
				Annotations: map[string]string{templateAnnotation: agentrun.Digest(spec, restartInputs, s.inputs.Secrets)},
			}},
		},
	}
	if t := s.target.Tenant; t != nil { // These make it a component of the tenant, with a WorkloadProfile.
		d.Labels[v1alpha1.TenantLabel], d.Labels[v1alpha1.FleetLabel] = t.Name, t.Namespace
	}
	d.Annotations = map[string]string{scratchAnnotation: strconv.FormatInt(s.scratchNeed(), 10)}
	return agentrun.WithRetry(d, s.deployment, s.Now)
}

// scratchNeed returns the agent's scratch size. It never falls, so a defragmentation or etcd outage causes no restart.
func (s *state) scratchNeed() int64 {
	if s.deployment == nil {
		return agentrun.ScratchNeed(s.Cluster, s.Backup)
	}
	previous, _ := strconv.ParseInt(s.deployment.Annotations[scratchAnnotation], 10, 64)
	return max(previous, agentrun.ScratchNeed(s.Cluster, nil))
}

func agentSpec(s *state, c Config, size corev1.ResourceRequirements) corev1.PodSpec {
	b, identity := s.Backup, s.Cluster.Status.Identity
	pod := agentrun.NewPod(c, nil)
	templatesize.Set(pod.Container(), size)
	pod.RestartPolicy = corev1.RestartPolicyAlways
	podspec.Place(s.target.Placement, &pod.PodSpec)
	_, pod.ImagePullSecrets = s.inputs.PullSecrets(secretMeta(b), s.target.Tenant)
	options := agentapi.BackupOptions{
		Server: pod.Serve(secretName(b), agentrun.BackupAPIPrefix), Storage: mountWithoutPrivateKey(pod, s, false), Moved: s.moved,
		EtcdCredentialsDir: pod.MountSecret("etcd", secretName(b)), ScratchDir: pod.RequestScratch(b.Spec.Scratch, s.scratchNeed()),
		Endpoints: s.target.StableEndpoints(), Owner: identity.ID, Cluster: clusterKey(b).String(), ClusterID: identity.ClusterID,
		Schedule: b.Spec.Schedule, DeltaInterval: plan.DeltaInterval(b),
		Daily: int(b.Spec.Retention.Daily), Weekly: int(b.Spec.Retention.Weekly),
		Chains: int(b.Spec.Retention.Chains), MaxAge: cmp.Or(b.Spec.Retention.MaxAge, &metav1.Duration{}).Duration,
	}
	if drill := b.Status.LastDrill; drill != nil && drill.Reason == agentapi.ReasonHashMismatch {
		options.Chains, options.MaxAge = 0, 0 // Suspend retention: the last good snapshot is an old one.
	}
	if s.hasBundle() {
		options.BundleFile = path.Join(options.EtcdCredentialsDir, v1alpha1.CredentialsBundleKey)
	}
	pod.SetArgs(options.Args())
	return pod.PodSpec
}

// mountWithoutPrivateKey mounts the storage, with only the public encryption key if the Secret has one.
func mountWithoutPrivateKey(pod *agentrun.Pod, s *state, readOnly bool) agentapi.Storage {
	storage, encryption := s.Backup.Spec.Storage, s.Backup.Spec.Storage.EncryptionSecretRef
	if !s.inputs.HasRecipient {
		return pod.MountStorage(storage, clusterKey(s.Backup), readOnly)
	}
	storage.EncryptionSecretRef = nil
	flags := pod.MountStorage(storage, clusterKey(s.Backup), readOnly)
	flags.KeyFile = pod.MountRecipient(encryption)
	return flags
}

func drillPod(s *state, c Config, node string) *corev1.Pod {
	b := s.Backup
	pod := agentrun.NewPod(c, b.Spec.MemoryLimit)
	pod.PinToNode(node)
	podspec.Place(s.target.Placement, &pod.PodSpec)
	_, pod.ImagePullSecrets = s.inputs.PullSecrets(secretMeta(b), s.target.Tenant)
	options := agentapi.PrepareOptions{
		Owner: s.Cluster.Status.Identity.ID, Drill: true, AllowMoved: true, CompareSince: comparedUntil(b),
	}
	if s.inputs.DecryptProblem.Reason != "" { // The drill then verifies checksums, and stores nothing.
		options.Storage, options.ScratchDir = mountWithoutPrivateKey(pod, s, true), pod.MountScratch()
	} else {
		options.Storage = pod.MountStorage(b.Spec.Storage, clusterKey(b), true)
		options.ScratchDir = pod.RequestScratch(b.Spec.Scratch, s.scratchNeed())
	}
	pod.SetArgs(options.Args())
	meta := agentrun.OwnedMeta(b, kind, drillName(b), labels(b, drillRole))
	meta.Annotations = map[string]string{startAnnotation: s.Now.UTC().Format(time.RFC3339)}
	return &corev1.Pod{ObjectMeta: meta, Spec: pod.PodSpec}
}
