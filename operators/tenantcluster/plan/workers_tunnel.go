package plan

import (
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// Names of the konnectivity tunnel.
const (
	// TunnelService is the Service to which agents connect, and the ConfigMap of the tunnel.
	TunnelService = "konnectivity"
	// TunnelServer is the sidecar, its image and the Secret with its certificate.
	TunnelServer = auxiliary.TunnelServer
	// TunnelAgent is the agents' image, and their Deployment and ServiceAccount in the tenant's kube-system.
	TunnelAgent = "konnectivity-agent"
	// TunnelUser is the sidecar's user in the tenant, and the audience of the agents' tokens.
	TunnelUser = "system:konnectivity-server"
)

const (
	tunnelPortName   = "konnectivity"
	tunnelPort       = 8132
	tunnelAdminPort  = 8133
	tunnelHealthPort = 8134

	tunnelConfigFolder = "/etc/metapilot/konnectivity"
	tunnelSocketFolder = "/run/konnectivity"
	tunnelSocket       = tunnelSocketFolder + "/server.socket"
	egressSelectorKey  = "egress-selector.yaml"
	// isolatedEgressKey is a file of its own, so that a switch between the two rolls the API servers.
	isolatedEgressKey = "egress-selector-isolated.yaml"

	// tunnelCertificateAnnotation restarts the sidecar when its certificate changes, since it does not reload it.
	tunnelCertificateAnnotation = "metapilot.io/konnectivity-certificate"
)

// HasTunnel reports whether the API servers reach the tenant's network through konnectivity.
func HasTunnel(t *v1alpha1.TenantCluster) bool {
	return t.Spec.Workers != nil && !t.Spec.Workers.Konnectivity.Disabled
}

// HasTunnelSidecar reports whether a pod runs the konnectivity server.
func HasTunnelSidecar(pod *corev1.PodSpec) bool {
	return slices.ContainsFunc(pod.InitContainers, func(c corev1.Container) bool { return c.Name == TunnelServer })
}

// TunnelEndpoint is where agents reach the konnectivity servers; nil until their Service has its address.
func TunnelEndpoint(t *v1alpha1.TenantCluster, service ServiceState) *v1alpha1.Endpoint {
	switch {
	case UsesRoute(t):
		return endpointAt(tunnelHostname(t), routePort(t))
	case t.Spec.Expose.Type == v1alpha1.ExposeNodePort:
		return endpointAt(t.Spec.Expose.Hostname, service.NodePort)
	case t.Spec.Expose.Type == v1alpha1.ExposeLoadBalancer:
		return endpointAt(service.firstAddress(), tunnelPort)
	}
	return endpointAt(serviceHost(t, TunnelService), tunnelPort)
}

// tunnelCertificate serves agents, and authenticates the sidecar to its API server.
func tunnelCertificate(o Observed) Request {
	t, service := o.Tenant, o.Workers.Tunnel
	service.NodePort = tunnelPort // The host does not depend on the port, so it need not wait for one.
	r := client(t, TunnelServer, CA, TunnelUser)
	r.Hosts = []string{serviceHost(t, TunnelService)}
	if e := TunnelEndpoint(t, service); e != nil {
		r.Hosts = slices.Compact(append(r.Hosts, e.Host))
	}
	return r
}

func tunnelFlags(o Observed, f flags) {
	if !HasTunnel(o.Tenant) {
		return
	}
	key := egressSelectorKey
	if tunnelsURLWebhooks(o.Tenant) {
		key = isolatedEgressKey
	}
	f["egress-selector-config-file"] = path.Join(tunnelConfigFolder, key)
}

// controlPlaneEgressFlags configure clients that share the egress type "controlplane" with webhooks that have a URL.
// Audit events and authorization must not pass through the tenant's nodes, or depend on them.
var controlPlaneEgressFlags = []string{
	"audit-webhook-config-file", "authentication-token-webhook-config-file", "authorization-webhook-config-file",
	"authorization-config", "tracing-config-file", "peer-ca-file",
}

// tunnelsURLWebhooks reports whether admission and conversion webhooks with a URL are dialed from the tenant's nodes.
// That is so for a tenant whose NetworkPolicy allows no direct connection: any other may rely on one.
func tunnelsURLWebhooks(t *v1alpha1.TenantCluster) bool {
	if policy := t.Spec.NetworkPolicy; policy == nil || len(policy.Egress) > 0 {
		return false
	}
	user := userFlags(t, APIServer)
	return !slices.ContainsFunc(controlPlaneEgressFlags, func(name string) bool { return user.last(name) != "" })
}

// tunnelObjects keeps the objects of a disabled tunnel until the last API server that uses it is gone.
func tunnelObjects(o Observed) (wanted, unwanted []metav1.Object) {
	t := o.Tenant
	switch {
	case HasTunnel(t):
		return []metav1.Object{tunnelService(t), tunnelConfig(t)}, nil
	case o.Workers.Tunnel.Exists && !o.Workers.TunnelInUse:
		secret := &corev1.Secret{TypeMeta: typeMeta("v1", "Secret"), ObjectMeta: meta(t, TunnelServer, "")}
		return nil, []metav1.Object{secret, tunnelConfig(t), tunnelService(t)}
	}
	return nil, nil
}

// tunnelService includes unready pods, so that agents connect to an API server before it gets clients.
func tunnelService(t *v1alpha1.TenantCluster) *corev1.Service {
	s := &corev1.Service{
		TypeMeta: typeMeta("v1", "Service"), ObjectMeta: meta(t, TunnelService, ""),
		Spec: corev1.ServiceSpec{
			Type: serviceType(t), Selector: selector(APIServer), PublishNotReadyAddresses: true,
			Ports: []corev1.ServicePort{{
				Name: tunnelPortName, Port: tunnelPort, TargetPort: intstr.FromInt32(tunnelPort), Protocol: corev1.ProtocolTCP,
			}},
		},
	}
	if lb := t.Spec.Expose.LoadBalancer; lb != nil {
		configureLoadBalancer(s, lb, tunnelAnnotations(lb))
	}
	return s
}

// egressSelector sends the given egress types through the tunnel.
func egressSelector(egressTypes ...string) string {
	text := "apiVersion: apiserver.k8s.io/v1beta1\nkind: EgressSelectorConfiguration\negressSelections:\n"
	for _, name := range egressTypes {
		text += fmt.Sprintf(`- name: %s
  connection:
    proxyProtocol: GRPC
    transport:
      uds: {udsName: %q}
`, name, tunnelSocket)
	}
	return text
}

func tunnelConfig(t *v1alpha1.TenantCluster) *corev1.ConfigMap {
	local := fmt.Sprintf(`apiVersion: v1
kind: Config
clusters:
- name: local
  cluster: {server: "https://127.0.0.1:%d", certificate-authority: %q}
users:
- name: self
  user: {client-certificate: %q, client-key: %q}
contexts:
- name: local
  context: {cluster: local, user: self}
current-context: local
`, apiPort, caFile(TunnelServer), certFile(TunnelServer), keyFile(TunnelServer))
	return &corev1.ConfigMap{
		TypeMeta: typeMeta("v1", "ConfigMap"), ObjectMeta: meta(t, TunnelService, ""),
		Data: map[string]string{
			egressSelectorKey: egressSelector("cluster"), isolatedEgressKey: egressSelector("cluster", "controlplane"),
			"kubeconfig": local,
		},
	}
}

// addTunnel adds the konnectivity server as a native sidecar, which the kubelet stops only after the API server.
func addTunnel(o Observed, c Config, t *corev1.PodTemplateSpec) error {
	image, err := AddonImage(o.Tenant, c.Images, TunnelServer, o.Tenant.Spec.Workers.Konnectivity.ServerImage)
	if err != nil {
		return err
	}
	const configVolume, socketVolume = "konnectivity-config", "konnectivity-socket"
	t.Spec.Volumes = append(t.Spec.Volumes, podspec.EmptyDir(socketVolume),
		corev1.Volume{Name: configVolume, VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
			LocalObjectReference: corev1.LocalObjectReference{Name: TunnelService}, DefaultMode: new(int32(0o440)),
		}}}, podspec.SecretVolume(TunnelServer, TunnelServer))
	shared := []corev1.VolumeMount{
		{Name: socketVolume, MountPath: tunnelSocketFolder},
		{Name: configVolume, MountPath: tunnelConfigFolder, ReadOnly: true},
	}
	api := &t.Spec.Containers[0]
	api.VolumeMounts = append(api.VolumeMounts, shared...)
	sidecar := tunnelSidecar(image, api.ReadinessProbe)
	sizeSidecar(o, c, &sidecar, nil)
	sidecar.VolumeMounts = append(sidecar.VolumeMounts, shared...)
	t.Spec.InitContainers = append(t.Spec.InitContainers, sidecar)
	t.Annotations[tunnelCertificateAnnotation] = o.Credentials[TunnelServer].Digest
	return nil
}

func tunnelSidecar(image string, apiReady *corev1.Probe) corev1.Container {
	always := corev1.ContainerRestartPolicyAlways
	health := probes{port: tunnelHealthPort, scheme: corev1.URISchemeHTTP}
	return corev1.Container{
		Name: TunnelServer, Image: image, ImagePullPolicy: corev1.PullIfNotPresent, RestartPolicy: &always,
		Args:            tunnelServerFlags().args(),
		Env:             podspec.PodNameEnv(),
		Ports:           []corev1.ContainerPort{{Name: tunnelPortName, ContainerPort: tunnelPort, Protocol: corev1.ProtocolTCP}},
		VolumeMounts:    []corev1.VolumeMount{{Name: TunnelServer, MountPath: path.Join(pkiFolder, TunnelServer), ReadOnly: true}},
		SecurityContext: podspec.ContainerSecurity(), TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		LivenessProbe: health.get("/healthz", 10, 60), ReadinessProbe: agentHeadStart(apiReady),
	}
}

// agentHeadStart keeps a new pod unready for about ten seconds after its API server is ready. The sidecar writes its
// Lease within seven, and agents connect at once. Waiting for an agent instead would keep a tenant without nodes down.
// The probe takes a day to fail, so it does not prolong a later outage.
func agentHeadStart(apiReady *corev1.Probe) *corev1.Probe {
	const period, day = 2, 24 * 60 * 60
	probe := apiReady.DeepCopy()
	probe.PeriodSeconds, probe.SuccessThreshold, probe.FailureThreshold = period, 6, day/period
	return probe
}

// tunnelServerFlags announce each server by a Lease, which agents count. A fixed --server-count would be wrong during a
// rollout, and would restart all API servers on every scale change.
func tunnelServerFlags() flags {
	return flags{
		"mode": "grpc", "uds-name": tunnelSocket, "server-port": "0", "server-id": podName,
		"agent-port": fmt.Sprint(tunnelPort), "admin-port": fmt.Sprint(tunnelAdminPort),
		"health-port":  fmt.Sprint(tunnelHealthPort),
		"cluster-cert": certFile(TunnelServer), "cluster-key": keyFile(TunnelServer),
		"kubeconfig": path.Join(tunnelConfigFolder, "kubeconfig"), "kubeconfig-qps": "50", "kubeconfig-burst": "100",
		"agent-namespace": metav1.NamespaceSystem, "agent-service-account": TunnelAgent, "authentication-audience": TunnelUser,
		"enable-lease-controller": "true", "lease-namespace": metav1.NamespaceSystem,
		"keepalive-time": "30s", // finds agents on failed nodes; the default is an hour
		"v":              "1",   // the default of 4 logs every connection
	}
}
