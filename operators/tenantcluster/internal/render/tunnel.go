package render

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// TunnelCertificate requests the konnectivity server's certificate, for serving agents and calling its API server.
func TunnelCertificate(in expose.Input) credential.Request {
	t, service := in.Tenant, in.Workers.Tunnel
	service.NodePort = expose.TunnelPort // The host does not depend on the port, so it need not wait for one.
	r := credential.Client(t, expose.TunnelServer, credential.CA, expose.TunnelUser)
	r.Hosts = []string{tenant.ServiceHost(t, expose.TunnelService)}
	if e := expose.TunnelEndpoint(t, service); e != nil {
		r.Hosts = slices.Compact(append(r.Hosts, e.Host))
	}
	return r
}

// controlPlaneEgressFlags configure clients that share the egress type "controlplane" with webhooks that have a URL.
// Audit events and authorization must not pass through the tenant's nodes, or depend on them.
var controlPlaneEgressFlags = []string{
	"audit-webhook-config-file", "authentication-token-webhook-config-file", "authorization-webhook-config-file",
	"authorization-config", "tracing-config-file", "peer-ca-file",
}

// egressSelectorKey selects the egress configuration. Webhooks with a URL are dialed through the tunnel only if the
// tenant's NetworkPolicy allows the API servers no direct egress. Any other tenant may rely on direct connections.
func egressSelectorKey(t *v1alpha1.TenantCluster) string {
	policy, user := t.Spec.NetworkPolicy, config.UserFlags(t, tenant.APIServer)
	forAPIServers := func(rule v1alpha1.NetworkEgress) bool { return rule.Component == "" }
	if policy == nil || slices.ContainsFunc(policy.Egress, forAPIServers) ||
		slices.ContainsFunc(controlPlaneEgressFlags, func(name string) bool { return user.Last(name) != "" }) {
		return expose.EgressSelectorKey
	}
	return expose.IsolatedEgressKey
}

// TunnelObjects returns the tunnel's objects. Those of a disabled tunnel are deleted once no API server uses it.
func (in Input) TunnelObjects() (wanted, unwanted []metav1.Object) {
	t := in.Tenant
	switch {
	case expose.HasTunnel(t):
		return []metav1.Object{expose.TunnelServiceObject(t), tunnelConfig(t)}, nil
	case in.Exposure.Workers.Tunnel.Exists && !in.Exposure.Workers.TunnelInUse:
		secret := &corev1.Secret{TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(t, expose.TunnelServer, "")}
		return nil, []metav1.Object{secret, tunnelConfig(t), expose.TunnelServiceObject(t)}
	}
	return nil, nil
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
`, name, expose.TunnelSocket)
	}
	return text
}

func tunnelConfig(t *v1alpha1.TenantCluster) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		TypeMeta: tenant.TypeMeta("v1", "ConfigMap"), ObjectMeta: tenant.Meta(t, expose.TunnelService, ""),
		Data: map[string]string{
			expose.EgressSelectorKey: egressSelector("cluster"), expose.IsolatedEgressKey: egressSelector("cluster", "controlplane"),
			"kubeconfig": kubeconfigText("local", expose.TunnelServer, LocalServer),
		},
	}
}

func (in Input) tunnelImage() (string, error) {
	override := cmp.Or(in.Tenant.Spec.Workers.Konnectivity.ServerImage, v1alpha1.ImageReference(in.Config.tunnelImage))
	return AddonImage(in.Tenant, in.Config.Images, expose.TunnelServer, override)
}

// addTunnel adds the konnectivity server as a native sidecar, which the kubelet stops only after the API server.
func (in Input) addTunnel(t *corev1.PodTemplateSpec) error {
	image, err := in.tunnelImage()
	if err != nil {
		return err
	}
	const configVolume, socketVolume = "konnectivity-config", "konnectivity-socket"
	t.Spec.Volumes = append(t.Spec.Volumes, podspec.EmptyDir(socketVolume),
		podspec.ConfigMapVolume(configVolume, expose.TunnelService), podspec.SecretVolume(expose.TunnelServer, expose.TunnelServer))
	shared := []corev1.VolumeMount{
		{Name: socketVolume, MountPath: expose.TunnelSocketFolder},
		{Name: configVolume, MountPath: expose.TunnelConfigFolder, ReadOnly: true},
	}
	api := &t.Spec.Containers[0]
	api.VolumeMounts = append(api.VolumeMounts, shared...)
	sidecar := tunnelSidecar(image, api.ReadinessProbe)
	in.sizeSidecar(&sidecar, nil)
	sidecar.VolumeMounts = append(sidecar.VolumeMounts, shared...)
	t.Spec.InitContainers = append(t.Spec.InitContainers, sidecar)
	t.Annotations[expose.TunnelCertificateAnnotation] = in.Keys.Credentials[expose.TunnelServer].Digest
	return nil
}

func tunnelSidecar(image string, apiReady *corev1.Probe) corev1.Container {
	health := probes{port: expose.TunnelHealthPort, scheme: corev1.URISchemeHTTP}
	return corev1.Container{
		Name: expose.TunnelServer, Image: image, ImagePullPolicy: corev1.PullIfNotPresent, Args: tunnelServerFlags().Args(),
		RestartPolicy: new(corev1.ContainerRestartPolicyAlways), Env: podspec.PodNameEnv(),
		Ports:           []corev1.ContainerPort{{Name: expose.TunnelPortName, ContainerPort: expose.TunnelPort, Protocol: corev1.ProtocolTCP}},
		VolumeMounts:    []corev1.VolumeMount{{Name: expose.TunnelServer, MountPath: path.Join(tenant.PKIFolder, expose.TunnelServer), ReadOnly: true}},
		SecurityContext: podspec.ContainerSecurity(), TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		LivenessProbe: health.httpGet("/healthz", 10, 60), ReadinessProbe: agentHeadStart(apiReady),
	}
}

// agentHeadStart returns a probe that keeps a new pod unready for about ten seconds after its API server is ready. The
// sidecar writes its Lease within seven, and agents then connect. Waiting for an agent instead would keep a tenant
// without nodes down. The probe takes a day to fail, so it does not prolong a later outage.
func agentHeadStart(apiReady *corev1.Probe) *corev1.Probe {
	const period, day = 2, 24 * 60 * 60
	probe := apiReady.DeepCopy()
	probe.PeriodSeconds, probe.SuccessThreshold, probe.FailureThreshold = period, 6, day/period
	return probe
}

// relaxTunnelProbes keeps the delay of agentHeadStart with half as many probes. The kubelet also probes on each change
// of the pod's status, so up to three successes come at once, and a longer period could not bound the delay.
func relaxTunnelProbes(c *corev1.Container) {
	const period, day = 4, 24 * 60 * 60
	podspec.RelaxProbes(c, period)
	c.ReadinessProbe.SuccessThreshold, c.ReadinessProbe.FailureThreshold = 5, day/period
}

// tunnelServerFlags announce each server by a Lease, which agents count. A fixed --server-count would be wrong during a
// rollout, and would restart all API servers on every scale change.
func tunnelServerFlags() config.Flags {
	return config.Flags{
		"mode": "grpc", "uds-name": expose.TunnelSocket, "server-port": "0", "server-id": podName,
		"agent-port": fmt.Sprint(expose.TunnelPort), "admin-port": fmt.Sprint(expose.TunnelAdminPort),
		"health-port":  fmt.Sprint(expose.TunnelHealthPort),
		"cluster-cert": tenant.CertFile(expose.TunnelServer), "cluster-key": tenant.KeyFile(expose.TunnelServer),
		"kubeconfig": path.Join(expose.TunnelConfigFolder, "kubeconfig"), "kubeconfig-qps": "50", "kubeconfig-burst": "100",
		"agent-namespace": metav1.NamespaceSystem, "agent-service-account": expose.TunnelAgent, "authentication-audience": expose.TunnelUser,
		"enable-lease-controller": "true", "lease-namespace": metav1.NamespaceSystem,
		"keepalive-time": "30s", // finds agents on failed nodes; the default is an hour
		"v":              "1",   // the default of 4 logs every connection
	}
}
