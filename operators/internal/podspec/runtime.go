package podspec

import corev1 "k8s.io/api/core/v1"

// SizingConfigMap is in each tenant's namespace, and has the sizes of its components.
const SizingConfigMap = "sizing"

// MaxProcsKey is the key of a component's GOMAXPROCS in the sizing ConfigMap.
func MaxProcsKey(component string) string { return component + ".gomaxprocs" }

// MaxProcsEnv takes GOMAXPROCS from the sizing ConfigMap when a container starts, so that it follows the component's
// size without a change of the pod template. Without the key, Go uses all cores of the node.
func MaxProcsEnv(component string) corev1.EnvVar {
	return corev1.EnvVar{Name: "GOMAXPROCS", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{
		Name: SizingConfigMap, Key: MaxProcsKey(component), Optional: new(true),
	}}}
}

// MountSizingConfigMap mounts the sizing ConfigMap into a pod that uses MaxProcsEnv. A kubelet drops a ConfigMap that only variables
// refer to from its cache, and could then not restart a container while the meta cluster's API is down.
func MountSizingConfigMap(pod *corev1.PodSpec) { MountConfigMap(pod, SizingConfigMap, SizingConfigMap) }

// MountConfigMap mounts an optional ConfigMap into a pod's first container, at /etc/metapilot/<volume>.
func MountConfigMap(pod *corev1.PodSpec, volume, name string) {
	optional := ConfigMapVolume(volume, name)
	optional.ConfigMap.Optional = new(true)
	Mount(pod, &pod.Containers[0], optional, "/etc/metapilot/"+volume)
}
