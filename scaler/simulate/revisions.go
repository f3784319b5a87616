package simulate

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Revision is what people say about a fleet at one time, as their repository has it.
type Revision struct {
	Policies []v1alpha1.ScalingPolicy
	Scalers  []v1alpha1.ClusterScaler
}

// Revised is what another revision does with one ClusterScaler of a snapshot.
type Revised struct {
	Of        *snapshot.Scaler             // as the snapshot has it
	Abandoned bool                         // the other revision has no such ClusterScaler any more: sizes stay
	Ruled     []report.ComponentDifference // components that something else is said about, also where nothing else comes of it
	Unknown   []string                     // of these, those without usage
	was       sayings
	wrong     sayings
	unplayed  sayings
}

// Findings are about all ClusterScalers together.
type Findings struct {
	Scalers  int
	Wrong    []string // what is wrong with the other revision and was not before
	Unplayed []string // pauses, and what else it changes and no replay follows
}

// Between replays a snapshot by two revisions, and tells of each ClusterScaler in their order. What neither revision has is as the snapshot says. Components of which both say the
// same are not replayed.
func (s *Simulation) Between(ctx context.Context, r *snapshot.Reader, old, next *Revision, tell func(*Revised)) (*Findings, error) {
	if r.Steps() == 0 {
		return nil, errors.New("the snapshot covers no time; take one with a longer --since")
	}
	others := withoutNamed(policiesIn(r.Policies), slices.Concat(old.Policies, next.Policies))
	before, after := slices.Concat(others, old.Policies), slices.Concat(others, next.Policies)
	var was, wrong, unplayed sayings
	was.add(wrongAlone(before, r.From)...)
	wrong.add(wrongAlone(after, r.From)...)
	mine, theirs := byName(old.Scalers), byName(next.Scalers)
	found := &Findings{}
	var err error
	found.Scalers, err = each(ctx, s, r, func(of *snapshot.Scaler) Revised {
		return s.revise(&r.Header, of, mine, theirs, before, after)
	}, func(one *Revised) {
		was.add(one.was.says...)
		wrong.add(one.wrong.says...)
		unplayed.add(one.unplayed.says...)
		tell(one)
	})
	unplayed.add(unplayedFleet(before, after, nil)...)
	found.Unplayed = unplayed.says
	for _, one := range wrong.says {
		if !was.known[one] {
			found.Wrong = append(found.Wrong, one)
		}
	}
	return found, err
}

// revise one ClusterScaler.
func (s *Simulation) revise(h *snapshot.Header, of *snapshot.Scaler, mine, theirs map[string]*v1alpha1.ClusterScaler, before, after []v1alpha1.ScalingPolicy) Revised {
	one := Revised{Of: of}
	key := of.Namespace + "/" + of.Name
	old, next := mine[key], theirs[key]
	if one.Abandoned = old != nil && next == nil; one.Abandoned {
		next = abandoned(old)
	}
	old = cmp.Or(old, scalerIn(of))
	next = cmp.Or(next, old)
	said, says := layersOf(old, before), layersOf(next, after)
	one.was.add(wrongTogether(old, said, h.From)...)
	one.wrong.add(wrongTogether(next, says, h.From)...)
	one.unplayed.add(unplayedPause(h.From, said, says)...)
	for i := range of.Components {
		part := &of.Components[i]
		was, is := rulesOf(said, part.Name), rulesOf(says, part.Name)
		switch {
		case was.same(&is):
		case part.Unknown != "":
			one.Unknown = append(one.Unknown, part.Name+": "+part.Unknown)
		default:
			a, b := s.compare(h, part, was, is)
			d := report.ComponentDifference{Namespace: of.Namespace, Scaler: of.Name, Component: part.Name, Old: a.course(), New: b.course()}
			d.Words()
			one.Ruled = append(one.Ruled, d)
		}
		if !one.Abandoned {
			one.unplayed.add(unplayedOf(part.Name, said, says)...)
		}
	}
	return one
}

// abandoned is a ClusterScaler that does as much as none.
func abandoned(cs *v1alpha1.ClusterScaler) *v1alpha1.ClusterScaler {
	none := &v1alpha1.ClusterScaler{ObjectMeta: cs.ObjectMeta}
	none.Spec.Mode = v1alpha1.ScalingMode{Up: v1alpha1.ModeOff, Down: v1alpha1.ModeOff}
	return none
}

func byName(all []v1alpha1.ClusterScaler) map[string]*v1alpha1.ClusterScaler {
	named := map[string]*v1alpha1.ClusterScaler{}
	for i := range all {
		named[all[i].Namespace+"/"+all[i].Name] = &all[i]
	}
	return named
}

// withoutNamed are the policies whose names none of the others has.
func withoutNamed(all, others []v1alpha1.ScalingPolicy) []v1alpha1.ScalingPolicy {
	named := make(map[[2]string]bool, len(others))
	for i := range others {
		named[[2]string{others[i].Namespace, others[i].Name}] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(p v1alpha1.ScalingPolicy) bool {
		return named[[2]string{p.Namespace, p.Name}]
	})
}
