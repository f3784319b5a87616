package plan

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// nodeLossSeconds is how long a stateless pod stays on a lost node. Kubernetes needs up to 55 seconds to notice the
// loss, and the replacement has to run within 90.
const nodeLossSeconds = 15

// A standby must lead within a minute of a node's loss. At worst it needs 15 seconds to drop its connection to an API
// server on that node, up to 2.2 retry periods to read the Lease, the Lease's duration, and 2.2 retry periods to take it.
var (
	leaseTiming = config.Flags{
		"leader-elect-lease-duration": "20s", "leader-elect-renew-deadline": "14s", "leader-elect-retry-period": "5s",
	}
	// client-go's defaults are 30 and 15 seconds.
	connectionHealthCheck = []corev1.EnvVar{
		{Name: "HTTP2_READ_IDLE_TIMEOUT_SECONDS", Value: "10"}, {Name: "HTTP2_PING_TIMEOUT_SECONDS", Value: "5"},
	}
)

// controllerTuningFlags are defaults of the controller manager and the scheduler. The flags of a group depend on each
// other, so a user who sets one of them gets none.
func controllerTuningFlags(t *v1alpha1.TenantCluster, component string) config.Flags {
	all, user := config.Flags{}, config.UserFlags(t, component)
	addGroup := func(group config.Flags, alternative string) {
		if !slices.ContainsFunc(append(tenant.SortedKeys(group), alternative), func(name string) bool { return len(user[name]) > 0 }) {
			all.Add(group)
		}
	}
	secret := map[string]string{ControllerManager: credential.ControllerIdentity, Scheduler: credential.SchedulerIdentity}[component]
	// Without a certificate, a controller generates RSA keys at each start, and every probe costs an RSA signature.
	addGroup(config.Flags{"tls-cert-file": tenant.CertFile(secret), "tls-private-key-file": tenant.KeyFile(secret)}, "cert-dir")
	addGroup(leaseTiming, "config") // Flags would override the timing in the scheduler's file.
	return all
}

// tuneForIdle makes the changes of revisionIdle to a complete pod, except for its flags.
func tuneForIdle(t *v1alpha1.TenantCluster, p program, pod *corev1.PodSpec) {
	own := &pod.Containers[0]
	own.Env = append(own.Env, sizing.RuntimeEnv(t.Spec.Preset, p.name)...)
	podspec.KeepSizingCached(pod)
	if p.component == Etcd || p.component == APIServer {
		podspec.RelaxProbes(own, podspec.ServerReadiness)
	} else {
		podspec.RelaxProbes(own, podspec.ControllerReadiness)
		own.StartupProbe.HTTPGet.Path = p.probe.ready // The first readiness probe then passes.
		own.Env = append(own.Env, connectionHealthCheck...)
	}
	if p.component == Etcd {
		etcdset.KeepEnvFromCached(pod)
	} else {
		podspec.LeaveLostNode(pod, nodeLossSeconds)
	}
	if gateway := findContainer(pod.Containers, v1alpha1.APIGatewayComponent); gateway != nil {
		podspec.RelaxProbes(gateway, podspec.GatewayReadiness)
		gateway.Env = append(gateway.Env, podspec.MaxProcsEnv(APIServer))
	}
	if tunnel := findContainer(pod.InitContainers, TunnelServer); tunnel != nil {
		relaxTunnelProbes(tunnel)
		tunnel.Env = append(tunnel.Env, podspec.MaxProcsEnv(APIServer))
	}
}

func findContainer(all []corev1.Container, name string) *corev1.Container {
	if i := slices.IndexFunc(all, func(c corev1.Container) bool { return c.Name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

// applyUserTuning gives a component's own container the environment and the probe timing of the spec.
func applyUserTuning(t *v1alpha1.TenantCluster, component string, c *corev1.Container) {
	spec := map[string]v1alpha1.Component{
		Etcd:      {Env: t.Spec.Etcd.Env, Probes: t.Spec.Etcd.Probes},
		APIServer: t.Spec.APIServer, ControllerManager: t.Spec.ControllerManager, Scheduler: t.Spec.Scheduler,
	}[component]
	podspec.OverrideProbes(c, spec.Probes)
	setUserEnv(c, spec.Env)
}

func setUserEnv(c *corev1.Container, env []v1alpha1.EnvVar) {
	for _, variable := range env {
		c.Env = slices.DeleteFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == variable.Name })
		c.Env = append(c.Env, corev1.EnvVar{Name: variable.Name, Value: strings.ReplaceAll(variable.Value, "$", "$$")})
	}
}
