package profile

import (
	"math"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

// advised is what one container gets.
type advised struct {
	container string
	limited   [model.Resources]estimator.Limited
}

// targets were recommended last.
type targets map[string][model.Resources]float64

// advise recommends for all containers.
func (h *history) advise(now time.Time, p *v1alpha1.WorkloadProfile, c choice) (all []advised) {
	if h.published == nil {
		h.published = published(&p.Status)
	}
	for _, name := range h.names() {
		var previous [model.Resources]estimator.Published
		for r := range model.Resources {
			previous[r] = estimator.Published{Target: h.published[name][r], Doubt: c.unknown}
		}
		all = append(all, advised{name, estimator.Advise(h.containers[name], c.algorithm, &p.Spec, name, now, previous)})
	}
	return all
}

// published reads the targets from a status: what was recommended before a restart is not decreased for want of data after it.
func published(s *v1alpha1.WorkloadProfileStatus) targets {
	all := targets{}
	for i := range s.Containers {
		c := &s.Containers[i]
		all[c.Name] = [model.Resources]float64{number(model.CPU, c.CPU.Target), number(model.Memory, c.Memory.Target)}
	}
	return all
}

// publish remembers what was told.
func (h *history) publish(advice []advised) {
	for _, a := range advice {
		h.published[a.container] = [model.Resources]float64{a.limited[model.CPU].Target, a.limited[model.Memory].Target}
	}
}

// differs from what was told.
func (h *history) differs(advice []advised) bool {
	for _, a := range advice {
		for r, l := range a.limited {
			if l.Target != h.published[a.container][r] {
				return true
			}
		}
	}
	return false
}

// Changes of a statistic up to these sizes wait for the periodic status write.
const (
	cpuDrift, minCPUDrift       = 0.1, 10       // share, and millicores
	memoryDrift, minMemoryDrift = 0.05, 1 << 20 // share, and bytes
)

// statisticsChanged reports whether a statistic that sets requests has moved away from its value in the status.
func (h *history) statisticsChanged(s *v1alpha1.WorkloadProfileStatus, now time.Time, advice []advised) bool {
	for i := range s.Containers {
		stored := &s.Containers[i]
		if !slices.ContainsFunc(advice, func(a advised) bool { return a.container == stored.Name }) {
			continue
		}
		c := h.containers[stored.Name]
		cpu, memory := c.Summary(model.CPU, now), c.Summary(model.Memory, now)
		storedCPU := number(model.CPU, stored.CPU.Mean) + number(model.CPU, stored.CPU.StdDev)
		storedMemory := number(model.Memory, stored.Memory.Usual)
		// A field that is unset waits too, so that an upgrade does not write all profiles in every pass until the CRD has it.
		if stored.CPU.StdDev != nil && math.Abs(cpu.Mean+cpu.StdDev-storedCPU) > max(cpuDrift*storedCPU, minCPUDrift) ||
			stored.Memory.Usual != nil && math.Abs(memory.Usual-storedMemory) > max(memoryDrift*storedMemory, minMemoryDrift) {
			return true
		}
	}
	return false
}

// number is a quantity in the model's unit; 0 if there is none.
func number(r model.Resource, q *resource.Quantity) float64 {
	switch {
	case q == nil:
		return 0
	case r == model.CPU:
		return float64(q.MilliValue())
	}
	return float64(q.Value())
}

// amount is a quantity of so much; memory in whole MiB where that is exact enough to read.
func amount(r model.Resource, n float64) *resource.Quantity {
	switch {
	case r == model.CPU:
		return resource.NewMilliQuantity(int64(math.Ceil(n)), resource.DecimalSI)
	case n >= 1<<20:
		return resource.NewQuantity(int64(math.Ceil(n/(1<<20)))<<20, resource.BinarySI)
	}
	return resource.NewQuantity(int64(math.Ceil(n)), resource.BinarySI)
}

// reason in a person's words.
func reasonFor(l estimator.Limited) string {
	return strings.Join(append([]string{l.Reason}, l.Why...), "; ")
}

// sized is a container's size with other requests. Limits keep their proportion, and what is not written stays unwritten, so that the QoS class stays. A kill
// is a matter of the limit: it raises the request only where that is the limit, or where there is none.
func sized(now corev1.ResourceRequirements, a advised) (size v1alpha1.Size) {
	for r, name := range map[model.Resource]corev1.ResourceName{model.CPU: corev1.ResourceCPU, model.Memory: corev1.ResourceMemory} {
		l := a.limited[r]
		request, requested := now.Requests[name]
		limit, limited := now.Limits[name]
		if l.Target == 0 || !requested && !limited {
			continue
		}
		share, base := 1.0, l.Target // a limit alone is its own request
		if requested && limited && !request.IsZero() {
			share = max(1, number(r, &limit)/number(r, &request))
		}
		if share > 1 && l.Usual > 0 {
			base = min(l.Usual, l.Target)
		}
		into(&size.Requests, r, amount(r, base))
		if limited {
			into(&size.Limits, r, amount(r, max(l.Target, base*share)))
		}
	}
	return size
}

func into(q *v1alpha1.Quantities, r model.Resource, n *resource.Quantity) {
	if r == model.CPU {
		q.CPU = n
		return
	}
	q.Memory = n
}

// asks is what the workload's containers of the name ask for now; nothing if it has no pod.
func asks(t target, container string) (now corev1.ResourceRequirements) {
	var newest *corev1.Pod
	for _, pod := range t.pods {
		if newest == nil || newest.CreationTimestamp.Before(&pod.CreationTimestamp) {
			newest = pod
		}
	}
	if newest == nil {
		return now
	}
	for _, c := range newest.Spec.Containers {
		if c.Name == container {
			return c.Resources
		}
	}
	return now
}
