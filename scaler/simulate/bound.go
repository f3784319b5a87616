package simulate

import (
	"cmp"
	"context"
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Bound of a component, with what it keeps that from at the end of a snapshot.
type Bound struct {
	Namespace, Scaler, Component string
	Which                        string // min or max
	Resource                     model.Resource
	Has                          int64  // 0 if there is none
	Wants                        int64  // 0 if it keeps the component from nothing
	From                         string // who says it
}

// Bounds replays a snapshot by what a revision says, and tells of all that only bounds hold at the end, and then of the bounds that hold nothing, in the order of the
// snapshot.
func (s *Simulation) Bounds(ctx context.Context, r *snapshot.Reader, said *Revision, tell func(*Bound)) error {
	policies := append(withoutNamed(policiesIn(r.Policies), said.Policies), said.Policies...)
	scalers := byName(said.Scalers)
	_, err := each(ctx, s, r, func(of *snapshot.Scaler) (all []Bound) {
		cs := cmp.Or(scalers[of.Namespace+"/"+of.Name], scalerIn(of))
		layers := layersOf(cs, policies)
		for i := range of.Components {
			part := &of.Components[i]
			rules := rulesOf(layers, part.Name)
			var held []Bound
			if part.Unknown == "" && (rules.policy.Min != model.Amounts{} || rules.policy.Max != model.Amounts{}) {
				way := s.run(&r.Header, part, needsOf(&r.Header, part), rules)
				held = way.bounds(of, part.Name, &rules)
			}
			all = append(append(all, held...), idle(of, part.Name, &rules, held)...)
		}
		return all
	}, func(all *[]Bound) {
		for i := range *all {
			tell(&(*all)[i])
		}
	})
	return err
}

// bounds that hold at the end of the course.
func (c *course) bounds(of *snapshot.Scaler, component string, by *rules) (all []Bound) {
	for i := range c.last.Verdicts {
		v := &c.last.Verdicts[i]
		if !v.Held || v.Guard != plan.Bounds || v.Resource == model.Replicas {
			continue
		}
		b := Bound{Namespace: of.Namespace, Scaler: of.Name, Component: component, Which: "max", Resource: v.Resource, Has: by.policy.Max.Of(v.Resource), Wants: c.last.Wants.Steered(v.Resource)}
		if b.Wants < c.to.Steered(v.Resource) {
			b.Which, b.Has = "min", by.policy.Min.Of(v.Resource)
		}
		if b.Has > 0 { // or it is the least that there is
			b.From = by.layers.Of(component).Value("bounds." + b.Which + "." + string(v.Resource)).From
			all = append(all, b)
		}
	}
	return all
}

// idle are the bounds that hold nothing.
func idle(of *snapshot.Scaler, component string, by *rules, held []Bound) (all []Bound) {
	for _, b := range [...]Bound{
		{Which: "min", Resource: model.CPU, Has: by.policy.Min.CPU}, {Which: "min", Resource: model.Memory, Has: by.policy.Min.Memory},
		{Which: "max", Resource: model.CPU, Has: by.policy.Max.CPU}, {Which: "max", Resource: model.Memory, Has: by.policy.Max.Memory},
	} {
		if !slices.ContainsFunc(held, func(h Bound) bool { return h.Which == b.Which && h.Resource == b.Resource }) {
			b.Namespace, b.Scaler, b.Component = of.Namespace, of.Name, component
			b.From = by.layers.Of(component).Value("bounds." + b.Which + "." + string(b.Resource)).From
			all = append(all, b)
		}
	}
	return all
}
