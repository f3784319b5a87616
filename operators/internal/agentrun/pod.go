// Package agentrun renders the pods of etcd-agent, provides the Secrets that they need, and connects to them.
package agentrun

import (
	"cmp"
	"path"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/cmdline"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// FieldManager is the name under which the backup and restore controllers write.
const FieldManager = "master-operator"

// Labels of agent pods, besides v1alpha1.EtcdClusterLabel.
const (
	NameLabel = "app.kubernetes.io/name"
	// RoleLabel is the job of the pod, such as backup, seed or migrate.
	RoleLabel = "app.kubernetes.io/component"
	// InstanceLabel is the name of the object that the pod works for, such as an EtcdBackup.
	InstanceLabel = "app.kubernetes.io/instance"
	// Name is the value of NameLabel.
	Name = "etcd-agent"
)

const (
	mountRoot     = "/etc/etcd-agent"
	scratchDir    = "/scratch"
	storageDir    = "/backups"
	storageVolume = "backups"
	encryptionKey = "key"
	// nodeLossSeconds replaces the default of five minutes for which a pod stays on a node that is down.
	nodeLossSeconds = 30
)

// Config holds the operator's settings for agent pods.
type Config struct {
	// Image is the image of etcd-agent.
	Image string
	// PullSecrets are copied to the namespace of each agent.
	PullSecrets []types.NamespacedName
	// OmitUserIDs leaves the user and group IDs to the platform, as OpenShift requires.
	OmitUserIDs bool
}

// Problem returns why no agent can run with these settings.
func (c Config) Problem() agentpod.Problem {
	if c.Image != "" {
		return agentpod.Problem{}
	}
	return agentpod.Problem{
		Reason:  v1alpha1.ImagePullFailedReason,
		Message: "the master-operator has no image for etcd-agent; set its flag --etcd-agent-image",
	}
}

// Labels returns the labels of an agent's objects.
func Labels(cluster, role, instance string) map[string]string {
	return map[string]string{v1alpha1.EtcdClusterLabel: cluster, NameLabel: Name, RoleLabel: role, InstanceLabel: instance}
}

// OwnedMeta returns the metadata of an object that is deleted with its owner, an EtcdBackup or EtcdRestore.
func OwnedMeta(owner metav1.Object, kind, name string, labels map[string]string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: owner.GetNamespace(), Name: name, Labels: labels,
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: kind, Name: owner.GetName(), UID: owner.GetUID(),
			Controller: new(true),
		}},
	}
}

// Pod builds the spec of an agent pod that passes the restricted Pod Security profile.
type Pod struct{ corev1.PodSpec }

// NewPod returns a pod that runs once. memoryLimit may be nil, and defaults to what a restore needs.
func NewPod(c Config, memoryLimit *resource.Quantity) *Pod {
	limit := *cmp.Or(memoryLimit, new(resource.MustParse("1Gi")))
	request := resource.MustParse("64Mi")
	if limit.Cmp(request) < 0 {
		request = limit
	}
	security := podspec.Security(c.OmitUserIDs)
	if !c.OmitUserIDs {
		security.FSGroupChangePolicy = new(corev1.FSGroupChangeOnRootMismatch)
	}
	pod := &Pod{corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
		SecurityContext: security,
		Containers: []corev1.Container{{
			Name: agentpod.Container, Image: c.Image, ImagePullPolicy: corev1.PullIfNotPresent,
			TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
			Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("20m"), corev1.ResourceMemory: request},
				Limits:   corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2"), corev1.ResourceMemory: limit},
			},
			SecurityContext: podspec.ContainerSecurity(),
		}},
	}}
	podspec.SetNodeLossTolerations(&pod.PodSpec, nodeLossSeconds)
	return pod
}

// Container returns the agent's container.
func (p *Pod) Container() *corev1.Container { return &p.Containers[0] }

// Mount adds a volume and returns the directory at which it is mounted.
func (p *Pod) Mount(name, dir string, readOnly bool, source corev1.VolumeSource) string {
	p.Volumes = append(p.Volumes, corev1.Volume{Name: name, VolumeSource: source})
	mount := corev1.VolumeMount{Name: name, MountPath: dir, ReadOnly: readOnly}
	p.Container().VolumeMounts = append(p.Container().VolumeMounts, mount)
	return dir
}

// MountSecret mounts the given keys of a Secret, or all of them, and returns the directory.
func (p *Pod) MountSecret(name, secret string, items ...corev1.KeyToPath) string {
	return p.Mount(name, path.Join(mountRoot, name), true, podspec.SecretVolume(name, secret, items...).VolumeSource)
}

// MountScratch mounts an emptyDir and returns its directory.
func (p *Pod) MountScratch() string {
	return p.Mount("scratch", scratchDir, false, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
}

// MountStorage mounts what the agent needs to reach the backups of a cluster, and returns the matching flags.
func (p *Pod) MountStorage(s v1alpha1.BackupStorage, cluster types.NamespacedName, readOnly bool) agentapi.Storage {
	flags := agentapi.Storage{Prefix: cmp.Or(s.Prefix, cluster.String())}
	if s.Volume != nil {
		claim := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: s.Volume.ClaimName}
		flags.Dir = p.Mount(storageVolume, storageDir, readOnly, corev1.VolumeSource{PersistentVolumeClaim: claim})
	}
	if s.S3 != nil {
		flags.Bucket, flags.Endpoint, flags.Region = s.S3.Bucket, s.S3.Endpoint, s.S3.Region
		flags.Addressing, flags.KMSKeyID, p.ServiceAccountName = s.S3.Addressing, s.S3.KMSKeyID, s.S3.ServiceAccountName
		if s.S3.SecretRef != nil {
			flags.CredentialsDir = p.MountSecret("s3", s.S3.SecretRef.Name)
		}
	}
	if s.EncryptionSecretRef != nil {
		flags.KeyFile = path.Join(p.MountSecret("encryption", s.EncryptionSecretRef.Name), encryptionKey)
	}
	return flags
}

// Serve exposes the agent's ports, and returns the matching flags. The Secret has the keys of NewTLS with a prefix.
func (p *Pod) Serve(secret, keyPrefix string) agentapi.Server {
	var items []corev1.KeyToPath
	for _, file := range TLSFiles {
		items = append(items, corev1.KeyToPath{Key: keyPrefix + file, Path: file})
	}
	c := p.Container()
	c.Ports = []corev1.ContainerPort{
		{Name: "api", ContainerPort: agentapi.Port, Protocol: corev1.ProtocolTCP},
		{Name: "metrics", ContainerPort: agentapi.MetricsPort, Protocol: corev1.ProtocolTCP},
	}
	health := &corev1.HTTPGetAction{Path: agentapi.HealthPath, Port: intstr.FromInt32(agentapi.MetricsPort)}
	c.LivenessProbe = &corev1.Probe{
		HTTPGet: health, PeriodSeconds: 20, TimeoutSeconds: 10, FailureThreshold: 6,
	}
	return agentapi.DefaultServer(p.MountSecret("tls", secret, items...))
}

// PinToNode lets the pod run only on a node. An empty name has no effect.
func (p *Pod) PinToNode(node string) {
	if node == "" {
		return
	}
	term := corev1.NodeSelectorTerm{MatchFields: []corev1.NodeSelectorRequirement{
		{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{node}},
	}}
	p.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}},
	}}
}

// SetArgs sets the agent's arguments. It escapes them, because the kubelet would expand $(NAME) and $$ in a prefix.
func (p *Pod) SetArgs(args []string) {
	p.Container().Args = cmdline.Literals(args)
}
