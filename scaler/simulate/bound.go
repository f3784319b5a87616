package simulate

import (
	"cmp"
	"context"
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Bound is a component's bounds.min or bounds.max for one resource, with the change that it blocks after a replay.
type Bound struct {
	Namespace, Scaler, Component string
	Which                        string // min or max
	Resource                     model.Resource
	Has                          int64  // the bound's value; 0 if it is not set
	Wants                        int64  // the amount that it blocks; 0 if it blocks nothing
	From                         string // the object that sets it
}

// Bounds replays a snapshot under a revision, and calls visit for each bound of each component, blocking ones first.
func (s *Simulation) Bounds(ctx context.Context, r *snapshot.Reader, revision *Revision, visit func(*Bound)) error {
	policies := append(withoutSameName(policiesIn(r.Policies), revision.Policies), revision.Policies...)
	scalers := byName(revision.Scalers)
	_, err := forEachScaler(ctx, s, r, func(scaler *snapshot.Scaler) (all []Bound) {
		cs := cmp.Or(scalers[scaler.Namespace+"/"+scaler.Name], scalerIn(scaler))
		layers := layersOf(cs, policies)
		for i := range scaler.Components {
			component := &scaler.Components[i]
			rules := rulesOf(layers, component.Name)
			var blocking []Bound
			if component.Unknown == "" && (rules.policy.Min != model.Amounts{} || rules.policy.Max != model.Amounts{}) {
				result := s.run(&r.Header, component, demandOf(&r.Header, component), rules)
				blocking = result.blockingBounds(scaler, component.Name, &rules)
			}
			all = append(append(all, blocking...), otherBounds(scaler, component.Name, &rules, blocking)...)
		}
		return all
	}, func(all *[]Bound) {
		for i := range *all {
			visit(&(*all)[i])
		}
	})
	return err
}

// blockingBounds returns the bounds that block a change at the end of the replay.
func (result *replayResult) blockingBounds(scaler *snapshot.Scaler, component string, config *rules) (all []Bound) {
	for i := range result.finalPlan.Verdicts {
		v := &result.finalPlan.Verdicts[i]
		if !v.Held || v.Guard != plan.BoundsGuard || v.Resource == model.Replicas {
			continue
		}
		b := Bound{
			Namespace: scaler.Namespace, Scaler: scaler.Name, Component: component, Which: "max", Resource: v.Resource,
			Has: config.policy.Max.Of(v.Resource), Wants: result.finalPlan.Wants.Amount(v.Resource),
		}
		if b.Wants < result.to.Amount(v.Resource) {
			b.Which, b.Has = "min", config.policy.Min.Of(v.Resource)
		}
		if b.Has > 0 { // Otherwise the built-in minimum blocks it.
			b.From = config.layers.Of(component).Value("bounds." + b.Which + "." + string(v.Resource)).From
			all = append(all, b)
		}
	}
	return all
}

// otherBounds returns the bounds that are not among the blocking ones.
func otherBounds(scaler *snapshot.Scaler, component string, config *rules, blocking []Bound) (all []Bound) {
	for _, b := range [...]Bound{
		{Which: "min", Resource: model.CPU, Has: config.policy.Min.CPU},
		{Which: "min", Resource: model.Memory, Has: config.policy.Min.Memory},
		{Which: "max", Resource: model.CPU, Has: config.policy.Max.CPU},
		{Which: "max", Resource: model.Memory, Has: config.policy.Max.Memory},
	} {
		if !slices.ContainsFunc(blocking, func(h Bound) bool { return h.Which == b.Which && h.Resource == b.Resource }) {
			b.Namespace, b.Scaler, b.Component = scaler.Namespace, scaler.Name, component
			b.From = config.layers.Of(component).Value("bounds." + b.Which + "." + string(b.Resource)).From
			all = append(all, b)
		}
	}
	return all
}
