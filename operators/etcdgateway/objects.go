package etcdgateway

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdgateway/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	// appName is the name of the container, and the value of the label app.kubernetes.io/name.
	appName = "etcd-gateway"
	// trustAnnotation replaces the pods when a CA changes, which also ends the connections that the old one verified.
	trustAnnotation = "metapilot.io/trust-hash"
	mountRoot       = "/etc/etcd-gateway"
	// gracePeriodSeconds covers the shutdown delay, in which the Service stops sending clients, and the drain.
	gracePeriodSeconds = 35
)

func (g *gateway) selector() map[string]string {
	return map[string]string{agentrun.NameLabel: appName, v1alpha1.EtcdClusterLabel: g.Cluster.Name}
}

func (g *gateway) meta(suffix string) metav1.ObjectMeta {
	meta := agentrun.OwnedMeta(g.Cluster, "EtcdCluster", g.name()+suffix, g.selector())
	if t := g.target.Tenant; t != nil {
		meta.Namespace, meta.OwnerReferences, meta.Annotations = g.target.Namespace, nil, tenantplan.KeepAnnotations()
		maps.Copy(meta.Labels, tenantplan.Labels(t))
	}
	return meta
}

// requested returns spec.gateway. It is empty for a gateway that is being removed.
func (g *gateway) requested() *v1alpha1.EtcdGateway {
	return cmp.Or(g.Cluster.Spec.Gateway, &v1alpha1.EtcdGateway{})
}

func (g *gateway) url() string {
	if g.target.Imported && g.requested().TLSSecretRef == nil {
		return strings.Replace(tenantplan.EtcdGatewayURL(g.target.Cluster), "https:", "http:", 1)
	}
	return tenantplan.EtcdGatewayURL(g.target.Cluster)
}

func (g *gateway) service() *corev1.Service {
	return &corev1.Service{ObjectMeta: g.meta(""), Spec: corev1.ServiceSpec{
		Selector: g.selector(),
		Ports: []corev1.ServicePort{
			{Name: "client", Port: etcdnames.ClientPort, TargetPort: intstr.FromString("client"), Protocol: corev1.ProtocolTCP},
		},
	}}
}

func (g *gateway) replicas() int32 {
	if spec := g.Cluster.Spec.Gateway; spec != nil {
		return max(spec.Replicas, plan.MinReplicas)
	}
	if g.deployment != nil {
		return max(*g.deployment.Spec.Replicas, plan.MinReplicas)
	}
	return plan.MinReplicas
}

func (g *gateway) disruptionBudget() *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{ObjectMeta: g.meta(""), Spec: policyv1.PodDisruptionBudgetSpec{
		MinAvailable: new(intstr.FromInt32(g.replicas() - 1)), Selector: &metav1.LabelSelector{MatchLabels: g.selector()},
		UnhealthyPodEvictionPolicy: new(policyv1.AlwaysAllow),
	}}
}

func (g *gateway) newDeployment(
	c Config, size corev1.ResourceRequirements, pullSecrets []corev1.LocalObjectReference,
) *appsv1.Deployment {
	replicas, pod := g.replicas(), g.podSpec(c, size)
	pod.ImagePullSecrets = pullSecrets
	if g.Cluster.Status.Hibernated {
		replicas = 0
	}
	return &appsv1.Deployment{ObjectMeta: g.meta(""), Spec: appsv1.DeploymentSpec{
		Replicas: &replicas, RevisionHistoryLimit: new(int32(2)), Selector: &metav1.LabelSelector{MatchLabels: g.selector()},
		Strategy: appsv1.DeploymentStrategy{
			Type: appsv1.RollingUpdateDeploymentStrategyType,
			RollingUpdate: &appsv1.RollingUpdateDeployment{
				MaxSurge: new(intstr.FromInt32(1)), MaxUnavailable: new(intstr.FromInt32(0)),
			},
		},
		Template: corev1.PodTemplateSpec{Spec: pod, ObjectMeta: metav1.ObjectMeta{
			Labels:      g.meta("").Labels,
			Annotations: map[string]string{trustAnnotation: agentrun.Digest(g.CADigest, g.admin.Data[etcdaccess.CAKey])},
		}},
	}}
}

func (g *gateway) podSpec(c Config, size corev1.ResourceRequirements) corev1.PodSpec {
	pod := agentrun.NewPod(c, nil)
	pod.RestartPolicy, pod.TerminationGracePeriodSeconds = corev1.RestartPolicyAlways, new(int64(gracePeriodSeconds))
	args := append([]string{
		fmt.Sprintf("--listen=:%d", etcdnames.ClientPort), fmt.Sprintf("--metrics-listen=:%d", etcdnames.MetricsPort),
		fmt.Sprintf("--admin-listen=:%d", etcdgatewayapi.AdminPort), "--advertise-url=" + g.url(),
		"--await-push=10s", "--shutdown-delay=10s",
	}, g.mount(pod)...)
	container := pod.Container()
	container.Name, container.Args = appName, args
	container.Resources = size // It has no CPU limit: throttling would delay every request.
	container.Ports = []corev1.ContainerPort{
		{Name: "client", ContainerPort: etcdnames.ClientPort, Protocol: corev1.ProtocolTCP},
		{Name: "metrics", ContainerPort: etcdnames.MetricsPort, Protocol: corev1.ProtocolTCP},
		{Name: "admin", ContainerPort: etcdgatewayapi.AdminPort, Protocol: corev1.ProtocolTCP},
	}
	container.StartupProbe, container.LivenessProbe, container.ReadinessProbe = probe("/readyz"), probe("/livez"), probe("/readyz")
	container.StartupProbe.PeriodSeconds, container.StartupProbe.FailureThreshold = 1, 3600 // It waits for etcd.
	podspec.RelaxProbes(container, podspec.GatewayReadiness)
	if g.target.Tenant != nil { // Its load is that of its etcd, so GOMAXPROCS follows etcd's size, not the node's.
		container.Env = append(container.Env, podspec.MaxProcsEnv(g.target.Name))
		podspec.MountSizingConfigMap(&pod.PodSpec)
	}
	g.place(&pod.PodSpec)
	return pod.PodSpec
}

func probe(path string) *corev1.Probe {
	return &corev1.Probe{
		HTTPGet:        &corev1.HTTPGetAction{Path: path, Port: intstr.FromInt32(etcdnames.MetricsPort)},
		TimeoutSeconds: 10,
	}
}

// mount adds the volumes, and returns the flags that name them.
func (g *gateway) mount(pod *agentrun.Pod) []string {
	secret := func(volume, name string) string {
		return pod.Mount(volume, path.Join(mountRoot, volume), true, corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{
			SecretName: name, DefaultMode: new(int32(0o440)), Optional: new(volume == "backends"),
		}})
	}
	config := pod.Mount("config", path.Join(mountRoot, "config"), true, corev1.VolumeSource{
		ConfigMap: &corev1.ConfigMapVolumeSource{Name: g.name()},
	})
	state := pod.Mount("state", "/var/lib/etcd-gateway", false, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	args := []string{
		"--config=" + path.Join(config, configKey), "--state-dir=" + state,
		"--admin-tls-dir=" + secret("admin", g.name()+adminSuffix),
		"--backend-credentials-dir=" + secret("backends", g.name()+backendsSuffix),
	}
	imported := g.Cluster.Spec.Imported
	if imported == nil {
		dir := secret("credentials", g.name()+credentialsSuffix)
		return append(args, "--tls-dir="+dir, "--etcd-credentials-dir="+dir)
	}
	if ref := g.requested().TLSSecretRef; ref != nil {
		args = append(args, "--tls-dir="+secret("serving", ref.Name))
	}
	if imported.SecretRef != nil {
		args = append(args, "--etcd-credentials-dir="+secret("credentials", imported.SecretRef.Name))
	}
	return args
}

// place spreads the pods over nodes and zones, and applies the tenant's spec.placement if there is one.
func (g *gateway) place(pod *corev1.PodSpec) {
	placement := &v1alpha1.Placement{}
	if t := g.target.Tenant; t != nil && t.Spec.Placement != nil {
		placement = t.Spec.Placement
	}
	podspec.Place(placement, pod)
	podspec.Spread(placement, pod, g.selector(), false)
}
