package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// HashAnnotation holds the digest of a pod template. Each component has its own, so that only a change of that component
// replaces its pods.
const HashAnnotation = etcdset.HashAnnotation

// program is what differs between the components' pods.
type program struct {
	component string
	name      string // of its workload and container; the component, except for a dedicated etcd
	sizedAs   string // the name, also where a dedicated etcd is rendered under that of the main one
	version   string
	secrets   []string // mounted below pkiFolder
	config    string   // ConfigMap mounted at confFolder
	ports     map[string]int32
	probe     probes
	grace     int64 // seconds
	data      bool  // the volume claim is mounted at etcdnames.MountPath
}

type probes struct {
	port             int32
	scheme           corev1.URIScheme
	live, ready      string // paths
	startup, failing int32  // seconds until the startup probe and the liveness probe fail
}

func programOf(o Observed, component string) program {
	p := map[string]func(Observed) program{
		Etcd: etcdProgram, APIServer: apiServerProgram, ControllerManager: controllerProgram, Scheduler: schedulerProgram,
	}[kindOf(component)](o)
	p.name, p.sizedAs = component, component
	return p
}

func etcdProgram(o Observed) program {
	return program{
		component: Etcd, version: o.Tenant.Spec.Etcd.Version, secrets: []string{credential.EtcdServer, credential.EtcdPeer}, data: true, grace: 30,
		ports: etcdset.Ports,
		probe: probes{tenant.MetricsPort, corev1.URISchemeHTTP, "/livez", "/readyz", 600, 60},
	}
}

// apiServerProgram excludes etcd from the liveness probe, so that a brief etcd outage does not restart API servers.
func apiServerProgram(o Observed) program {
	return program{
		component: APIServer, version: o.Tenant.Spec.Version, grace: gracePeriod(nil),
		secrets: []string{credential.APIServerServing, credential.APIServerKubelet, credential.APIServerEtcd, credential.FrontProxyClient, ServiceAccount},
		ports:   map[string]int32{"api": tenant.APIPort},
		probe:   probes{tenant.APIPort, corev1.URISchemeHTTPS, "/livez?exclude=etcd", "/readyz", 300, 60},
	}
}

func controllerProgram(o Observed) program {
	return program{
		component: ControllerManager, version: followers(o), grace: 30, config: "kubeconfig",
		secrets: []string{credential.ControllerIdentity, CA, ServiceAccount}, ports: map[string]int32{"metrics": tenant.ControllerPort},
		probe: probes{tenant.ControllerPort, corev1.URISchemeHTTPS, "/healthz", "/healthz", 300, 60},
	}
}

func schedulerProgram(o Observed) program {
	return program{
		component: Scheduler, version: followers(o), grace: 30, config: "kubeconfig",
		secrets: []string{credential.SchedulerIdentity}, ports: map[string]int32{"metrics": tenant.SchedulerPort},
		probe: probes{tenant.SchedulerPort, corev1.URISchemeHTTPS, "/livez", "/readyz", 300, 60},
	}
}

// followers returns the version of the controller manager and the scheduler. They must not be newer than any API server,
// so they are upgraded last.
func followers(o Observed) string {
	api, follower := o.Deployments[APIServer], o.Deployments[ControllerManager]
	switch {
	case o.Upgrade.controllersVersion != "":
		return o.Upgrade.controllersVersion
	case api.rolled():
		return api.Version
	case follower.Version != "":
		return follower.Version
	}
	return o.Tenant.Spec.Version
}

// templateAt is the pod template of a component in a revision, with its hash. A dedicated etcd has the hash that it
// would have under the main one's name.
func templateAt(o Observed, c Config, component string, r revision) (corev1.PodTemplateSpec, error) {
	p := programOf(o, component)
	t, err := unhashedTemplate(o, c, p, r)
	hashed := t
	if err == nil && p.name != p.component {
		p.name = p.component
		hashed, err = unhashedTemplate(o, c, p, r)
	}
	if err != nil {
		return t, err
	}
	t.Annotations[HashAnnotation] = hashTemplate(o, hashed, p.secrets)
	return t, nil
}

// hashTemplate also covers the CAs and keys behind the given Secrets.
func hashTemplate(o Observed, t corev1.PodTemplateSpec, secrets []string) string {
	raw, _ := json.Marshal(t) // A pod template always encodes.
	sum := sha256.Sum256(append(raw, credential.StartupDigests(credentialsOf(o), secrets)...))
	return hex.EncodeToString(sum[:8])
}

func unhashedTemplate(o Observed, c Config, p program, r revision) (corev1.PodTemplateSpec, error) {
	component, placement := p.component, o.Tenant.Spec.Placement
	image, err := imageOf(o.Tenant, c.Images, p)
	if err != nil {
		return corev1.PodTemplateSpec{}, err
	}
	spread := func(key string) corev1.TopologySpreadConstraint {
		return podspec.SpreadOver(key, "", tenant.Selector(p.name), false)
	}
	t := corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{Labels: tenant.ComponentLabels(o.Tenant, p.name), Annotations: templateMarks(o.Tenant, p)},
		Spec: corev1.PodSpec{
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false), TerminationGracePeriodSeconds: &p.grace,
			SecurityContext: podspec.Security(c.OmitUserIDs), Volumes: volumes(p), ImagePullSecrets: pullSecretRefs(o.Tenant, c),
			Containers:                []corev1.Container{container(o, c, p, r, image)},
			TopologySpreadConstraints: []corev1.TopologySpreadConstraint{spread(corev1.LabelHostname)},
		},
	}
	if r >= revisionPlatforms {
		adaptToPlatforms(&t.Spec.Containers[0])
	}
	if component == Etcd && r >= revisionEtcdFleet {
		t.Spec.TopologySpreadConstraints = append(t.Spec.TopologySpreadConstraints, spread(corev1.LabelTopologyZone))
		forbidEmptyStart(o.Tenant, p.name, &t)
	}
	if component == Etcd && r >= revisionWorkers {
		podspec.Avoid(&t.Spec, tenant.Selector(p.name), corev1.LabelHostname)
	}
	if component == Etcd && r >= revisionIntegrity {
		t.Spec.Containers[0].LivenessProbe.HTTPGet.Path = etcdset.LivenessPath
	}
	podspec.Place(placement, &t.Spec)
	podspec.Spread(placement, &t.Spec, tenant.Selector(p.name), component == Etcd)
	err = completePod(o, c, component, r, &t)
	if r >= revisionIdle {
		tuneForIdle(o.Tenant, p, &t.Spec)
	}
	applyUserTuning(o.Tenant, component, &t.Spec.Containers[0])
	return t, err
}

func forbidEmptyStart(t *v1alpha1.TenantCluster, name string, pods *corev1.PodTemplateSpec) {
	etcdset.Cluster(etcdnames.ForTenantComponent(Namespace(t), name)).ForbidEmptyStart(&pods.Spec)
}

// VersionAnnotation on a pod template is the version of its program.
const VersionAnnotation = "metapilot.io/version"

func templateMarks(t *v1alpha1.TenantCluster, p program) map[string]string {
	marks := map[string]string{VersionAnnotation: p.version}
	if s := tenant.DecidedSizing(t, p.component); s != nil && s.RestartedAt != nil {
		marks[v1alpha1.RestartedAnnotation] = s.RestartedAt.UTC().Format(time.RFC3339)
	}
	return marks
}

func volumes(p program) []corev1.Volume {
	all := []corev1.Volume{podspec.EmptyDir("tmp")}
	for _, s := range p.secrets {
		all = append(all, podspec.SecretVolume(s, s))
	}
	if p.config != "" {
		all = append(all, kubeconfigVolume("conf", p.component))
	}
	return all
}

func container(o Observed, c Config, p program, r revision, image string) corev1.Container {
	size := InitialSize(o.Tenant, p.component)
	if c.SizeInTemplate {
		size = sizing.TemplateSize(o.Sizing, o.Tenant, p.sizedAs)
	}
	return corev1.Container{
		Name: p.name, Image: image, ImagePullPolicy: corev1.PullIfNotPresent,
		Command: []string{p.component}, Args: argsAt(o, p.name, r), Env: environment(p, size), Ports: ports(p),
		Resources: size.Requirements(), ResizePolicy: inPlace, VolumeMounts: mounts(p), SecurityContext: podspec.ContainerSecurity(),
		StartupProbe:   p.probe.get(p.probe.live, 1, p.probe.startup),
		LivenessProbe:  p.probe.get(p.probe.live, 10, p.probe.failing),
		ReadinessProbe: p.probe.get(p.probe.ready, 1, 3),
	}
}

const (
	// probeTimeout, in seconds, keeps a slow disk or a busy node from taking every pod out of its Service at once.
	probeTimeout = 10
	// probeKillGrace, in seconds, is for a container that failed a probe. It is hung and will not drain, and the kubelet
	// applies no resize while it waits.
	probeKillGrace = 5
)

// adaptToPlatforms makes the container's changes of revisionPlatforms.
func adaptToPlatforms(c *corev1.Container) {
	if c.Name == APIServer {
		// The official binary has this file capability, and Linux refuses to execute it outside the bounding set.
		c.SecurityContext.Capabilities.Add = []corev1.Capability{"NET_BIND_SERVICE"}
	}
	c.TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError
	for _, probe := range []*corev1.Probe{c.StartupProbe, c.LivenessProbe, c.ReadinessProbe} {
		probe.TimeoutSeconds = probeTimeout
	}
	grace := int64(probeKillGrace)
	c.StartupProbe.TerminationGracePeriodSeconds, c.LivenessProbe.TerminationGracePeriodSeconds = &grace, &grace
}

// inPlace is the resize policy that never restarts the container.
var inPlace = []corev1.ContainerResizePolicy{
	{ResourceName: corev1.ResourceCPU, RestartPolicy: corev1.NotRequired},
	{ResourceName: corev1.ResourceMemory, RestartPolicy: corev1.NotRequired},
}

// environment: an API server's soft limit follows its size, which the admission policy gives to pods that are made.
func environment(p program, size Size) []corev1.EnvVar {
	switch p.component {
	case APIServer:
		return []corev1.EnvVar{{Name: sizing.GoMemLimit, Value: sizing.SoftLimit(size)}}
	case Etcd:
		return podspec.PodNameEnv()
	}
	return nil
}

func ports(p program) []corev1.ContainerPort {
	var all []corev1.ContainerPort
	for _, name := range tenant.SortedKeys(p.ports) {
		all = append(all, corev1.ContainerPort{Name: name, ContainerPort: p.ports[name], Protocol: corev1.ProtocolTCP})
	}
	return all
}

func mounts(p program) []corev1.VolumeMount {
	all := []corev1.VolumeMount{{Name: "tmp", MountPath: tenant.TmpFolder}}
	for _, s := range p.secrets {
		all = append(all, corev1.VolumeMount{Name: s, MountPath: path.Join(tenant.PKIFolder, s), ReadOnly: true})
	}
	if p.config != "" {
		all = append(all, corev1.VolumeMount{Name: "conf", MountPath: tenant.ConfFolder, ReadOnly: true})
	}
	if p.data {
		all = append(all, corev1.VolumeMount{Name: etcdnames.DataVolume, MountPath: etcdnames.MountPath})
	}
	return all
}

// get returns an HTTP probe that fails after the given seconds.
func (p probes) get(path string, period, giveUp int32) *corev1.Probe {
	return &corev1.Probe{
		ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{
			Path: path, Port: intstr.FromInt32(p.port), Scheme: p.scheme,
		}},
		PeriodSeconds: period, TimeoutSeconds: min(5, max(1, giveUp/2)), FailureThreshold: max(giveUp/period, 1), SuccessThreshold: 1,
	}
}

func kubeconfigMap(component string) string { return component + "-kubeconfig" }

func kubeconfigVolume(name, component string) corev1.Volume {
	return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
		LocalObjectReference: corev1.LocalObjectReference{Name: kubeconfigMap(component)}, DefaultMode: new(int32(0o440)),
	}}}
}
