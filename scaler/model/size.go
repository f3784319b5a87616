package model

import "math"

// Resource is a part of a size that is scaled independently.
type Resource string

// Resources. Size.Amount defines their values.
const (
	CPU      Resource = "cpu"
	Memory   Resource = "memory"
	Replicas Resource = "replicas"
	// MemoryRequest is scaled separately only where it is below the limit.
	MemoryRequest Resource = "memory-request"
)

// Amounts holds CPU in millicores and memory in bytes. Zero means unset.
type Amounts struct{ CPU, Memory int64 }

// MinAmounts are the smallest requests that the TenantCluster API accepts.
var MinAmounts = Amounts{CPU: 10, Memory: 32 << 20}

// Of returns the amount of a resource.
func (a Amounts) Of(r Resource) int64 {
	switch r {
	case CPU:
		return a.CPU
	case Memory, MemoryRequest:
		return a.Memory
	case Replicas:
	}
	return 0
}

// Size holds a container's requests and limits, and its replica count if that is autoscaled. All decisions use this
// type; scaler/internal/convert translates it to and from the API's.
type Size struct {
	Requests, Limits Amounts
	Replicas         int64
}

// Pod returns the size without its replica count.
func (s Size) Pod() Size {
	s.Replicas = 0
	return s
}

// ComparableTo returns s with the replica count of other if either has none, so that a comparison ignores it.
func (s Size) ComparableTo(other Size) Size {
	if s.Replicas == 0 || other.Replicas == 0 {
		s.Replicas = other.Replicas
	}
	return s
}

// Exceeds reports whether s has more CPU, memory or replicas than other.
func (s Size) Exceeds(other Size) bool {
	return s.Amount(CPU) > other.Amount(CPU) || s.Amount(Memory) > other.Amount(Memory) ||
		s.ComparableTo(other).Replicas > other.Replicas
}

// Amount returns the value that is scaled for a resource. For CPU that is the request. For Memory it is the limit, or
// the request if there is no limit. For MemoryRequest it is zero unless the request is below the limit.
func (s Size) Amount(r Resource) int64 {
	switch {
	case r == Replicas:
		return s.Replicas
	case r == MemoryRequest && s.Limits.Memory <= s.Requests.Memory:
		return 0
	case r == Memory && s.Limits.Memory > 0:
		return s.Limits.Memory
	}
	return s.Requests.Of(r)
}

// With returns the size with a new Amount for a resource, and preserves the QoS class.
//
// A higher memory limit raises the request to minRequest. A lower one reduces it in proportion, but not below
// minRequest or MinAmounts.
func (s Size) With(r Resource, amount, minRequest int64) Size {
	switch r {
	case CPU:
		s.Requests.CPU, s.Limits.CPU = amount, scaledLimit(s.Requests.CPU, s.Limits.CPU, amount)
		return s
	case Replicas:
		s.Replicas = amount
		return s
	case MemoryRequest:
		s.Requests.Memory = min(max(amount, MinAmounts.Memory), s.Limits.Memory-mib)
		return s
	case Memory:
	}
	switch s.Limits.Memory {
	case 0, s.Requests.Memory:
		s.Requests.Memory, s.Limits.Memory = amount, scaledLimit(s.Requests.Memory, s.Limits.Memory, amount)
	default: // the request stays below the limit, or a pod might change its QoS class
		request := max(s.Requests.Memory, minRequest)
		if amount < s.Limits.Memory {
			scaled := float64(s.Requests.Memory) * float64(amount) / float64(s.Limits.Memory)
			request = min(s.Requests.Memory, max((int64(scaled)+mib-1)/mib*mib, minRequest, MinAmounts.Memory))
		}
		s.Requests.Memory, s.Limits.Memory = min(request, amount-mib), amount
	}
	return s
}

// mib is the unit of memory requests, and their minimum distance from a higher limit.
const mib = 1 << 20

// scaledLimit returns the new limit for a request that changes to next, keeping the ratio of limit to request.
func scaledLimit(request, limit, next int64) int64 {
	if limit == 0 || request == 0 {
		return limit
	}
	return int64(math.Round(float64(limit) * float64(next) / float64(request)))
}

// Max returns the larger amount of each resource.
func (a Amounts) Max(b Amounts) Amounts {
	return Amounts{CPU: max(a.CPU, b.CPU), Memory: max(a.Memory, b.Memory)}
}
