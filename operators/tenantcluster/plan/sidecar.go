package plan

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/internal/contract/auxiliary"
)

// sizeSidecar sets the resources and GOMEMLIMIT of a sidecar in the API server's pod template. As for the API server
// itself, that is the initial size unless no admission policy sizes pods.
func sizeSidecar(o Observed, c Config, container *corev1.Container, memoryLimit *resource.Quantity) {
	sidecar := auxiliary.Sidecar(container.Name)
	size := sidecar.InitialSize(memoryLimit)
	if stored, found := o.Sizing.Stored[sidecar.Name]; c.SizeInTemplate && found {
		size = stored.Size.requirements()
	} else if c.SizeInTemplate {
		size = sidecar.Size(o.Tenant, size)
	}
	softLimit := corev1.EnvVar{Name: goMemLimit, Value: sidecar.GoMemLimit(size.Limits.Memory().Value())}
	container.Resources, container.Env = size, append([]corev1.EnvVar{softLimit}, container.Env...)
}
