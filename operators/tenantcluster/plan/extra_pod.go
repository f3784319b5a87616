package plan

import (
	"cmp"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// extraTemplate is the pod template of an extra component that is not a sidecar.
func extraTemplate(o Observed, c Config, spec v1alpha1.ExtraComponent) corev1.PodTemplateSpec {
	name, placement := auxiliary.Extra(spec).Name, o.Tenant.Spec.Placement
	t := corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{Labels: tenant.ComponentLabels(o.Tenant, name), Annotations: map[string]string{}},
		Spec: corev1.PodSpec{
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			SecurityContext: podspec.Security(c.OmitUserIDs), ImagePullSecrets: pullSecretRefs(o.Tenant, c),
			TopologySpreadConstraints: []corev1.TopologySpreadConstraint{
				podspec.SpreadOver(corev1.LabelHostname, "", tenant.Selector(name), false),
			},
		},
	}
	t.Spec.Containers = []corev1.Container{extraContainer(o, c, spec, &t.Spec)}
	podspec.Place(placement, &t.Spec)
	podspec.Spread(placement, &t.Spec, tenant.Selector(name), false)
	podspec.LeaveLostNode(&t.Spec, nodeLossSeconds)
	rotation.AddToPod(credentialsOf(o), name, true, &t)
	metadata.AddToPod(o.Tenant, name, &t.ObjectMeta)
	allowEviction(&t)
	t.Annotations[HashAnnotation] = hashTemplate(o, t, []string{CA})
	return t
}

// addExtraSidecars adds native sidecars, which run before and after the API server, as a KMS plugin must. One with a
// kubeconfig is an ordinary container: if it exited for want of the API server, it could keep that from starting.
func addExtraSidecars(o Observed, c Config, pod *corev1.PodSpec) {
	sidecars := extraSidecars(o.Tenant)
	if len(sidecars) == 0 {
		return
	}
	sockets := corev1.VolumeMount{Name: kmsplugin.SocketVolume, MountPath: kmsplugin.SocketDir}
	server := findContainer(pod.Containers, APIServer)
	server.VolumeMounts = append(server.VolumeMounts, sockets)
	pod.Volumes = append(pod.Volumes, podspec.EmptyDir(sockets.Name))
	for _, spec := range sidecars {
		sidecar := extraContainer(o, c, spec, pod)
		sidecar.VolumeMounts = append(sidecar.VolumeMounts, sockets)
		if spec.Kubeconfig {
			pod.Containers = append(pod.Containers, sidecar)
			continue
		}
		sidecar.RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
		pod.InitContainers = append(pod.InitContainers, sidecar)
	}
}

// KMSPlugins are sidecars as the API servers get them with their next rollout.
type KMSPlugins struct {
	// Pod has their init containers, volumes and image pull secrets.
	Pod corev1.PodSpec
	// Files is the data of the Secrets that the volumes refer to, by name. Those Secrets may not exist yet.
	Files map[string]map[string][]byte
	// Reason and Message are why the plugins cannot be rolled out; both are empty if they can.
	Reason, Message string
}

// RenderKMSPlugins returns the named plugins of a tenant's spec. pullSecrets are the operator's, and sources has an entry
// for each of FileObjects, by its String.
func RenderKMSPlugins(t *v1alpha1.TenantCluster, pullSecrets []types.NamespacedName, sources map[string]FileData, names []string) KMSPlugins {
	o := Observed{Tenant: t.DeepCopy(), Configuration: ConfigurationState{Sources: sources}}
	o.Tenant.Spec.ExtraComponents = slices.DeleteFunc(o.Tenant.Spec.ExtraComponents, func(spec v1alpha1.ExtraComponent) bool {
		return !slices.Contains(names, spec.Name)
	})
	c := Config{PullSecrets: pullSecrets, SizeInTemplate: true} // No admission policy sizes another controller's pod.
	plugins := KMSPlugins{Files: map[string]map[string][]byte{}}
	plugins.Pod.Containers, plugins.Pod.ImagePullSecrets = []corev1.Container{{Name: APIServer}}, pullSecretRefs(t, c)
	addExtraSidecars(o, c, &plugins.Pod)
	for _, spec := range o.Tenant.Spec.ExtraComponents {
		if fault := extraFault(o, spec); fault.Reason != "" {
			plugins.Reason, plugins.Message = fault.Reason, fault.Message
		}
		if secret := config.FilesCopy(extraFiles(o, spec)); secret != nil {
			plugins.Files[secret.Name] = secret.Data
		}
	}
	return plugins
}

// extraContainer returns the container, and adds its volumes to the pod.
func extraContainer(o Observed, c Config, spec v1alpha1.ExtraComponent, pod *corev1.PodSpec) corev1.Container {
	component := auxiliary.Extra(spec)
	name := component.Name
	container := corev1.Container{
		Name: name, Image: spec.Image, ImagePullPolicy: corev1.PullIfNotPresent, Command: spec.Command, Args: spec.Args,
		Resources: auxiliarySize(o, c, component, spec.MemoryLimit), SecurityContext: podspec.ContainerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	mount := func(volume corev1.Volume, at string) {
		pod.Volumes = append(pod.Volumes, volume)
		container.VolumeMounts = append(container.VolumeMounts,
			corev1.VolumeMount{Name: volume.Name, MountPath: at, ReadOnly: volume.EmptyDir == nil})
	}
	mount(podspec.EmptyDir(name+"-tmp"), tenant.TmpFolder)
	if spec.Kubeconfig {
		mount(podspec.SecretVolume(name+"-pki", name), path.Join(tenant.PKIFolder, name))
		mount(kubeconfigVolume(name+"-conf", name), tenant.ConfFolder)
		container.Env = []corev1.EnvVar{{Name: "KUBECONFIG", Value: path.Join(tenant.ConfFolder, "kubeconfig")}}
	}
	config.MountFiles(extraFiles(o, spec), name+"-"+config.FilesVolume, pod, &container)
	setUserEnv(&container, spec.Env)
	for _, port := range spec.Ports {
		container.Ports = append(container.Ports, corev1.ContainerPort{ContainerPort: port, Protocol: corev1.ProtocolTCP})
	}
	if check := spec.HealthCheck; check != nil {
		health := probes{port: check.Port, scheme: cmp.Or(corev1.URIScheme(check.Scheme), corev1.URISchemeHTTP)}
		at := cmp.Or(check.Path, "/healthz")
		container.ReadinessProbe, container.LivenessProbe = health.get(at, 10, 30), health.get(at, 60, 300)
	}
	return container
}
