package sizing

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// burstFactor is how many times its CPU request a process can use until it restarts.
const burstFactor = 4

// RuntimeEnv configures the Go runtime of a component. In preset S, most of the heap is what an empty cluster needs, and
// little is allocated, so collecting earlier saves memory for little CPU. Larger presets keep Go's default.
func RuntimeEnv(preset v1alpha1.Preset, component string) []corev1.EnvVar {
	env := []corev1.EnvVar{podspec.MaxProcsEnv(component)}
	if (preset == "" || preset == v1alpha1.PresetS) && !tenant.IsEtcd(component) {
		env = append(env, corev1.EnvVar{Name: "GOGC", Value: "50"})
	}
	return env
}

// maxProcs is GOMAXPROCS for a component of this size. It does not fall below that of the preset. Servers get at least
// two, so that one expensive request does not delay all others.
func maxProcs(t *v1alpha1.TenantCluster, component string, size Size) int64 {
	initial := InitialSize(t, tenant.KindOf(component))
	millicores := burstFactor * max(size.Requests.CPU.MilliValue(), initial.Requests.CPU.MilliValue())
	procs := (millicores + 999) / 1000
	if component == tenant.APIServer || tenant.IsEtcd(component) {
		return max(procs, 2)
	}
	return procs
}
