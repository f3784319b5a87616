package sizing

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	maxProcsSuffix = ".gomaxprocs"
	// burstFactor is how many times its CPU request a process can use until it restarts.
	burstFactor = 4
)

// RuntimeEnv configures the Go runtime of a component. In preset S, most of the heap is what an empty cluster needs, and
// little is allocated, so collecting earlier saves memory for little CPU. Larger presets keep Go's default.
func RuntimeEnv(preset v1alpha1.Preset, component string) []corev1.EnvVar {
	env := []corev1.EnvVar{MaxProcsEnv(component)}
	if (preset == "" || preset == v1alpha1.PresetS) && !tenant.IsEtcd(component) {
		env = append(env, corev1.EnvVar{Name: "GOGC", Value: "50"})
	}
	return env
}

// MaxProcsEnv takes GOMAXPROCS from the sizing ConfigMap when a container starts, so that it follows the component's
// size without a change of the pod template. Without the key, Go uses all cores of the node.
func MaxProcsEnv(component string) corev1.EnvVar {
	return corev1.EnvVar{Name: "GOMAXPROCS", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{
		LocalObjectReference: corev1.LocalObjectReference{Name: SizingConfigMap}, Key: component + maxProcsSuffix, Optional: new(true),
	}}}
}

// KeepCached mounts the sizing ConfigMap into a pod that uses MaxProcsEnv. A kubelet drops a ConfigMap that only variables
// refer to from its cache, and could then not restart a container while the meta cluster's API is down.
func KeepCached(pod *corev1.PodSpec) {
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: SizingConfigMap, VolumeSource: corev1.VolumeSource{
		ConfigMap: &corev1.ConfigMapVolumeSource{
			LocalObjectReference: corev1.LocalObjectReference{Name: SizingConfigMap}, Optional: new(true), DefaultMode: new(int32(0o440)),
		},
	}})
	pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts,
		corev1.VolumeMount{Name: SizingConfigMap, MountPath: "/etc/metapilot/sizing", ReadOnly: true})
}

// maxProcs is GOMAXPROCS for a component of this size. It does not fall below that of the preset. Servers get at least
// two, so that one expensive request does not delay all others.
func maxProcs(t *v1alpha1.TenantCluster, component string, size Size) int64 {
	initial := InitialSize(t, presetComponent(component))
	millicores := burstFactor * max(size.Requests.CPU.MilliValue(), initial.Requests.CPU.MilliValue())
	procs := (millicores + 999) / 1000
	if component == tenant.APIServer || tenant.IsEtcd(component) {
		return max(procs, 2)
	}
	return procs
}
