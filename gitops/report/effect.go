package report

import (
	"cmp"
	"slices"
)

// Kind is the type of an [Effect], which is one consequence of a change for a tenant.
type Kind int

// Values of Kind.
const (
	Deleted     Kind = iota // a tenant is deleted
	Restarted               // pods are replaced or restarted
	Starved                 // more OOM kills, rollbacks or CPU shortage
	Held                    // a guard blocks a resize
	Abandoned               // no longer autoscaled
	Grown                   // scaled up
	Shrunk                  // scaled down
	Created                 // a tenant is created
	Disrupted               // something other than a restart interrupts clients, or puts data at risk
	Changed                 // a setting changes without a disruption
	NotAssessed             // the effect is unknown
	Unaffected              // replaying recorded usage gives the same result as without the change
	kinds       = Unaffected + 1
)

// byRisk lists the kinds in the order of a report, the riskiest first.
var byRisk = []Kind{Deleted, Disrupted, Restarted, Starved, NotAssessed, Held, Abandoned, Grown, Shrunk, Created, Changed, Unaffected}

// kindNames are the names in JSON.
var kindNames = [kinds]string{
	"Deleted", "Restarted", "Starved", "Held", "Abandoned", "Grown", "Shrunk", "Created", "Disrupted", "Changed", "NotAssessed", "Unaffected",
}

// String returns the kind's name.
func (k Kind) String() string { return kindNames[k] }

// MarshalText implements encoding.TextMarshaler.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// Amounts are resource requests, summed over all pods.
type Amounts struct {
	MilliCPU int64 `json:"milliCPU"`
	Bytes    int64 `json:"bytes"`
}

// Plus returns the sum.
func (a Amounts) Plus(b Amounts) Amounts { return Amounts{a.MilliCPU + b.MilliCPU, a.Bytes + b.Bytes} }

// Times returns the amounts of n pods.
func (a Amounts) Times(n int64) Amounts { return Amounts{a.MilliCPU * n, a.Bytes * n} }

// bytesPerMilliCPU equates one core with 4 GiB, for ranking.
const bytesPerMilliCPU = 4 << 30 / 1000

func (a Amounts) milliCPUEquivalent() int64 { return a.MilliCPU + a.Bytes/bytesPerMilliCPU }

// Effect is what a change does to one component of a tenant, or to the whole tenant if Component is empty.
type Effect struct {
	Kind      Kind    `json:"kind"`
	Region    string  `json:"region,omitempty"` // empty if the tenant is not in the repository
	Namespace string  `json:"namespace"`
	Name      string  `json:"name"`
	Component string  `json:"component,omitempty"`
	Pods      int     `json:"pods,omitempty"`
	Old       string  `json:"old,omitempty"` // the size without the change
	New       string  `json:"new,omitempty"`
	Adds      Amounts `json:"adds"`           // the change in requests; negative for a saving
	Says      string  `json:"says,omitempty"` // the message
	// Replayed is true if the effect shows when recorded usage is replayed, and false if it happens at the merge.
	Replayed bool `json:"replayed,omitempty"`
	// DataKept is true for a deleted tenant whose data is retained or backed up.
	DataKept bool `json:"dataKept,omitempty"`
}

// timing says whether an effect happens when the pull request merges, or in a simulation that replays recorded usage.
type timing int

const (
	atMerge timing = iota
	inReplay
)

func (e *Effect) timing() timing {
	if e.Replayed || e.Kind == Starved || e.Kind == Held { // Only a replay finds shortages and blocked resizes.
		return inReplay
	}
	return atMerge
}

// importance ranks components by how directly clients depend on them.
func importance(component string) int {
	return 1 + slices.Index([]string{"kube-scheduler", "kube-controller-manager", "etcd", "kube-apiserver"}, component)
}

// riskier sorts effects at the merge before replayed ones, then by kind, importance, size and name.
func riskier(a, b Effect) int {
	return cmp.Or(
		cmp.Compare(a.timing(), b.timing()), cmp.Compare(slices.Index(byRisk, a.Kind), slices.Index(byRisk, b.Kind)),
		cmp.Compare(importance(b.Component), importance(a.Component)), cmp.Compare(abs(b.Adds.milliCPUEquivalent()), abs(a.Adds.milliCPUEquivalent())), cmp.Compare(b.Pods, a.Pods),
		cmp.Compare(a.Region, b.Region), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Component, b.Component), cmp.Compare(a.Says, b.Says),
	)
}

func abs(x int64) int64 { return max(x, -x) }

// mergeEffects merges the effects on each component into the riskiest of them. The input must be sorted by risk.
func mergeEffects(all []Effect) (merged []Effect) {
	indexByKey := map[[5]any]int{}
	merged = make([]Effect, 0, len(all)) // JSON must have [] instead of null.
	for _, e := range all {
		key := [5]any{e.timing(), e.Region, e.Namespace, e.Name, e.Component}
		i, seen := indexByKey[key]
		if !seen || e.Component == "" {
			indexByKey[key] = len(merged)
			merged = append(merged, e)
			continue
		}
		m := &merged[i]
		m.Pods, m.Adds = max(m.Pods, e.Pods), m.Adds.Plus(e.Adds)
		m.Old, m.New, m.Says = joinNonEmpty(m.Old, ", ", e.Old), joinNonEmpty(m.New, ", ", e.New), joinNonEmpty(m.Says, "; ", e.Says)
	}
	return merged
}

func joinNonEmpty(a, separator, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + separator + b
}

// effectsOf returns the effects of a kind, in their order.
func (r *Report) effectsOf(when timing, k Kind) []Effect {
	return slices.DeleteFunc(slices.Clone(r.Effects), func(e Effect) bool { return e.Kind != k || e.timing() != when })
}
