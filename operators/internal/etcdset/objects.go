package etcdset

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// Ports are the ports of a member, by name.
var Ports = map[string]int32{"client": etcdnames.ClientPort, "peer": etcdnames.PeerPort, "metrics": etcdnames.MetricsPort}

// LivenessPath skips etcd's read check, which a defragmentation blocks for longer than the probe waits.
const LivenessPath = "/livez?exclude=serializable_read"

// Set renders the objects of one cluster.
type Set struct {
	// Meta is the metadata of the StatefulSet, the headless Service and the PodDisruptionBudget.
	Meta     metav1.ObjectMeta
	Selector map[string]string
	// Deployed is the spec of the existing StatefulSet, or nil.
	Deployed *appsv1.StatefulSetSpec
}

// StatefulSet returns the StatefulSet. It uses OnDelete, because package disruption chooses which member restarts. An
// existing one keeps its immutable fields, so the membership controller expands the claims directly.
func (s Set) StatefulSet(replicas int32, pods corev1.PodTemplateSpec, claims ...corev1.PersistentVolumeClaim) *appsv1.StatefulSet {
	set := &appsv1.StatefulSet{
		APIVersion: "apps/v1", Kind: "StatefulSet", ObjectMeta: *s.Meta.DeepCopy(),
		Spec: appsv1.StatefulSetSpec{
			Replicas: &replicas, ServiceName: s.Meta.Name, Selector: &metav1.LabelSelector{MatchLabels: s.Selector},
			PodManagementPolicy: appsv1.ParallelPodManagement, Template: pods, VolumeClaimTemplates: claims,
			UpdateStrategy: appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType},
		},
	}
	if d := s.Deployed; d != nil {
		set.Spec.VolumeClaimTemplates = d.VolumeClaimTemplates
		set.Spec.PodManagementPolicy = cmp.Or(d.PodManagementPolicy, set.Spec.PodManagementPolicy)
	}
	return set
}

// Service returns a Service with the named Ports. A headless one publishes unready members, so they find each other.
func (s Set) Service(headless bool, ports ...string) *corev1.Service {
	service := &corev1.Service{APIVersion: "v1", Kind: "Service", ObjectMeta: *s.Meta.DeepCopy()}
	service.Spec.Selector = s.Selector
	if headless {
		service.Spec.ClusterIP, service.Spec.PublishNotReadyAddresses = corev1.ClusterIPNone, true
	}
	for _, name := range ports {
		service.Spec.Ports = append(service.Spec.Ports,
			corev1.ServicePort{Name: name, Port: Ports[name], TargetPort: intstr.FromString(name), Protocol: corev1.ProtocolTCP})
	}
	return service
}

// Budget returns the PodDisruptionBudget. It uses a count, since a percentage would apply to the pods that are left.
func (s Set) Budget(minAvailable int32) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{
		APIVersion: "policy/v1", Kind: "PodDisruptionBudget", ObjectMeta: *s.Meta.DeepCopy(),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: new(intstr.FromInt32(minAvailable)), Selector: &metav1.LabelSelector{MatchLabels: s.Selector},
			UnhealthyPodEvictionPolicy: new(policyv1.IfHealthyBudget),
		},
	}
}

// Claim is a member's volume, or the template of one.
func Claim(meta metav1.ObjectMeta, storage v1alpha1.EtcdStorage) corev1.PersistentVolumeClaim {
	claim := corev1.PersistentVolumeClaim{
		APIVersion: "v1", Kind: "PersistentVolumeClaim", ObjectMeta: meta,
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: storage.Size}},
		},
	}
	if storage.Class != "" {
		claim.Spec.StorageClassName = &storage.Class
	}
	return claim
}

// Container runs etcd with the resources of a standalone cluster, and the named Ports.
func Container(image string, args []string, r v1alpha1.Resources, ports ...string) corev1.Container {
	c := corev1.Container{
		Name: etcdnames.Container, Image: image, ImagePullPolicy: corev1.PullIfNotPresent, Command: []string{"etcd"}, Args: args,
		Resources:       corev1.ResourceRequirements{Requests: corev1.ResourceList{}, Limits: corev1.ResourceList{}},
		SecurityContext: podspec.ContainerSecurity(), TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts: []corev1.VolumeMount{{Name: etcdnames.DataVolume, MountPath: etcdnames.MountPath}},
	}
	set := func(name corev1.ResourceName, request, limit *resource.Quantity, fallback resource.Quantity) {
		if limit != nil {
			c.Resources.Limits[name] = *limit
			if limit.Cmp(fallback) < 0 {
				fallback = *limit
			}
		}
		c.Resources.Requests[name] = *cmp.Or(request, &fallback)
	}
	set(corev1.ResourceCPU, r.Requests.CPU, r.Limits.CPU, resource.MustParse("100m"))
	set(corev1.ResourceMemory, r.Requests.Memory, r.Limits.Memory, resource.MustParse("256Mi"))
	for _, name := range ports {
		c.Ports = append(c.Ports, corev1.ContainerPort{Name: name, ContainerPort: Ports[name], Protocol: corev1.ProtocolTCP})
	}
	return c
}

// specifiedAnnotation on a StatefulSet identifies the resources that its owner's spec gives etcd.
const specifiedAnnotation = "metapilot.io/specified-resources"

// IsScaled reports whether the cluster-scaler has written the resources of a StatefulSet, which may be nil.
func IsScaled(set *appsv1.StatefulSet) bool {
	return set != nil && slices.ContainsFunc(set.ManagedFields, func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == "cluster-scaler"
	})
}

// KeepScaledResources leaves the size of etcd to a ClusterScaler, until a user specifies another. The template's hash
// does not cover that size, because it reaches the pods in place.
func KeepScaledResources(set, deployed *appsv1.StatefulSet, specified v1alpha1.Resources) {
	metav1.SetMetaDataAnnotation(&set.ObjectMeta, specifiedAnnotation, Digest(specified))
	if !IsScaled(deployed) || deployed.Annotations[specifiedAnnotation] != Digest(specified) {
		return
	}
	set.Spec.Template = *set.Spec.Template.DeepCopy()
	if own, scaled := etcdContainer(&set.Spec.Template.Spec), etcdContainer(&deployed.Spec.Template.Spec); own != nil && scaled != nil {
		own.Resources = scaled.Resources
	}
}

func etcdContainer(pod *corev1.PodSpec) *corev1.Container {
	if i := slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return etcdnames.IsEtcd(c.Name) }); i >= 0 {
		return &pod.Containers[i]
	}
	return nil
}
