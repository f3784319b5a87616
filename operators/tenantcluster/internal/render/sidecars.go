package render

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/gatewayrules"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	apiGatewayPort   = 6444
	apiGatewayFolder = "/etc/metapilot/api-gateway"
)

// addAPIGateway adds the sidecar, and moves the port name "api" to it. It is an ordinary container because Services and
// NetworkPolicies do not resolve the port names of init containers everywhere; it waits for the API server's exit itself.
func (in Input) addAPIGateway(r Revision, t *corev1.PodTemplateSpec) error {
	spec := in.Tenant.Spec.APIGateway
	if spec == nil {
		return nil
	}
	if in.Config.APIGatewayImage == "" {
		return errors.New("spec.apiGateway needs an image; start the master-operator with --api-gateway-image")
	}
	server := &t.Spec.Containers[0]
	if slices.ContainsFunc(server.Args, func(arg string) bool { return strings.HasPrefix(arg, "--tls-sni-cert-key=") }) {
		return errors.New("spec.apiGateway cannot be combined with --tls-sni-cert-key, because the gateway serves " +
			"only the tenant's own certificate; remove one of them")
	}
	for i := range server.Ports {
		if server.Ports[i].Name == "api" {
			server.Ports[i].Name = "direct"
		}
	}
	args := apiGatewayArgs(r, server.Args, *t.Spec.TerminationGracePeriodSeconds)
	sidecar := apiGatewayContainer(in.Config.APIGatewayImage, args)
	in.sizeSidecar(&sidecar, spec.MemoryLimit)
	podspec.Mount(&t.Spec, &sidecar, apiGatewayVolume(), apiGatewayFolder)
	t.Spec.Containers = append(t.Spec.Containers, sidecar)
	return nil
}

func apiGatewayContainer(image string, args []string) corev1.Container {
	health := probes{port: apiGatewayPort, scheme: corev1.URISchemeHTTPS}
	container := corev1.Container{
		Name: v1alpha1.APIGatewayComponent, Image: image, ImagePullPolicy: corev1.PullIfNotPresent, Args: args,
		Ports:           []corev1.ContainerPort{{Name: "api", ContainerPort: apiGatewayPort, Protocol: corev1.ProtocolTCP}},
		SecurityContext: podspec.ContainerSecurity(),
		VolumeMounts: []corev1.VolumeMount{
			{Name: credential.APIServerServing, MountPath: path.Join(tenant.PKIFolder, credential.APIServerServing), ReadOnly: true},
			{Name: credential.FrontProxyClient, MountPath: path.Join(tenant.PKIFolder, credential.FrontProxyClient), ReadOnly: true},
		},
		StartupProbe:   health.httpGet("/api-gateway/healthz", 1, 60),
		LivenessProbe:  health.httpGet("/api-gateway/healthz", 10, 60),
		ReadinessProbe: health.httpGet("/api-gateway/healthz", 2, 6),
	}
	applyRevisionPlatforms(&container)
	return container
}

// apiGatewayArgs returns the gateway's flags. It copies the API server's flags that concern client connections.
func apiGatewayArgs(r Revision, serverArgs []string, graceSeconds int64) []string {
	f := frontFlags()
	f["upstream"], f["shutdown-wait-for-upstream"] = LocalServer, fmt.Sprintf("%ds", graceSeconds)
	server := config.Flags{}
	for _, arg := range serverArgs {
		name, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		if isList := name == "tls-cipher-suites" || name == "watch-cache-sizes"; isList && r >= RevisionIdle {
			value = strings.Trim(server[name]+","+value, ",") // The API server combines the values of a repeated list.
		}
		server[name] = value
	}
	for _, name := range []string{"goaway-chance", "http2-max-streams-per-connection", "tls-cipher-suites"} {
		if server[name] != "" {
			f[name] = server[name]
		}
	}
	if server["tls-min-version"] == "VersionTLS13" {
		f["tls-min-version"] = "VersionTLS13"
	}
	if uncached := uncachedResources(server); len(uncached) > 0 {
		f["uncached-resources"] = strings.Join(uncached, ",")
	}
	return append(f.Args(), "--rules-file="+apiGatewayFolder+"/annotation.json", "--rules-file="+apiGatewayFolder+"/rules.json")
}

// uncachedResources are those for which the API server's flags disable the watch cache.
func uncachedResources(server config.Flags) (resources []string) {
	if enabled, err := strconv.ParseBool(server["watch-cache"]); err == nil && !enabled {
		return []string{"*"}
	}
	for size := range strings.SplitSeq(server["watch-cache-sizes"], ",") {
		if qualified, disabled := strings.CutSuffix(size, "#0"); disabled {
			name, _, _ := strings.Cut(qualified, ".")
			resources = append(resources, name)
		}
	}
	return resources
}

func apiGatewayVolume() corev1.Volume {
	annotation := corev1.DownwardAPIVolumeFile{Path: "annotation.json", FieldRef: &corev1.ObjectFieldSelector{
		APIVersion: "v1", FieldPath: "metadata.annotations['" + gatewayrules.Annotation + "']",
	}}
	rules := &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{
		{DownwardAPI: &corev1.DownwardAPIProjection{Items: []corev1.DownwardAPIVolumeFile{annotation}}},
		{ConfigMap: &corev1.ConfigMapProjection{
			Name: gatewayrules.ConfigMap, Optional: new(true),
		}},
	}}
	return corev1.Volume{Name: gatewayrules.ConfigMap, Projected: rules}
}

// sizeSidecar sets the resources and GOMEMLIMIT of a sidecar in the API server's pod template.
func (in Input) sizeSidecar(container *corev1.Container, memoryLimit *resource.Quantity) {
	sidecar := auxiliary.Sidecar(container.Name)
	size := in.auxiliarySize(sidecar, memoryLimit)
	softLimit := corev1.EnvVar{Name: sizing.GoMemLimit, Value: sidecar.GoMemLimit(size.Limits.Memory().Value())}
	container.Resources, container.Env = size, append([]corev1.EnvVar{softLimit}, container.Env...)
}

// auxiliarySize is the size in a pod template: the initial one, unless no admission policy sizes pods.
func (in Input) auxiliarySize(component auxiliary.Component, memoryLimit *resource.Quantity) corev1.ResourceRequirements {
	initial := component.InitialSize(memoryLimit)
	if !in.Config.SizeInTemplate {
		return initial
	}
	if stored, found := in.Sizing.Stored[component.Name]; found {
		return stored.Size.Requirements()
	}
	return component.Size(in.Tenant, initial)
}

// Sidecars are the extra components that run in the API servers' pods.
func Sidecars(t *v1alpha1.TenantCluster) (all []v1alpha1.ExtraComponent) {
	for _, spec := range t.Spec.ExtraComponents {
		if spec.Sidecar {
			all = append(all, spec)
		}
	}
	return all
}

// ExtraTemplate is the pod template of an extra component that is not a sidecar.
func (in Input) ExtraTemplate(spec v1alpha1.ExtraComponent) corev1.PodTemplateSpec {
	name, placement := auxiliary.Extra(spec).Name, in.Tenant.Spec.Placement
	t := in.emptyTemplate(name)
	t.Spec.Containers = []corev1.Container{in.extraContainer(spec, &t.Spec)}
	podspec.Place(placement, &t.Spec)
	podspec.Spread(placement, &t.Spec, tenant.Selector(name), false)
	podspec.SetNodeLossTolerations(&t.Spec, nodeLossSeconds)
	rotation.AddToPod(in.Keys, name, true, &t)
	metadata.AddToPod(in.Tenant, name, &t.ObjectMeta)
	allowEviction(&t)
	t.Annotations[etcdset.HashAnnotation] = in.hashTemplate(t, []string{credential.CA})
	return t
}

// addExtraSidecars adds native sidecars, which start before and stop after the API server, as a KMS plugin must. A
// sidecar with a kubeconfig is an ordinary container, because it may crash without the API server and block its start.
func (in Input) addExtraSidecars(pod *corev1.PodSpec) {
	sidecars := Sidecars(in.Tenant)
	if len(sidecars) == 0 {
		return
	}
	sockets := corev1.VolumeMount{Name: kmsplugin.SocketVolume, MountPath: kmsplugin.SocketDir}
	server := podspec.FindContainer(pod.Containers, tenant.APIServer)
	server.VolumeMounts = append(server.VolumeMounts, sockets)
	pod.Volumes = append(pod.Volumes, podspec.EmptyDir(sockets.Name))
	for _, spec := range sidecars {
		sidecar := in.extraContainer(spec, pod)
		sidecar.VolumeMounts = append(sidecar.VolumeMounts, sockets)
		if spec.Kubeconfig {
			pod.Containers = append(pod.Containers, sidecar)
			continue
		}
		sidecar.RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
		pod.InitContainers = append(pod.InitContainers, sidecar)
	}
}

// extraContainer returns the container, and adds its volumes to the pod.
func (in Input) extraContainer(spec v1alpha1.ExtraComponent, pod *corev1.PodSpec) corev1.Container {
	component := auxiliary.Extra(spec)
	name := component.Name
	container := corev1.Container{
		Name: name, Image: spec.Image, ImagePullPolicy: corev1.PullIfNotPresent, Command: spec.Command, Args: spec.Args,
		Resources: in.auxiliarySize(component, spec.MemoryLimit), SecurityContext: podspec.ContainerSecurity(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	podspec.Mount(pod, &container, podspec.EmptyDir(name+"-tmp"), tenant.TmpFolder)
	if spec.Kubeconfig {
		podspec.Mount(pod, &container, podspec.SecretVolume(name+"-pki", name), path.Join(tenant.PKIFolder, name))
		podspec.Mount(pod, &container, podspec.ConfigMapVolume(name+"-conf", kubeconfigMap(name)), tenant.ConfFolder)
		container.Env = []corev1.EnvVar{{Name: "KUBECONFIG", Value: path.Join(tenant.ConfFolder, "kubeconfig")}}
	}
	config.MountFiles(in.extraFiles(spec), name+"-"+config.FilesVolume, pod, &container)
	setUserEnv(&container, spec.Env)
	for _, port := range spec.Ports {
		container.Ports = append(container.Ports, corev1.ContainerPort{ContainerPort: port, Protocol: corev1.ProtocolTCP})
	}
	if check := spec.HealthCheck; check != nil {
		health := probes{port: check.Port, scheme: cmp.Or(corev1.URIScheme(check.Scheme), corev1.URISchemeHTTP)}
		at := cmp.Or(check.Path, "/healthz")
		container.ReadinessProbe, container.LivenessProbe = health.httpGet(at, 10, 30), health.httpGet(at, 60, 300)
	}
	return container
}

func (in Input) extraFiles(spec v1alpha1.ExtraComponent) config.Component {
	return config.Component{Tenant: in.Tenant, Name: auxiliary.Extra(spec).Name, State: in.Files}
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

// Plugins renders the named KMS plugins of a tenant's spec. pullSecrets are the operator's, and sources has the content
// of each object that config.FileObjects lists, keyed by FileObject.String.
func Plugins(
	t *v1alpha1.TenantCluster, pullSecrets []types.NamespacedName, sources map[string]config.FileData, names []string,
) KMSPlugins {
	in := Input{Tenant: t.DeepCopy(), Files: config.ConfigurationState{Sources: sources}}
	in.Tenant.Spec.ExtraComponents = slices.DeleteFunc(in.Tenant.Spec.ExtraComponents, func(spec v1alpha1.ExtraComponent) bool {
		return !slices.Contains(names, spec.Name)
	})
	in.Config = Config{PullSecrets: pullSecrets, SizeInTemplate: true} // No admission policy sizes another controller's pod.
	plugins := KMSPlugins{Files: map[string]map[string][]byte{}}
	plugins.Pod.Containers, plugins.Pod.ImagePullSecrets = []corev1.Container{{Name: tenant.APIServer}}, in.pullSecretRefs()
	in.addExtraSidecars(&plugins.Pod)
	for _, spec := range in.Tenant.Spec.ExtraComponents {
		if fault := in.ExtraFault(spec); fault.Reason != "" {
			plugins.Reason, plugins.Message = fault.Reason, fault.Message
		}
		if secret := config.FilesCopy(in.extraFiles(spec)); secret != nil {
			plugins.Files[secret.Name] = secret.Data
		}
	}
	return plugins
}
