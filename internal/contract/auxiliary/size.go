package auxiliary

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/units"
)

const (
	defaultLimit     = 256 << 20
	etcdGatewayLimit = 128 << 20
)

// InitialSize returns the container's resources before any autoscaling. memoryLimit is the user's, and may be nil.
func (c Component) InitialSize(memoryLimit *resource.Quantity) corev1.ResourceRequirements {
	cpu, request, limit := "50m", "64Mi", resource.NewQuantity(defaultLimit, resource.BinarySI)
	switch {
	case c.Sidecar:
		cpu, request = "10m", "32Mi"
	case c.Backup != "", c.Extra:
		cpu = "20m"
	default: // an etcd gateway
		limit.Set(etcdGatewayLimit)
	}
	if memoryLimit != nil && (!c.Extra || memoryLimit.Value() >= MinExtraMemory) { // Ignore a limit that is too low.
		limit = memoryLimit
	}
	return capRequests(corev1.ResourceRequirements{
		Requests: corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(request),
		},
		Limits: corev1.ResourceList{corev1.ResourceMemory: limit.DeepCopy()},
	})
}

// Size returns the initial resources, overridden by the amounts in the tenant's spec.sizing.
func (c Component) Size(t *v1alpha1.TenantCluster, initial corev1.ResourceRequirements) corev1.ResourceRequirements {
	sizing, _ := t.Spec.Sizing.Auxiliary.Lookup(c.Name)
	override, size := sizing.Resources, *initial.DeepCopy()
	size.Requests, size.Limits = overlay(size.Requests, override.Requests), overlay(size.Limits, override.Limits)
	if override.Limits.Memory == nil && size.Requests.Memory().Cmp(*size.Limits.Memory()) > 0 {
		size.Limits[corev1.ResourceMemory] = *size.Requests.Memory()
	}
	return capRequests(KeepInitialLimit(size, initial))
}

// KeepInitialLimit raises a size's memory limit to the initial limit, so that a user's increase of the initial limit
// overrides an earlier scaling decision.
func KeepInitialLimit(size, initial corev1.ResourceRequirements) corev1.ResourceRequirements {
	if initialLimit := initial.Limits.Memory(); size.Limits.Memory().Cmp(*initialLimit) < 0 {
		size.Limits[corev1.ResourceMemory] = *initialLimit
	}
	return size
}

func overlay(list corev1.ResourceList, override v1alpha1.Quantities) corev1.ResourceList {
	if list == nil {
		list = corev1.ResourceList{}
	}
	if override.CPU != nil && override.CPU.Sign() > 0 {
		list[corev1.ResourceCPU] = override.CPU.DeepCopy()
	}
	if override.Memory != nil && override.Memory.Sign() > 0 {
		list[corev1.ResourceMemory] = override.Memory.DeepCopy()
	}
	return list
}

func capRequests(size corev1.ResourceRequirements) corev1.ResourceRequirements {
	for name, limit := range size.Limits {
		if request := size.Requests[name]; request.Cmp(limit) > 0 {
			size.Requests[name] = limit
		}
	}
	return size
}

// GoMemLimit is a sidecar's GOMEMLIMIT at a memory limit.
func (c Component) GoMemLimit(limit int64) string {
	switch {
	case c.Name == APIGateway:
		return strconv.FormatInt(limit/4*3, 10)
	case limit == defaultLimit:
		return "200MiB" // Any other string would change the pod template, and restart the pods.
	}
	return strconv.FormatInt(units.GoMemLimit(limit), 10)
}

// NeedsRestart reports whether the process reads its memory limit only at startup. Metapilot's own binaries reread it
// from their cgroup.
func (c Component) NeedsRestart() bool { return c.Name == TunnelServer }
