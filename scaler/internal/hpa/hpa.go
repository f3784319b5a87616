// Package hpa finds the HorizontalPodAutoscalers whose decisions depend on a container's requests.
package hpa

import (
	"fmt"
	"strings"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/metapilot/metapilot/scaler/model"
)

// Find returns the autoscalers of a workload that have a Utilization target for the pod or for this container.
func Find(all []autoscalingv2.HorizontalPodAutoscaler, kind, name, container string) (found model.Autoscalers) {
	for i := range all {
		hpa := &all[i]
		if ref := &hpa.Spec.ScaleTargetRef; ref.Kind != kind || ref.Name != name {
			continue
		}
		for j := range hpa.Spec.Metrics {
			if r := utilizationOf(&hpa.Spec.Metrics[j], container); r == corev1.ResourceCPU {
				found.CPU = max(found.CPU, hpa.Name) // max makes the result independent of list order
			} else if r == corev1.ResourceMemory {
				found.Memory = max(found.Memory, hpa.Name)
			}
		}
	}
	return found
}

// utilizationOf returns the resource whose utilization the metric measures against this container's request, or "".
func utilizationOf(m *autoscalingv2.MetricSpec, container string) corev1.ResourceName {
	if r := m.Resource; r != nil && r.Target.AverageUtilization != nil {
		return r.Name
	}
	if r := m.ContainerResource; r != nil && r.Container == container && r.Target.AverageUtilization != nil {
		return r.Name
	}
	return ""
}

// Describe returns a status message about the requests that are not changed because of an HPA, or "".
func Describe(a model.Autoscalers) string {
	var parts []string
	const text = "HorizontalPodAutoscaler %s scales on %s utilization, so the %[2]s request is not changed"
	if a.CPU != "" {
		parts = append(parts, fmt.Sprintf(text, a.CPU, "CPU"))
	}
	if a.Memory != "" {
		parts = append(parts, fmt.Sprintf(text, a.Memory, "memory")+" except by an emergency scale-up")
	}
	return strings.Join(parts, "; ")
}

// Trim keeps only what Find reads.
func Trim(hpa *autoscalingv2.HorizontalPodAutoscaler) *autoscalingv2.HorizontalPodAutoscaler {
	return &autoscalingv2.HorizontalPodAutoscaler{
		TypeMeta:  hpa.TypeMeta,
		Namespace: hpa.Namespace, Name: hpa.Name, UID: hpa.UID, ResourceVersion: hpa.ResourceVersion,
		Spec: autoscalingv2.HorizontalPodAutoscalerSpec{ScaleTargetRef: hpa.Spec.ScaleTargetRef, Metrics: hpa.Spec.Metrics},
	}
}

// Changed reports whether an update changed what Find reads.
func Changed(e event.UpdateEvent) bool {
	before, ok := e.ObjectOld.(*autoscalingv2.HorizontalPodAutoscaler)
	after, _ := e.ObjectNew.(*autoscalingv2.HorizontalPodAutoscaler)
	return !ok || !equality.Semantic.DeepEqual(before.Spec, after.Spec)
}
