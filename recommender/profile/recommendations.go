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

// containerRecommendation is the recommendation for one container.
type containerRecommendation struct {
	container  string
	byResource [model.Resources]estimator.BoundedRecommendation
}

// containerTargets holds recommended amounts by container name.
type containerTargets map[string][model.Resources]float64

// recommend computes the recommendation of each container.
func (h *history) recommend(now time.Time, p *v1alpha1.WorkloadProfile, c algorithmChoice) (all []containerRecommendation) {
	if h.published == nil {
		h.published = targetsFromStatus(&p.Status)
	}
	for _, name := range h.names() {
		var previous [model.Resources]estimator.Published // A target does not decrease while its Doubt is set.
		for r := range model.Resources {
			previous[r] = estimator.Published{Target: h.published[name][r], Doubt: c.unknownAlgorithm}
		}
		all = append(all, containerRecommendation{name, estimator.Advise(h.containers[name], c.algorithm, &p.Spec, name, now, previous)})
	}
	return all
}

// targetsFromStatus recovers the published targets, so that missing data cannot lower them after a restart.
func targetsFromStatus(s *v1alpha1.WorkloadProfileStatus) containerTargets {
	all := containerTargets{}
	for i := range s.Containers {
		c := &s.Containers[i]
		all[c.Name] = [model.Resources]float64{fromQuantity(model.CPU, c.CPU.Target), fromQuantity(model.Memory, c.Memory.Target)}
	}
	return all
}

func (h *history) recordPublished(recs []containerRecommendation) {
	for _, rec := range recs {
		h.published[rec.container] = [model.Resources]float64{rec.byResource[model.CPU].Target, rec.byResource[model.Memory].Target}
	}
}

func (h *history) targetsChanged(recs []containerRecommendation) bool {
	for _, rec := range recs {
		for r, bounded := range rec.byResource {
			if bounded.Target != h.published[rec.container][r] {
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

// statisticsChanged reports whether a statistic from which requests are derived has drifted from its status value.
func (h *history) statisticsChanged(s *v1alpha1.WorkloadProfileStatus, now time.Time, recs []containerRecommendation) bool {
	for i := range s.Containers {
		stored := &s.Containers[i]
		if !slices.ContainsFunc(recs, func(rec containerRecommendation) bool { return rec.container == stored.Name }) {
			continue
		}
		c := h.containers[stored.Name]
		cpu, memory := c.Summary(model.CPU, now), c.Summary(model.Memory, now)
		storedCPU := fromQuantity(model.CPU, stored.CPU.Mean) + fromQuantity(model.CPU, stored.CPU.StdDev)
		storedMemory := fromQuantity(model.Memory, stored.Memory.Usual)
		// Unset fields are skipped. Otherwise every pass would write all profiles while the CRD lacks the field.
		if stored.CPU.StdDev != nil && math.Abs(cpu.Mean+cpu.StdDev-storedCPU) > max(cpuDrift*storedCPU, minCPUDrift) ||
			stored.Memory.Usual != nil && math.Abs(memory.Usual-storedMemory) > max(memoryDrift*storedMemory, minMemoryDrift) {
			return true
		}
	}
	return false
}

// fromQuantity converts to millicores or bytes. It returns 0 for nil.
func fromQuantity(r model.Resource, q *resource.Quantity) float64 {
	switch {
	case q == nil:
		return 0
	case r == model.CPU:
		return float64(q.MilliValue())
	}
	return float64(q.Value())
}

// toQuantity converts from millicores or bytes. Memory of 1 MiB or more is rounded up to whole MiB.
func toQuantity(r model.Resource, n float64) *resource.Quantity {
	switch {
	case r == model.CPU:
		return resource.NewMilliQuantity(int64(math.Ceil(n)), resource.DecimalSI)
	case n >= 1<<20:
		return resource.NewQuantity(int64(math.Ceil(n/(1<<20)))<<20, resource.BinarySI)
	}
	return resource.NewQuantity(int64(math.Ceil(n)), resource.BinarySI)
}

func reasonFor(bounded estimator.BoundedRecommendation) string {
	return strings.Join(append([]string{bounded.Reason}, bounded.Why...), "; ")
}

// recommendedSize applies a recommendation to a container's resources. Limits keep their ratio and unset resources stay unset,
// which preserves the QoS class. The OOM floor raises the request only if there is no higher limit.
func recommendedSize(current corev1.ResourceRequirements, rec containerRecommendation) (size v1alpha1.Size) {
	for r, name := range map[model.Resource]corev1.ResourceName{model.CPU: corev1.ResourceCPU, model.Memory: corev1.ResourceMemory} {
		bounded := rec.byResource[r]
		request, requested := current.Requests[name]
		limit, limited := current.Limits[name]
		if bounded.Target == 0 || !requested && !limited {
			continue
		}
		limitRatio, base := 1.0, bounded.Target // The request defaults to the limit.
		if requested && limited && !request.IsZero() {
			limitRatio = max(1, fromQuantity(r, &limit)/fromQuantity(r, &request))
		}
		if limitRatio > 1 && bounded.Usual > 0 {
			base = min(bounded.Usual, bounded.Target)
		}
		setQuantity(&size.Requests, r, toQuantity(r, base))
		if limited {
			setQuantity(&size.Limits, r, toQuantity(r, max(bounded.Target, base*limitRatio)))
		}
	}
	return size
}

func setQuantity(q *v1alpha1.Quantities, r model.Resource, n *resource.Quantity) {
	if r == model.CPU {
		q.CPU = n
		return
	}
	q.Memory = n
}

// currentResources returns the container's resources in the workload's newest pod, if there is one.
func currentResources(t target, container string) (current corev1.ResourceRequirements) {
	if len(t.pods) == 0 {
		return current
	}
	newest := slices.MaxFunc(t.pods, func(a, b *corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	for _, c := range newest.Spec.Containers {
		if c.Name == container {
			return c.Resources
		}
	}
	return current
}
