package placement

// Resource is something of which a node has a limited amount.
type Resource int

// The resources that the scheduler accounts for.
const (
	CPU    Resource = iota // millicores
	Memory                 // bytes
	Pods
	Volumes
	resourceCount
)

func (r Resource) String() string { return [...]string{"CPU", "memory", "pods", "volumes"}[r] }

// Resources has an amount of each Resource.
type Resources [resourceCount]int64

func (a *Resources) add(b *Resources, times int64) {
	for r := range a {
		a[r] += times * b[r]
	}
}

func (a *Resources) within(limit *Resources) bool {
	for r := range a {
		if a[r] > limit[r] {
			return false
		}
	}
	return true
}
