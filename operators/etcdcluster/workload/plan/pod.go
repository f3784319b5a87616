package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdpod"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	serverDir = "/etc/metapilot/pki/server"
	peerDir   = "/etc/metapilot/pki/peer"
	userID    = int64(65532)
)

// revision identifies how a release of Metapilot renders the pod template. Upgrading Metapilot must restart no member,
// so a change of the template needs a new revision, and older ones must render the same bytes for good.
type revision int

const (
	revisionInitial revision = iota
	// revisionIntegrity compacts the history, compares the members then, and is alive while it defragments.
	revisionIntegrity
)

// podTemplate returns the template that the spec asks for. An older revision is kept until the pods change anyway.
func podTemplate(o Observed, c Config) (corev1.PodTemplateSpec, problem) {
	t, invalid := templateAt(o, c, revisionInitial)
	hash, rejected := t.Annotations[etcdpod.HashAnnotation], templateHistory(o).Rejected
	if invalid != (problem{}) || hash == deployedHash(o) || rejected != nil && hash == rejected.Hash {
		return t, invalid
	}
	return templateAt(o, c, revisionIntegrity)
}

func templateAt(o Observed, c Config, r revision) (corev1.PodTemplateSpec, problem) {
	ec := o.Cluster
	flags, invalidArgs := args(ec, r)
	image, noImage := imageOf(ec.Spec.Managed, c)
	if invalid := cmp.Or(versionProblem(o), invalidArgs, noImage); invalid != (problem{}) {
		return corev1.PodTemplateSpec{}, invalid
	}
	t := corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{
			Labels: Labels(ec), Annotations: map[string]string{tenantplan.VersionAnnotation: ec.Spec.Managed.Version},
		},
		Spec: corev1.PodSpec{
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			SecurityContext: podSecurity(c), ImagePullSecrets: pullSecretRefs(ec, c),
			Affinity: spread(ec), Containers: []corev1.Container{container(ec, image, flags)},
			Volumes: []corev1.Volume{
				secretVolume("server", Names(ec).ServerSecret()), secretVolume("peer", Names(ec).PeerSecret()),
			},
		},
	}
	if r >= revisionIntegrity {
		t.Spec.Containers[0].LivenessProbe.HTTPGet.Path = etcdpod.LivenessPath
	}
	raw, _ := json.Marshal(t) // A pod template always encodes.
	t.Annotations[etcdpod.HashAnnotation] = digest(raw)
	return t, problem{}
}

func digest(raw []byte) string {
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8])
}

func imageOf(spec *v1alpha1.ManagedEtcd, c Config) (string, problem) {
	if spec.Image != "" {
		return spec.Image, problem{}
	}
	image, err := c.Images.Etcd(spec.Version)
	if err != nil {
		return "", problem{ImageUnknownReason, err.Error() + ", or set spec.managed.image"}
	}
	return image, problem{}
}

func podSecurity(c Config) *corev1.PodSecurityContext {
	s := &corev1.PodSecurityContext{
		RunAsNonRoot: new(true), SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
	if !c.OmitUserIDs {
		s.RunAsUser, s.RunAsGroup, s.FSGroup = new(userID), new(userID), new(userID)
	}
	return s
}

// spread prefers other nodes and zones. It is not a topology spread constraint: the scheduler ignores a node for all
// soft constraints if it lacks the label of one, so nodes without a zone would not be spread over either.
func spread(ec *v1alpha1.EtcdCluster) *corev1.Affinity {
	var terms []corev1.WeightedPodAffinityTerm
	for _, key := range []string{corev1.LabelHostname, corev1.LabelTopologyZone} {
		terms = append(terms, corev1.WeightedPodAffinityTerm{
			Weight: 100, PodAffinityTerm: corev1.PodAffinityTerm{TopologyKey: key, LabelSelector: selector(ec)},
		})
	}
	return &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: terms}}
}

func secretVolume(name, secret string) corev1.Volume {
	return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
		Secret: &corev1.SecretVolumeSource{SecretName: secret, DefaultMode: new(int32(0o440))},
	}}
}

func container(ec *v1alpha1.EtcdCluster, image string, flags []string) corev1.Container {
	return corev1.Container{
		Name: etcdnames.Container, Image: image, ImagePullPolicy: corev1.PullIfNotPresent,
		Command: []string{"etcd"}, Args: flags, Env: etcdpod.Env(), EnvFrom: etcdpod.Cluster(Names(ec)).EnvFrom(),
		Ports: []corev1.ContainerPort{
			{Name: "client", ContainerPort: etcdnames.ClientPort, Protocol: corev1.ProtocolTCP},
			{Name: "peer", ContainerPort: etcdnames.PeerPort, Protocol: corev1.ProtocolTCP},
			{Name: "metrics", ContainerPort: etcdnames.MetricsPort, Protocol: corev1.ProtocolTCP},
		},
		Resources: resources(ec.Spec.Managed.Resources),
		VolumeMounts: []corev1.VolumeMount{
			{Name: "server", MountPath: serverDir, ReadOnly: true},
			{Name: "peer", MountPath: peerDir, ReadOnly: true},
			{Name: etcdnames.DataVolume, MountPath: etcdnames.MountPath},
		},
		SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
			Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		StartupProbe:             probe("/livez", 1, 600),
		LivenessProbe:            probe("/livez", 10, 6),
		ReadinessProbe:           probe("/readyz", 1, 3),
	}
}

func probe(path string, periodSeconds, failures int32) *corev1.Probe {
	return &corev1.Probe{
		ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{
			Path: path, Port: intstr.FromInt32(etcdnames.MetricsPort), Scheme: corev1.URISchemeHTTP,
		}},
		PeriodSeconds: periodSeconds, TimeoutSeconds: 10, FailureThreshold: failures, SuccessThreshold: 1,
	}
}

func resources(r v1alpha1.Resources) corev1.ResourceRequirements {
	all := corev1.ResourceRequirements{Requests: corev1.ResourceList{}, Limits: corev1.ResourceList{}}
	set := func(name corev1.ResourceName, request, limit *resource.Quantity, fallback resource.Quantity) {
		if limit != nil {
			all.Limits[name] = *limit
			if limit.Cmp(fallback) < 0 {
				fallback = *limit
			}
		}
		all.Requests[name] = *cmp.Or(request, &fallback)
	}
	set(corev1.ResourceCPU, r.Requests.CPU, r.Limits.CPU, resource.MustParse("100m"))
	set(corev1.ResourceMemory, r.Requests.Memory, r.Limits.Memory, resource.MustParse("256Mi"))
	return all
}
