package plan

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	apiGatewayPort   = 6444
	apiGatewayFolder = "/etc/metapilot/api-gateway"
)

// addAPIGateway adds the sidecar, and moves the port name "api" to it. It is an ordinary container because Services and
// NetworkPolicies do not resolve the port names of init containers everywhere; it waits for the API server's exit itself.
func addAPIGateway(o Observed, c Config, t *corev1.PodTemplateSpec) error {
	spec := o.Tenant.Spec.APIGateway
	if spec == nil {
		return nil
	}
	if c.APIGatewayImage == "" {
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
	args := apiGatewayArgs(server.Args, *t.Spec.TerminationGracePeriodSeconds)
	sidecar := apiGatewayContainer(c.APIGatewayImage, args)
	sizeSidecar(o, c, &sidecar, spec.MemoryLimit)
	t.Spec.Containers = append(t.Spec.Containers, sidecar)
	t.Spec.Volumes = append(t.Spec.Volumes, apiGatewayVolumes()...)
	return nil
}

// GatewayImage returns the image of a pod's API gateway; empty if it has none.
func GatewayImage(spec corev1.PodSpec) string {
	for _, c := range spec.Containers {
		if c.Name == v1alpha1.APIGatewayComponent {
			return c.Image
		}
	}
	return ""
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
			{Name: apiGatewayRules, MountPath: apiGatewayFolder, ReadOnly: true},
		},
		StartupProbe:   health.get("/api-gateway/healthz", 1, 60),
		LivenessProbe:  health.get("/api-gateway/healthz", 10, 60),
		ReadinessProbe: health.get("/api-gateway/healthz", 2, 6),
	}
	adaptToPlatforms(&container)
	return container
}

// apiGatewayArgs repeats those of the API server's flags that concern clients' connections, which now end here.
func apiGatewayArgs(serverArgs []string, graceSeconds int64) []string {
	f := config.Flags{
		"tls-cert-file": tenant.CertFile(credential.APIServerServing), "tls-private-key-file": tenant.KeyFile(credential.APIServerServing),
		"client-ca-file":         tenant.CAFile(credential.APIServerServing),
		"proxy-client-cert-file": tenant.CertFile(credential.FrontProxyClient), "proxy-client-key-file": tenant.KeyFile(credential.FrontProxyClient),
		"upstream":                   fmt.Sprintf("https://127.0.0.1:%d", tenant.APIPort),
		"shutdown-wait-for-upstream": fmt.Sprintf("%ds", graceSeconds),
	}
	server := config.Flags{}
	for _, arg := range serverArgs {
		name, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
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

func apiGatewayVolumes() []corev1.Volume {
	annotation := corev1.DownwardAPIVolumeFile{Path: "annotation.json", FieldRef: &corev1.ObjectFieldSelector{
		APIVersion: "v1", FieldPath: "metadata.annotations['" + APIGatewayRulesAnnotation + "']",
	}}
	sources := []corev1.VolumeProjection{
		{DownwardAPI: &corev1.DownwardAPIProjection{Items: []corev1.DownwardAPIVolumeFile{annotation}}},
		{ConfigMap: &corev1.ConfigMapProjection{
			LocalObjectReference: corev1.LocalObjectReference{Name: apiGatewayRules}, Optional: new(true),
		}},
	}
	return []corev1.Volume{
		{Name: apiGatewayRules, VolumeSource: corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: sources}}},
	}
}
