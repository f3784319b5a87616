package proposal

import (
	"cmp"
	"fmt"
	"slices"
)

// Bound is a minimum or maximum of CPU or memory in a ScalingPolicy, with its current and its desired value.
type Bound struct {
	Component string
	Which     string // min or max
	Resource  string // cpu or memory
	Has       int64  // the current value, in millicores or bytes; Wants is the desired value
	Wants     int64
}

// Limits restrict the size of a proposed change.
type Limits struct {
	Least int64 // smallest change, in percent of the bound
	Most  int64 // largest change, in percent of the bound
}

// Choose returns one change for each bound: the highest desired maximum, or the lowest desired minimum. It drops
// changes below l.Least percent, and caps those above l.Most percent.
func Choose(all []Bound, l Limits) (chosen []Bound) {
	slices.SortFunc(all, func(a, b Bound) int {
		return cmp.Or(cmp.Compare(a.Component, b.Component), cmp.Compare(a.Which, b.Which), cmp.Compare(a.Resource, b.Resource), mostExtremeFirst(&a, &b))
	})
	for i, b := range all {
		if i > 0 && all[i-1].Component == b.Component && all[i-1].Which == b.Which && all[i-1].Resource == b.Resource {
			continue // The most extreme value sorts first.
		}
		current, desired := b.Has, b.Wants
		if difference := max(desired-current, current-desired); difference*100 < current*l.Least {
			continue
		}
		b.Wants = max(min(desired, current*(100+l.Most)/100), current*100/(100+l.Most)) // Cap the change.
		chosen = append(chosen, b)
	}
	return chosen
}

func mostExtremeFirst(a, b *Bound) int {
	if a.Which == "max" {
		return cmp.Compare(b.Wants, a.Wants)
	}
	return cmp.Compare(a.Wants, b.Wants)
}

// amount formats the desired value as a quantity, rounded up to 10m or 1Mi.
func (b *Bound) amount() string {
	if b.Resource == "cpu" {
		return fmt.Sprintf("%dm", (b.Wants+9)/10*10)
	}
	return fmt.Sprintf("%dMi", (b.Wants+1<<20-1)>>20)
}

func (b *Bound) String() string {
	current := Bound{Resource: b.Resource, Wants: b.Has} // amount formats Wants.
	return fmt.Sprintf("%s: bounds.%s.%s %s -> %s", b.Component, b.Which, b.Resource, current.amount(), b.amount())
}
