package plan

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	serverDir = "/etc/metapilot/pki/server"
	peerDir   = "/etc/metapilot/pki/peer"
)

// revision identifies how a release of Metapilot renders the pod template. Upgrading Metapilot must restart no member,
// so a change of the template needs a new revision, and older ones must render the same bytes for good.
type revision int

const (
	revisionInitial revision = iota
	// revisionIntegrity adds auto-compaction, hash checks, and a liveness probe that passes during a defragmentation.
	revisionIntegrity
	// revisionIdle makes probes and watch progress notifications less frequent, mounts the optional ConfigMaps, and takes
	// the cluster token from them.
	revisionIdle

	latestRevision = revisionIdle
)

// podTemplate returns the template that the spec asks for. An older revision is kept until the pods change anyway.
func podTemplate(o Observed, c Config) (corev1.PodTemplateSpec, problem) {
	deployed := etcdset.ReadDeployed(o.StatefulSet)
	for r := range latestRevision {
		t, invalid := templateAt(o, c, r)
		if invalid != (problem{}) || t.Annotations[etcdset.HashAnnotation] == deployed.Hash || deployed.History.Rejects(t) {
			return t, invalid
		}
	}
	return templateAt(o, c, latestRevision)
}

// DesiredPod returns a member of a standalone cluster that has not run yet, or why the cluster cannot run its spec.
func DesiredPod(ec *v1alpha1.EtcdCluster, c Config) (member corev1.PodSpec, invalid string) {
	t, found := podTemplate(Observed{Cluster: ec}, c)
	return t.Spec, found.Message
}

func templateAt(o Observed, c Config, r revision) (corev1.PodTemplateSpec, problem) {
	ec := o.Cluster
	flags, invalidArgs := args(ec, r)
	image, noImage := imageOf(ec.Spec.Managed, c)
	if invalid := cmp.Or(versionProblem(o), invalidArgs, noImage); invalid != (problem{}) {
		return corev1.PodTemplateSpec{}, invalid
	}
	if err := podspec.CheckPlacement(ec.Spec.Managed.Placement); err != nil {
		return corev1.PodTemplateSpec{}, problem{Reason: v1alpha1.InvalidPlacementReason, Message: "spec.managed.placement." + err.Error()}
	}
	if why := etcdset.CheckQuotaChange(etcdset.ReadDeployed(o.StatefulSet), ec.Status.Members, etcdflags.Quota(flags)); why != "" {
		return corev1.PodTemplateSpec{}, problem{
			Reason: v1alpha1.QuotaDoesNotFitReason,
			Message: why + "; set a higher quota-backend-bytes in spec.managed.extraArgs, or first delete data, compact the history " +
				"and defragment the members",
		}
	}
	t := corev1.PodTemplateSpec{
		Labels: Labels(ec), Annotations: map[string]string{tenantplan.VersionAnnotation: ec.Spec.Managed.Version},
		Spec: corev1.PodSpec{
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			SecurityContext: podspec.Security(c.OmitUserIDs), ImagePullSecrets: pullSecretRefs(ec, c),
			Containers: []corev1.Container{container(ec, image, flags)},
			Volumes: []corev1.Volume{
				podspec.SecretVolume("server", Names(ec).ServerSecret()), podspec.SecretVolume("peer", Names(ec).PeerSecret()),
			},
		},
	}
	if r >= revisionIntegrity {
		t.Spec.Containers[0].LivenessProbe.HTTPGet.Path = etcdset.LivenessPath
	}
	if r >= revisionIdle {
		podspec.RelaxProbes(&t.Spec.Containers[0], podspec.ServerReadiness)
		etcdset.MountEnvFromConfigMaps(&t.Spec)
	}
	podspec.Place(ec.Spec.Managed.Placement, &t.Spec)
	podspec.Spread(ec.Spec.Managed.Placement, &t.Spec, selector(ec), true)
	podspec.Avoid(&t.Spec, selector(ec), corev1.LabelHostname, corev1.LabelTopologyZone)
	t.Annotations[etcdset.HashAnnotation] = etcdset.Digest(t)
	return t, problem{}
}

func imageOf(spec *v1alpha1.ManagedEtcd, c Config) (string, problem) {
	if spec.Image != "" {
		return spec.Image, problem{}
	}
	image, err := c.Images.Etcd(spec.Version)
	if err != nil {
		return "", problem{Reason: ImageUnknownReason, Message: err.Error() + ", or set spec.managed.image"}
	}
	return image, problem{}
}

func container(ec *v1alpha1.EtcdCluster, image string, flags []string) corev1.Container {
	c := etcdset.Container(image, flags, ec.Spec.Managed.Resources, "client", "peer", "metrics")
	c.Env, c.EnvFrom = podspec.PodNameEnv(), etcdset.Cluster(Names(ec)).EnvFrom()
	c.VolumeMounts = append([]corev1.VolumeMount{
		{Name: "server", MountPath: serverDir, ReadOnly: true}, {Name: "peer", MountPath: peerDir, ReadOnly: true},
	}, c.VolumeMounts...)
	c.StartupProbe, c.LivenessProbe, c.ReadinessProbe = probe("/livez", 1, 600), probe("/livez", 10, 6), probe("/readyz", 1, 3)
	return c
}

func probe(path string, periodSeconds, failures int32) *corev1.Probe {
	return &corev1.Probe{
		HTTPGet: &corev1.HTTPGetAction{
			Path: path, Port: intstr.FromInt32(etcdnames.MetricsPort), Scheme: corev1.URISchemeHTTP,
		},
		PeriodSeconds: periodSeconds, TimeoutSeconds: 10, FailureThreshold: failures, SuccessThreshold: 1,
	}
}
