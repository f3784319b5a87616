package render

import (
	"cmp"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// VersionAnnotation on a pod template is the version of its component.
const VersionAnnotation = "metapilot.io/version"

const (
	// probeTimeout, in seconds, keeps a slow disk or a busy node from taking every pod out of its Service at once.
	probeTimeout = 10
	// probeKillGrace, in seconds, is for a container that failed a probe. It is hung and will not drain, and the kubelet
	// applies no resize while it waits.
	probeKillGrace = 5
	// nodeLossSeconds is how long a stateless pod stays on a lost node. Kubernetes needs up to 55 seconds to notice the
	// loss, and the replacement has to run within 90.
	nodeLossSeconds = 15
	// exitSeconds is the time that an API server gets to exit after its last request.
	exitSeconds = 15
	// evictableVolumesAnnotation lists the emptyDirs that do not keep cluster-autoscaler from evicting a pod.
	evictableVolumesAnnotation = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
)

// podSettings is what differs between the components' pods.
type podSettings struct {
	secrets      []string // mounted below tenant.PKIFolder
	ports        map[string]int32
	probe        probes
	graceSeconds int64
}

type probes struct {
	port        int32
	scheme      corev1.URIScheme
	live, ready string // paths
	startup     int32  // seconds until the startup probe fails
}

var podSettingsOf = map[string]podSettings{
	tenant.Etcd: {
		secrets: []string{credential.EtcdServer, credential.EtcdPeer}, ports: etcdset.Ports, graceSeconds: 30,
		probe: probes{tenant.MetricsPort, corev1.URISchemeHTTP, "/livez", "/readyz", 600},
	},
	tenant.APIServer: {
		secrets: []string{
			credential.APIServerServing, credential.APIServerKubelet, credential.APIServerEtcd, credential.FrontProxyClient,
			credential.ServiceAccount,
		},
		ports: map[string]int32{"api": tenant.APIPort}, graceSeconds: gracePeriod(nil),
		// The liveness probe excludes etcd, so that a brief etcd outage does not restart API servers.
		probe: probes{tenant.APIPort, corev1.URISchemeHTTPS, "/livez?exclude=etcd", "/readyz", 300},
	},
	tenant.ControllerManager: {
		secrets: []string{credential.ControllerIdentity, credential.CA, credential.ServiceAccount},
		ports:   map[string]int32{"metrics": tenant.ControllerPort}, graceSeconds: 30,
		probe: probes{tenant.ControllerPort, corev1.URISchemeHTTPS, "/healthz", "/healthz", 300},
	},
	tenant.Scheduler: {
		secrets: []string{credential.SchedulerIdentity}, ports: map[string]int32{"metrics": tenant.SchedulerPort}, graceSeconds: 30,
		probe: probes{tenant.SchedulerPort, corev1.URISchemeHTTPS, "/livez", "/readyz", 300},
	},
}

// emptyTemplate has what the pods of all components share.
func (in Input) emptyTemplate(name string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{
		Labels: tenant.ComponentLabels(in.Tenant, name), Annotations: map[string]string{},
		Spec: corev1.PodSpec{
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			SecurityContext: podspec.Security(in.Config.OmitUserIDs), ImagePullSecrets: in.pullSecretRefs(),
			TopologySpreadConstraints: []corev1.TopologySpreadConstraint{
				podspec.SpreadOver(corev1.LabelHostname, "", tenant.Selector(name), false),
			},
		},
	}
}

func (in Input) unhashedTemplate(name string, size sizing.Size, r Revision) (corev1.PodTemplateSpec, error) {
	component := tenant.KindOf(name) // differs from name only for a dedicated etcd
	image, err := in.Image(component)
	if err != nil {
		return corev1.PodTemplateSpec{}, err
	}
	t := in.emptyTemplate(name)
	t.Annotations[VersionAnnotation] = in.Version(component)
	if s := tenant.DecidedSizing(in.Tenant, component); s != nil && s.RestartedAt != nil {
		t.Annotations[v1alpha1.RestartedAnnotation] = s.RestartedAt.UTC().Format(time.RFC3339)
	}
	t.Spec.TerminationGracePeriodSeconds = new(podSettingsOf[component].graceSeconds)
	t.Spec.Containers = []corev1.Container{in.container(name, image, size, r, &t.Spec)}
	if r >= RevisionPlatforms {
		applyRevisionPlatforms(&t.Spec.Containers[0])
	}
	if component == tenant.Etcd && r >= RevisionEtcdFleet {
		zones := podspec.SpreadOver(corev1.LabelTopologyZone, "", tenant.Selector(name), false)
		t.Spec.TopologySpreadConstraints = append(t.Spec.TopologySpreadConstraints, zones)
		forbidEmptyStart(in.Tenant, name, &t)
		if r >= RevisionWorkers {
			podspec.Avoid(&t.Spec, tenant.Selector(name), corev1.LabelHostname)
		}
		if r >= RevisionIntegrity {
			t.Spec.Containers[0].LivenessProbe.HTTPGet.Path = etcdset.LivenessPath
		}
	}
	podspec.Place(in.Tenant.Spec.Placement, &t.Spec)
	podspec.Spread(in.Tenant.Spec.Placement, &t.Spec, tenant.Selector(name), component == tenant.Etcd)
	err = in.completePod(component, r, &t)
	if r >= RevisionIdle {
		tuneForIdle(in.Tenant, name, &t.Spec)
	}
	user := tenant.ComponentSpec(in.Tenant, component)
	podspec.OverrideProbes(&t.Spec.Containers[0], user.Probes)
	setUserEnv(&t.Spec.Containers[0], user.Env)
	return t, err
}

func forbidEmptyStart(t *v1alpha1.TenantCluster, name string, pods *corev1.PodTemplateSpec) {
	etcdset.Cluster(etcdnames.ForTenantComponent(tenant.Namespace(t), name)).ForbidEmptyStart(&pods.Spec)
}

// container returns a component's own container, and adds its volumes to the pod.
func (in Input) container(name, image string, size sizing.Size, r Revision, pod *corev1.PodSpec) corev1.Container {
	component := tenant.KindOf(name)
	p := podSettingsOf[component]
	c := corev1.Container{
		Name: name, Image: image, ImagePullPolicy: corev1.PullIfNotPresent,
		Command: []string{component}, Args: in.argsAt(name, r),
		Resources: size.Requirements(), ResizePolicy: inPlace, SecurityContext: podspec.ContainerSecurity(),
		StartupProbe:   p.probe.httpGet(p.probe.live, 1, p.probe.startup),
		LivenessProbe:  p.probe.httpGet(p.probe.live, 10, 60),
		ReadinessProbe: p.probe.httpGet(p.probe.ready, 1, 3),
	}
	for _, port := range tenant.SortedKeys(p.ports) {
		c.Ports = append(c.Ports, corev1.ContainerPort{Name: port, ContainerPort: p.ports[port], Protocol: corev1.ProtocolTCP})
	}
	podspec.Mount(pod, &c, podspec.EmptyDir("tmp"), tenant.TmpFolder)
	for _, s := range p.secrets {
		podspec.Mount(pod, &c, podspec.SecretVolume(s, s), path.Join(tenant.PKIFolder, s))
	}
	switch component {
	case tenant.Etcd:
		c.Env = podspec.PodNameEnv()
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: etcdnames.DataVolume, MountPath: etcdnames.MountPath})
	case tenant.APIServer: // GOMEMLIMIT is derived from the size, which the admission policy sets on new pods.
		c.Env = []corev1.EnvVar{{Name: sizing.GoMemLimit, Value: sizing.SoftLimit(size)}}
	default:
		podspec.Mount(pod, &c, podspec.ConfigMapVolume("conf", kubeconfigMap(component)), tenant.ConfFolder)
	}
	return c
}

// applyRevisionPlatforms adds what RevisionPlatforms changes in a container: a capability, error logs and probe timeouts.
func applyRevisionPlatforms(c *corev1.Container) {
	if c.Name == tenant.APIServer {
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

// httpGet returns an HTTP probe that runs every period seconds, and fails after failAfter seconds of errors.
func (p probes) httpGet(path string, period, failAfter int32) *corev1.Probe {
	return &corev1.Probe{
		HTTPGet: &corev1.HTTPGetAction{
			Path: path, Port: intstr.FromInt32(p.port), Scheme: p.scheme,
		},
		PeriodSeconds: period, TimeoutSeconds: min(5, max(1, failAfter/2)),
		FailureThreshold: max(failAfter/period, 1), SuccessThreshold: 1,
	}
}

// completePod adds the optional features before a template is hashed. A feature must not change the template of a
// tenant that does not use it, or upgrading Metapilot would restart that tenant. The component's own container stays
// first. The order of the volumes and containers is part of the hash.
func (in Input) completePod(component string, r Revision, t *corev1.PodTemplateSpec) error {
	config.MountFiles(in.Configuration(component), config.FilesVolume, &t.Spec, &t.Spec.Containers[0])
	rotation.AddToPod(in.Keys, component, r >= RevisionIntegrity, t)
	if component == tenant.APIServer {
		if err := in.completeAPIServer(r, t); err != nil {
			return err
		}
	}
	metadata.AddToPod(in.Tenant, component, &t.ObjectMeta)
	if component != tenant.Etcd && r >= RevisionEviction {
		allowEviction(t)
	}
	return nil
}

func (in Input) completeAPIServer(r Revision, t *corev1.PodTemplateSpec) error {
	if r >= RevisionEviction {
		t.Spec.TerminationGracePeriodSeconds = new(gracePeriod(t.Spec.Containers[0].Args))
	}
	for _, gate := range cmp.Or(in.Tenant.Spec.Expose.Rollout, &v1alpha1.ExposeRollout{}).ReadinessGates {
		t.Spec.ReadinessGates = append(t.Spec.ReadinessGates, corev1.PodReadinessGate{ConditionType: corev1.PodConditionType(gate)})
	}
	if err := in.addWorkerSupport(r, t); err != nil {
		return err
	}
	in.addExtraSidecars(&t.Spec)
	return in.addAPIGateway(r, t)
}

// shutdownSteps are the flags for which a stopping API server waits, one after the other, with their defaults in seconds.
var shutdownSteps = map[string]float64{
	"shutdown-delay-duration": config.ShutdownDelay, "shutdown-watch-termination-grace-period": config.WatchDrain, "request-timeout": 60,
}

// gracePeriod returns how many seconds an API server with these arguments can take to stop.
func gracePeriod(args []string) int64 {
	flags, total := config.ParseArgs(args), float64(exitSeconds)
	for name, seconds := range shutdownSteps {
		if d, err := time.ParseDuration(flags.Last(name)); err == nil {
			seconds = max(0, math.Ceil(d.Seconds()))
		}
		total += seconds
	}
	return int64(total)
}

// allowEviction lets cluster-autoscaler evict a stateless pod despite its emptyDirs, unless the user has annotated it.
func allowEviction(t *corev1.PodTemplateSpec) {
	var names []string
	for _, volume := range t.Spec.Volumes {
		if volume.EmptyDir != nil {
			names = append(names, volume.Name)
		}
	}
	if _, set := t.Annotations[evictableVolumesAnnotation]; !set {
		t.Annotations[evictableVolumesAnnotation] = strings.Join(slices.Sorted(slices.Values(names)), ",")
	}
}

// connectionHealthCheck replaces client-go's defaults of 30 and 15 seconds. See leaseTiming.
var connectionHealthCheck = []corev1.EnvVar{
	{Name: "HTTP2_READ_IDLE_TIMEOUT_SECONDS", Value: "10"}, {Name: "HTTP2_PING_TIMEOUT_SECONDS", Value: "5"},
}

// tuneForIdle applies RevisionIdle, except for its flags: a lower idle cost and a faster failover.
func tuneForIdle(t *v1alpha1.TenantCluster, name string, pod *corev1.PodSpec) {
	component, own := tenant.KindOf(name), &pod.Containers[0]
	own.Env = append(own.Env, sizing.RuntimeEnv(t.Spec.Preset, name)...)
	podspec.MountSizingConfigMap(pod)
	if component == tenant.Etcd || component == tenant.APIServer {
		podspec.RelaxProbes(own, podspec.ServerReadiness)
	} else {
		podspec.RelaxProbes(own, podspec.ControllerReadiness)
		own.StartupProbe.HTTPGet.Path = podSettingsOf[component].probe.ready // The first readiness probe then passes.
		own.Env = append(own.Env, connectionHealthCheck...)
	}
	if component == tenant.Etcd {
		etcdset.MountEnvFromConfigMaps(pod)
	} else {
		podspec.SetNodeLossTolerations(pod, nodeLossSeconds)
	}
	if gateway := podspec.FindContainer(pod.Containers, v1alpha1.APIGatewayComponent); gateway != nil {
		podspec.RelaxProbes(gateway, podspec.GatewayReadiness)
		gateway.Env = append(gateway.Env, podspec.MaxProcsEnv(tenant.APIServer))
	}
	if tunnel := podspec.FindContainer(pod.InitContainers, expose.TunnelServer); tunnel != nil {
		relaxTunnelProbes(tunnel)
		tunnel.Env = append(tunnel.Env, podspec.MaxProcsEnv(tenant.APIServer))
	}
}

func setUserEnv(c *corev1.Container, env []v1alpha1.EnvVar) {
	for _, variable := range env {
		c.Env = slices.DeleteFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == variable.Name })
		c.Env = append(c.Env, corev1.EnvVar{Name: variable.Name, Value: strings.ReplaceAll(variable.Value, "$", "$$")})
	}
}
