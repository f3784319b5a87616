package plan

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
)

// sizeSidecar sets the resources and GOMEMLIMIT of a sidecar in the API server's pod template.
func sizeSidecar(o Observed, c Config, container *corev1.Container, memoryLimit *resource.Quantity) {
	sidecar := auxiliary.Sidecar(container.Name)
	size := auxiliarySize(o, c, sidecar, memoryLimit)
	softLimit := corev1.EnvVar{Name: sizing.GoMemLimit, Value: sidecar.GoMemLimit(size.Limits.Memory().Value())}
	container.Resources, container.Env = size, append([]corev1.EnvVar{softLimit}, container.Env...)
}

// auxiliarySize is the size in a pod template: the initial one, unless no admission policy sizes pods.
func auxiliarySize(o Observed, c Config, component auxiliary.Component, memoryLimit *resource.Quantity) corev1.ResourceRequirements {
	initial := component.InitialSize(memoryLimit)
	if !c.SizeInTemplate {
		return initial
	}
	if stored, found := o.Sizing.Stored[component.Name]; found {
		return stored.Size.Requirements()
	}
	return component.Size(o.Tenant, initial)
}

// Sizing is the ConfigMap with the decided size of each component's pods.
func Sizing(t *v1alpha1.TenantCluster) *corev1.ConfigMap {
	decided := StoredSizes{}
	for _, component := range ComponentsOf(t) {
		decided[component] = StoredSize{Size: EffectiveSize(t, component)}
	}
	return decided.ConfigMap(t)
}
