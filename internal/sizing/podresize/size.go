package podresize

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// Complete returns size plus the CPU and memory amounts that it leaves unset and the container has, such as the
// defaults of a LimitRange. A boosted container keeps its CPU request. The argument is not modified.
func Complete(size corev1.ResourceRequirements, pod *corev1.Pod, container string) corev1.ResourceRequirements {
	c := Container(pod, container)
	if c == nil {
		return size
	}
	size = overlay(c.Resources, size)
	if has := c.Resources.Requests.Cpu(); has.Cmp(*size.Requests.Cpu()) > 0 && BoostedFrom(pod, container) > 0 {
		size.Requests[corev1.ResourceCPU] = *has
	}
	return size
}

// Matches reports whether have agrees with every CPU and memory amount that size sets.
func Matches(have, size corev1.ResourceRequirements) bool {
	return equalRequirements(have, overlay(have, size))
}

// overlay returns the CPU and memory of size, and those of base where size has none.
func overlay(base, size corev1.ResourceRequirements) corev1.ResourceRequirements {
	merge := func(lists ...corev1.ResourceList) corev1.ResourceList {
		merged := corev1.ResourceList{}
		for _, list := range lists {
			for _, name := range sizedResources {
				if amount := list[name]; !amount.IsZero() {
					merged[name] = amount.DeepCopy()
				}
			}
		}
		return merged
	}
	return corev1.ResourceRequirements{Requests: merge(base.Requests, size.Requests), Limits: merge(base.Limits, size.Limits)}
}

// Describe formats a size for messages, such as "requests.cpu=50m, limits.memory=512Mi".
func Describe(size corev1.ResourceRequirements) string {
	var parts []string
	add := func(kind string, list corev1.ResourceList) {
		for _, name := range sizedResources {
			if amount := list[name]; !amount.IsZero() {
				parts = append(parts, fmt.Sprintf("%s.%s=%s", kind, name, &amount))
			}
		}
	}
	add("requests", size.Requests)
	add("limits", size.Limits)
	if len(parts) == 0 {
		return "no requests or limits"
	}
	return strings.Join(parts, ", ")
}

func sizeKey(r corev1.ResourceRequirements) string {
	return fmt.Sprintf("%d/%d/%d/%d",
		r.Requests.Cpu().MilliValue(), r.Requests.Memory().Value(), r.Limits.Cpu().MilliValue(), r.Limits.Memory().Value())
}
