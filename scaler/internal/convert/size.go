package convert

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// SizeToAPI converts a size. Amounts that are zero are left unset.
func SizeToAPI(s model.Size) v1alpha1.Size {
	return v1alpha1.Size{Requests: AmountsToAPI(s.Requests), Limits: AmountsToAPI(s.Limits), Replicas: int32(s.Replicas)}
}

// SizeFromAPI converts a size. Amounts that are unset become zero.
func SizeFromAPI(s v1alpha1.Size) model.Size {
	return model.Size{Requests: AmountsFromAPI(s.Requests), Limits: AmountsFromAPI(s.Limits), Replicas: int64(s.Replicas)}
}

// ResourcesToAPI converts a size to the form of TenantCluster.spec.sizing, which has no replica count.
func ResourcesToAPI(s model.Size) v1alpha1.Resources {
	return v1alpha1.Resources{
		Requests: v1alpha1.Amounts(AmountsToAPI(s.Requests)),
		Limits:   v1alpha1.Amounts(AmountsToAPI(s.Limits)),
	}
}

// ResourcesFromAPI converts the resources in TenantCluster.spec.sizing.
func ResourcesFromAPI(r v1alpha1.Resources) model.Size {
	return model.Size{
		Requests: AmountsFromAPI(v1alpha1.Quantities(r.Requests)),
		Limits:   AmountsFromAPI(v1alpha1.Quantities(r.Limits)),
	}
}

// AmountsToAPI converts CPU and memory. Amounts that are zero are left unset.
func AmountsToAPI(a model.Amounts) (out v1alpha1.Quantities) {
	if a.CPU > 0 {
		out.CPU = QuantityToAPI(model.CPU, a.CPU)
	}
	if a.Memory > 0 {
		out.Memory = QuantityToAPI(model.Memory, a.Memory)
	}
	return out
}

// AmountsFromAPI converts CPU to millicores and memory to bytes.
func AmountsFromAPI(q v1alpha1.Quantities) (out model.Amounts) {
	if q.CPU != nil {
		out.CPU = q.CPU.MilliValue()
	}
	if q.Memory != nil {
		out.Memory = q.Memory.Value()
	}
	return out
}

// QuantityToAPI converts an amount in the model's unit: millicores, bytes or replicas.
func QuantityToAPI(r model.Resource, amount int64) *resource.Quantity {
	switch r {
	case model.CPU:
		return resource.NewMilliQuantity(amount, resource.DecimalSI)
	case model.Replicas:
		return resource.NewQuantity(amount, resource.DecimalSI)
	default:
		return resource.NewQuantity(amount, resource.BinarySI)
	}
}

// maxAmount is more than any node has: 8 PiB, or as many millicores.
const maxAmount = 1 << 53

// QuantityFromAPI converts a quantity to the model's unit. It returns 0 if it is unset, negative or implausibly large.
func QuantityFromAPI(r model.Resource, q *resource.Quantity) (amount int64) {
	switch {
	case q == nil:
		return 0
	case r == model.CPU:
		amount = q.MilliValue()
	default:
		amount = q.Value()
	}
	if amount < 0 || amount > maxAmount {
		return 0
	}
	return amount
}

// Requirements converts resources to those of a container.
func Requirements(r v1alpha1.Resources) corev1.ResourceRequirements {
	return corev1.ResourceRequirements{Requests: resourceList(r.Requests), Limits: resourceList(r.Limits)}
}

// SizeToRequirements converts a size to the resources of a container.
func SizeToRequirements(s model.Size) corev1.ResourceRequirements {
	return Requirements(ResourcesToAPI(s))
}

// SizeFromRequirements converts the CPU and memory of a container.
func SizeFromRequirements(r *corev1.ResourceRequirements) model.Size {
	return model.Size{Requests: AmountsFromResourceList(r.Requests), Limits: AmountsFromResourceList(r.Limits)}
}

// AmountsFromResourceList converts the CPU and memory in a resource list.
func AmountsFromResourceList(l corev1.ResourceList) model.Amounts {
	return model.Amounts{CPU: l.Cpu().MilliValue(), Memory: l.Memory().Value()}
}

func resourceList(a v1alpha1.Amounts) corev1.ResourceList {
	list := corev1.ResourceList{}
	if a.CPU != nil {
		list[corev1.ResourceCPU] = *a.CPU
	}
	if a.Memory != nil {
		list[corev1.ResourceMemory] = *a.Memory
	}
	return list
}

// OverrideFromAPI returns a component's override, or the zero value if it has none or that has expired.
func OverrideFromAPI(cs *v1alpha1.ClusterScaler, component string, now time.Time) model.Override {
	for i := range cs.Spec.Overrides {
		if o := &cs.Spec.Overrides[i]; o.Name == component && o.Active(now) {
			floor := AmountsFromAPI(v1alpha1.Quantities{CPU: o.CPU, Memory: o.Memory})
			return model.Override{Amounts: floor, Reason: o.Reason}
		}
	}
	return model.Override{}
}
