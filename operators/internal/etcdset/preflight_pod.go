package etcdset

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// PreflightPod starts an empty etcd of one member with a member's image, flags and placement, and is ready if that works.
// A member must stop before its replacement starts, so a rollout cannot find that out safely. The member's writable
// volumes are empty in the pod. If the member has no volumes for its certificates and files, the pod does without. It prefers
// the node of one of the peers, whose replacement then finds the image already pulled.
func PreflightPod(meta metav1.ObjectMeta, member corev1.PodSpec, peers map[string]string) *corev1.Pod {
	pod := CheckPod(meta, member)
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, "cluster-autoscaler.kubernetes.io/safe-to-evict", "true") // despite the emptyDir
	if len(peers) > 0 {
		pod.Spec.Affinity.PodAffinity = &corev1.PodAffinity{
			PreferredDuringSchedulingIgnoredDuringExecution: podspec.Preferences(peers, corev1.LabelHostname),
		}
	}
	etcd := &pod.Spec.Containers[0]
	var missing []string
	for _, mount := range member.Containers[0].VolumeMounts {
		isMounted := func(v corev1.Volume) bool { return v.Name == mount.Name }
		volume := podspec.EmptyDir(mount.Name)
		if i := slices.IndexFunc(member.Volumes, isMounted); mount.ReadOnly && i >= 0 {
			volume = member.Volumes[i]
		} else if mount.ReadOnly {
			missing = append(missing, mount.MountPath)
			continue
		}
		etcd.VolumeMounts = append(etcd.VolumeMounts, mount)
		if !slices.ContainsFunc(pod.Spec.Volumes, isMounted) {
			pod.Spec.Volumes = append(pod.Spec.Volumes, volume)
		}
	}
	etcd.Args = etcdflags.Preflight(member.Containers[0].Args, missing)
	etcd.ReadinessProbe = &corev1.Probe{
		HTTPGet: &corev1.HTTPGetAction{Path: "/health", Port: intstr.FromInt32(etcdnames.MetricsPort)}, PeriodSeconds: 1, TimeoutSeconds: 10,
	}
	return pod
}

// CompletingPreflightPod is a PreflightPod that completes once etcd is healthy, because etcd is the sidecar of a CheckPod.
// So its result can be kept for days, while it uses no quota and delays no drain.
func CompletingPreflightPod(meta metav1.ObjectMeta, member corev1.PodSpec) *corev1.Pod {
	pod := PreflightPod(meta, member, nil)
	etcd := pod.Spec.Containers[0]
	etcd.Name, etcd.RestartPolicy = "preflight", new(corev1.ContainerRestartPolicyAlways)
	etcd.StartupProbe, etcd.ReadinessProbe = etcd.ReadinessProbe, nil
	etcd.StartupProbe.FailureThreshold = int32(startTimeout.Seconds())
	pod.Spec.InitContainers, pod.Spec.Containers = []corev1.Container{etcd}, CheckPod(meta, member).Spec.Containers
	half := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("5m"), corev1.ResourceMemory: resource.MustParse("16Mi")}
	pod.Spec.InitContainers[0].Resources.Requests, pod.Spec.Containers[0].Resources.Requests = half, half // to fit the same quota
	return pod
}

// CheckPod runs the first container of a pod with its flags and --version, which parses them all and exits without
// touching a file.
func CheckPod(meta metav1.ObjectMeta, like corev1.PodSpec) *corev1.Pod {
	c := like.Containers[0]
	pod := &corev1.Pod{APIVersion: "v1", Kind: "Pod", ObjectMeta: meta, Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyOnFailure, TerminationGracePeriodSeconds: new(int64(1)),
		AutomountServiceAccountToken: like.AutomountServiceAccountToken, EnableServiceLinks: like.EnableServiceLinks,
		SecurityContext: like.SecurityContext, Affinity: &corev1.Affinity{},
		Containers: []corev1.Container{{
			Name: c.Name, Image: c.Image, ImagePullPolicy: c.ImagePullPolicy, Command: c.Command,
			Args: append(slices.Clone(c.Args), "--version"), Env: c.Env, SecurityContext: c.SecurityContext,
			TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
			Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: resource.MustParse("32Mi")},
				Limits:   corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi")},
			},
		}},
	}}
	podspec.PlaceLike(&pod.Spec, like)
	if labels := requiredNodeLabels(like); len(labels) > 0 {
		pod.Spec.Affinity.NodeAffinity = &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
			NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: labels}},
		}}
	}
	return pod
}

// requiredNodeLabels are those that the pod's required spread constraints need.
func requiredNodeLabels(pod corev1.PodSpec) (all []corev1.NodeSelectorRequirement) {
	for _, c := range pod.TopologySpreadConstraints {
		if c.WhenUnsatisfiable == corev1.DoNotSchedule {
			all = append(all, corev1.NodeSelectorRequirement{Key: c.TopologyKey, Operator: corev1.NodeSelectorOpExists})
		}
	}
	return all
}
