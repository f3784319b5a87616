package fleet

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Policy holds the budgets of the fleet and of its groups.
type Policy struct {
	GroupBy  string // the label whose value is a tenant's group; empty if there are no groups
	Fleet    Budgets
	PerGroup Budgets
	Groups   map[string]Budgets // overrides PerGroup
}

// Budgets limits changes that replace pods (Moves), added API servers (Servers), scale-downs (Downs), rollbacks
// (Regrets) and routine request increases (Requests).
type Budgets struct{ Moves, Servers, Downs, Regrets, Requests Budget }

// Budget allows Count events in any period of length Within.
type Budget struct {
	Count  int
	Within time.Duration
}

func (b Budget) String() string {
	return fmt.Sprintf("%d per %s", b.Count, model.ShortDuration(b.Within))
}

// Defaults returns the default budgets. docs/concepts/policies-and-budgets.md explains the numbers.
func Defaults() Policy {
	fleet := Budgets{
		Moves: Budget{5, 10 * time.Minute}, Servers: Budget{10, 10 * time.Minute}, Downs: Budget{240, time.Hour},
		Regrets: Budget{10, 6 * time.Hour}, Requests: Budget{100, 10 * time.Minute},
	}
	return Policy{Fleet: fleet, PerGroup: perGroup(fleet)}
}

// With returns the policy overridden by a ScalingPolicy's spec.fleet, which may be nil.
func (p Policy) With(spec *v1alpha1.FleetPolicy) Policy {
	if spec == nil {
		return p
	}
	p.GroupBy = spec.GroupBy
	p.Fleet = p.Fleet.with(&spec.FleetBudgets)
	p.PerGroup = perGroup(p.Fleet)
	if spec.PerGroup != nil {
		p.PerGroup = p.PerGroup.with(spec.PerGroup)
	}
	p.Groups = make(map[string]Budgets, len(spec.Groups))
	for i := range spec.Groups {
		p.Groups[spec.Groups[i].Name] = p.PerGroup.with(&spec.Groups[i].FleetBudgets)
	}
	return p
}

// SelectPolicy returns the ScalingPolicy whose spec.fleet applies, or nil. It must be in Metapilot's namespace and
// have no selector. The highest priority wins, and then the first name.
func SelectPolicy(all []*v1alpha1.ScalingPolicy) (chosen *v1alpha1.ScalingPolicy) {
	for _, p := range all {
		if p.Spec.Fleet == nil || p.Namespace != v1alpha1.SystemNamespace || p.Spec.Selector != nil {
			continue
		}
		if chosen == nil || cmp.Or(cmp.Compare(p.Spec.Priority, chosen.Spec.Priority), strings.Compare(chosen.Name, p.Name)) > 0 {
			chosen = p
		}
	}
	return chosen
}

func (b Budgets) with(spec *v1alpha1.FleetBudgets) Budgets {
	for into, from := range map[*Budget]*v1alpha1.FleetBudget{
		&b.Moves: spec.Moves, &b.Servers: spec.Servers, &b.Downs: spec.Downs, &b.Regrets: spec.Regrets, &b.Requests: spec.Requests,
	} {
		if from != nil {
			*into = Budget{int(from.Count), from.Within.Duration}
		}
	}
	return b
}

// perGroup returns a group's default budgets: those of the fleet, with half as many rollbacks.
func perGroup(fleet Budgets) Budgets {
	fleet.Regrets.Count = (fleet.Regrets.Count + 1) / 2
	return fleet
}

// Of returns the budgets of a group, and false if the fleet has no groups.
func (p *Policy) Of(group string) (b Budgets, grouped bool) {
	if p.GroupBy == "" {
		return Budgets{}, false
	}
	if own, named := p.Groups[group]; named {
		return own, true
	}
	return p.PerGroup, true
}
