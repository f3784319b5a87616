// Package podspec has the parts that the pods of tenants, etcd clusters and agents share. They are hashed into pod
// templates, so a change restarts running pods.
package podspec

import (
	"cmp"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const userID = int64(65532)

// Security passes the restricted Pod Security profile. OpenShift assigns the IDs itself.
func Security(omitUserIDs bool) *corev1.PodSecurityContext {
	s := &corev1.PodSecurityContext{
		RunAsNonRoot: new(true), SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
	if !omitUserIDs {
		s.RunAsUser, s.RunAsGroup, s.FSGroup = new(userID), new(userID), new(userID)
	}
	return s
}

// ContainerSecurity is the counterpart of Security, with a read-only root file system.
func ContainerSecurity() *corev1.SecurityContext {
	return &corev1.SecurityContext{
		AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
		Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
}

// SecretVolume has the given keys of a Secret, or all of them.
func SecretVolume(name, secret string, items ...corev1.KeyToPath) corev1.Volume {
	return corev1.Volume{Name: name,
		Secret: &corev1.SecretVolumeSource{SecretName: secret, Items: items, DefaultMode: new(int32(0o440))}}
}

// ConfigMapVolume has all keys of a ConfigMap.
func ConfigMapVolume(name, configMap string) corev1.Volume {
	return corev1.Volume{Name: name, ConfigMap: &corev1.ConfigMapVolumeSource{
		Name: configMap, DefaultMode: new(int32(0o440)),
	}}
}

// EmptyDir is a scratch volume.
func EmptyDir(name string) corev1.Volume {
	return corev1.Volume{Name: name, EmptyDir: &corev1.EmptyDirVolumeSource{}}
}

// Mount adds a volume to a pod and to one of its containers. Only an emptyDir is writable.
func Mount(pod *corev1.PodSpec, c *corev1.Container, volume corev1.Volume, at string) {
	pod.Volumes = append(pod.Volumes, volume)
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: volume.Name, MountPath: at, ReadOnly: volume.EmptyDir == nil})
}

// PodNameEnv sets POD_NAME.
func PodNameEnv() []corev1.EnvVar {
	return []corev1.EnvVar{{Name: "POD_NAME", ValueFrom: &corev1.EnvVarSource{
		FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "metadata.name"},
	}}}
}

// Preferences are soft affinity terms for pods with the given labels, one for each topology key.
func Preferences(peers map[string]string, topologyKeys ...string) (terms []corev1.WeightedPodAffinityTerm) {
	for _, key := range topologyKeys {
		terms = append(terms, corev1.WeightedPodAffinityTerm{Weight: 100, PodAffinityTerm: corev1.PodAffinityTerm{
			TopologyKey: key, LabelSelector: &metav1.LabelSelector{MatchLabels: peers},
		}})
	}
	return terms
}

// Avoid makes a pod prefer other nodes or zones than its peers. Unlike a soft spread constraint, this also works on
// nodes without a zone label, where the scheduler ignores all such constraints of a pod that has one for zones.
func Avoid(pod *corev1.PodSpec, peers map[string]string, topologyKeys ...string) {
	pod.Affinity = cmp.Or(pod.Affinity, &corev1.Affinity{})
	pod.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{
		PreferredDuringSchedulingIgnoredDuringExecution: Preferences(peers, topologyKeys...),
	}
}

// PlaceLike copies another pod's pull secrets, node selector, tolerations, priority class and runtime class.
func PlaceLike(pod *corev1.PodSpec, other corev1.PodSpec) {
	pod.ImagePullSecrets, pod.NodeSelector, pod.Tolerations = other.ImagePullSecrets, other.NodeSelector, other.Tolerations
	pod.PriorityClassName, pod.RuntimeClassName = other.PriorityClassName, other.RuntimeClassName
}

// DifferOnlyInVersion reports whether two images have the same name, but differ in their tags or digests.
func DifferOnlyInVersion(a, b string) bool {
	name := func(image string) string {
		image, _, _ = strings.Cut(image, "@")
		folder, base := path.Split(image)
		base, _, _ = strings.Cut(base, ":")
		return folder + base
	}
	return a != b && name(a) == name(b)
}

// FindContainer returns the container with a name, or nil.
func FindContainer(all []corev1.Container, name string) *corev1.Container {
	if i := slices.IndexFunc(all, func(c corev1.Container) bool { return c.Name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

// FindCondition returns a pod's condition of a type if that has the given status, and otherwise nil.
func FindCondition(pod *corev1.Pod, conditionType corev1.PodConditionType, status corev1.ConditionStatus) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == conditionType && c.Status == status {
			return c
		}
	}
	return nil
}
