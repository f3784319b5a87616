package report

import (
	"cmp"
	"slices"

	"github.com/metapilot/metapilot/internal/effect"
	"github.com/metapilot/metapilot/internal/private"
)

// Kind is what happens to a component or a tenant. Reports may have further kinds, which String names.
type Kind int

// What can happen.
const (
	Deleted    Kind = iota // a tenant with all its data
	Restarted              // pods are replaced or restarted
	Starved                // more OOM kills, or more is needed than there is
	Held                   // a guard holds what the autopilot wants
	Abandoned              // nobody looks after its sizes any more
	Grown                  // it gets more
	Shrunk                 // it gets less
	Created                // a tenant that there was not
	disrupted  = Kind(effect.Disrupted)
	changed    = Kind(effect.Changed)
	unassessed = Kind(effect.Unassessed)
	unaffected = Kind(effect.Unaffected)
	kinds      = unaffected + 1
)

// byRisk is the order of a report.
var byRisk = []Kind{Deleted, disrupted, Restarted, Starved, unassessed, Held, Abandoned, Grown, Shrunk, Created, changed, unaffected}

// kindNames in JSON.
var kindNames = [kinds]string{
	"Deleted", "Restarted", "Starved", "Held", "Abandoned", "Grown", "Shrunk", "Created", "Disrupted", "Changed", "NotAssessed", "Unaffected",
}

// String is its name.
func (k Kind) String() string { return kindNames[k] }

// MarshalText writes its name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// Amounts are requests over all pods.
type Amounts struct {
	MilliCPU int64 `json:"milliCPU"`
	Bytes    int64 `json:"bytes"`
}

// Plus adds.
func (a Amounts) Plus(b Amounts) Amounts { return Amounts{a.MilliCPU + b.MilliCPU, a.Bytes + b.Bytes} }

// Times so many pods.
func (a Amounts) Times(n int64) Amounts { return Amounts{a.MilliCPU * n, a.Bytes * n} }

// bytesPerMilliCPU: a core is worth 4 GiB, as in all of Metapilot's orders.
const bytesPerMilliCPU = 4 << 30 / 1000

func (a Amounts) worth() int64 { return a.MilliCPU + a.Bytes/bytesPerMilliCPU }

// Effect is what a change does to one component of a tenant, or to the tenant if it names none.
type Effect struct {
	Kind      Kind    `json:"kind"`
	Region    string  `json:"region,omitempty"` // empty for what the repository does not have
	Namespace string  `json:"namespace"`
	Name      string  `json:"name"`
	Component string  `json:"component,omitempty"`
	Pods      int     `json:"pods,omitempty"`
	Old       string  `json:"old,omitempty"` // size that it would have without the change
	New       string  `json:"new,omitempty"`
	Adds      Amounts `json:"adds"` // negative for what is saved
	Says      string  `json:"says,omitempty"`

	detailsField //nolint:unused // private.Of reads it.
}

type detailsField = private.Field[effect.Details] //nolint:unused // private.Of reads it.

// timing separates what happens at the merge from the results of a replay.
type timing int

const (
	atMerge timing = iota
	inReplay
)

func (e *Effect) timing() timing {
	if private.Of(e).Replayed || e.Kind == Starved || e.Kind == Held {
		return inReplay
	}
	return atMerge
}

// vital components are those whose pods serve the tenant's clients.
func vital(component string) int {
	return 1 + slices.Index([]string{"kube-scheduler", "kube-controller-manager", "etcd", "kube-apiserver"}, component)
}

// riskier orders effects: the merge before the replay, then by kind, then what serves clients, then what moves most, then by name.
func riskier(a, b Effect) int {
	return cmp.Or(
		cmp.Compare(a.timing(), b.timing()), cmp.Compare(slices.Index(byRisk, a.Kind), slices.Index(byRisk, b.Kind)),
		cmp.Compare(vital(b.Component), vital(a.Component)), cmp.Compare(size(b.Adds.worth()), size(a.Adds.worth())), cmp.Compare(b.Pods, a.Pods),
		cmp.Compare(a.Region, b.Region), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Component, b.Component), cmp.Compare(a.Says, b.Says),
	)
}

func size(x int64) int64 { return max(x, -x) }

// together is what happens to the same component for more than one reason, told once and as the riskiest.
func together(all []Effect) (merged []Effect) {
	known := map[[5]any]int{}
	merged = make([]Effect, 0, len(all)) // none is an empty list in JSON
	for _, e := range all {
		key := [5]any{e.timing(), e.Region, e.Namespace, e.Name, e.Component}
		i, again := known[key]
		if !again || e.Component == "" {
			known[key] = len(merged)
			merged = append(merged, e)
			continue
		}
		m := &merged[i]
		m.Pods, m.Adds = max(m.Pods, e.Pods), m.Adds.Plus(e.Adds)
		m.Old, m.New, m.Says = joined(m.Old, ", ", e.Old), joined(m.New, ", ", e.New), joined(m.Says, "; ", e.Says)
	}
	return merged
}

func joined(a, between, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + between + b
}

// of returns the effects of a kind, in their order.
func (r *Report) of(when timing, k Kind) []Effect {
	return slices.DeleteFunc(slices.Clone(r.Effects), func(e Effect) bool { return e.Kind != k || e.timing() != when })
}
