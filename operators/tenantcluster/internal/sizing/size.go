// Package sizing has the presets, the decided sizes of a tenant's components, and their stored form.
package sizing

import (
	"cmp"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Size holds a container's requests and limits. Its JSON form is stored in StoredSizes.
type Size struct {
	Requests, Limits Amounts
}

// Amounts are CPU and memory; a zero quantity stands for none.
type Amounts struct {
	CPU, Memory resource.Quantity
}

// presetS has the initial CPU request, memory request and memory limit: an idle tenant's usage plus headroom (see
// bench/README.md). The limit isolates tenants. CPU has none, to avoid throttling on an idle node.
var presetS = map[string]Size{
	tenant.Etcd:              NewSize("50m", "96Mi", "512Mi"),
	tenant.APIServer:         NewSize("100m", "320Mi", "1Gi"),
	tenant.ControllerManager: NewSize("30m", "96Mi", "512Mi"),
	tenant.Scheduler:         NewSize("20m", "64Mi", "256Mi"),
}

// EffectiveSize is the initial size overridden by spec.sizing. If a request exceeds its limit, spec.sizing wins.
func EffectiveSize(t *v1alpha1.TenantCluster, component string) Size {
	size, decided := InitialSize(t, tenant.KindOf(component)), decidedResources(t, component)
	size.Requests.override(decided.Requests)
	size.Limits.override(decided.Limits)
	size.Requests.CPU, size.Limits.CPU = resolveConflict(size.Requests.CPU, size.Limits.CPU, decided.Limits.CPU != nil)
	size.Requests.Memory, size.Limits.Memory = resolveConflict(size.Requests.Memory, size.Limits.Memory, decided.Limits.Memory != nil)
	return size
}

// PresetSize returns a component's size in preset S, whatever the tenant's preset.
func PresetSize(component string) Size { return presetS[tenant.KindOf(component)] }

// Equal reports whether two sizes have the same amounts, however they are written.
func (s Size) Equal(other Size) bool {
	return maps.EqualFunc(s.fields(), other.fields(), func(a, b *resource.Quantity) bool { return a.Equal(*b) })
}

func (s *Size) fields() map[string]*resource.Quantity {
	return map[string]*resource.Quantity{
		"requests.cpu": &s.Requests.CPU, "requests.memory": &s.Requests.Memory,
		"limits.cpu": &s.Limits.CPU, "limits.memory": &s.Limits.Memory,
	}
}

// complete reports whether the size has the amounts that the admission policy relies on.
func (s Size) complete() bool {
	return !s.Requests.CPU.IsZero() && !s.Requests.Memory.IsZero() && !s.Limits.Memory.IsZero()
}

// resolveConflict fixes a request above its limit: a limit from spec.sizing lowers the request, any other is raised.
func resolveConflict(request, limit resource.Quantity, limitDecided bool) (resource.Quantity, resource.Quantity) {
	switch {
	case limit.IsZero() || request.Cmp(limit) <= 0:
		return request, limit
	case limitDecided:
		return limit, limit
	}
	return request, request
}

func (a *Amounts) override(decided v1alpha1.Amounts) {
	a.CPU = *cmp.Or(decided.CPU, &a.CPU)
	a.Memory = *cmp.Or(decided.Memory, &a.Memory)
}

func decidedResources(t *v1alpha1.TenantCluster, component string) v1alpha1.Resources {
	if resource, isEtcd := v1alpha1.EtcdComponent(component); isEtcd {
		if s := t.Spec.Sizing.EtcdFor(resource); s != nil {
			return s.Resources
		}
	} else if s := tenant.DecidedSizing(t, component); s != nil {
		return s.Resources
	}
	return v1alpha1.Resources{}
}

// Requirements converts the size for a container.
func (s Size) Requirements() corev1.ResourceRequirements {
	return corev1.ResourceRequirements{Requests: s.Requests.list(), Limits: s.Limits.list()}
}

func (a Amounts) list() corev1.ResourceList {
	list := corev1.ResourceList{}
	if !a.CPU.IsZero() {
		list[corev1.ResourceCPU] = a.CPU
	}
	if !a.Memory.IsZero() {
		list[corev1.ResourceMemory] = a.Memory
	}
	return list
}
