package podresize

import (
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Template returns the pod template of a Deployment or StatefulSet.
func Template(workload client.Object) *corev1.PodTemplateSpec {
	switch w := workload.(type) {
	case *appsv1.StatefulSet:
		return &w.Spec.Template
	case *appsv1.Deployment:
		return &w.Spec.Template
	}
	return &corev1.PodTemplateSpec{}
}

// TemplateContainer points into the workload's template; nil if that has no such container or native sidecar.
func TemplateContainer(workload client.Object, name string) *corev1.Container {
	return Container(&corev1.Pod{Spec: Template(workload).Spec}, name)
}

// Kind returns "Deployment" or "StatefulSet".
func Kind(workload client.Object) string {
	if _, ok := workload.(*appsv1.StatefulSet); ok {
		return "StatefulSet"
	}
	return "Deployment"
}
