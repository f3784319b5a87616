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

// Revision holds the scaling configuration of a fleet at one commit.
type Revision struct {
	Policies []v1alpha1.ScalingPolicy
	Scalers  []v1alpha1.ClusterScaler
}

// ScalerDifference is the effect of a new revision on one ClusterScaler.
type ScalerDifference struct {
	Of        *snapshot.Scaler             // the ClusterScaler as the snapshot recorded it
	Abandoned bool                         // the new revision removes it, so its sizes stay fixed
	Ruled     []report.ComponentDifference // the components whose settings change, even without an effect
	Unknown   []string                     // the components whose settings change, but that have no usage data
	notes     notes
}

// Findings are the results that concern the whole fleet.
type Findings struct {
	Scalers  int
	Wrong    []string // policy problems that the new revision introduces
	Unplayed []string // pauses, and changed settings that are not simulated
}

// CompareRevisions replays a snapshot under two revisions, and calls visit for each ClusterScaler in order. Objects
// that are in neither revision come from the snapshot. Components whose settings do not change are not replayed.
func (s *Simulation) CompareRevisions(ctx context.Context, r *snapshot.Reader, old, next *Revision, visit func(*ScalerDifference)) (*Findings, error) {
	if r.Steps() == 0 {
		return nil, errors.New("the snapshot covers no time; take one with a longer --since")
	}
	others := withoutSameName(policiesIn(r.Policies), slices.Concat(old.Policies, next.Policies))
	before, after := slices.Concat(others, old.Policies), slices.Concat(others, next.Policies)
	var all notes
	all.addPolicies(before, after, r.From)
	oldScalers, newScalers := byName(old.Scalers), byName(next.Scalers)
	scalers, err := forEachScaler(ctx, s, r, func(scaler *snapshot.Scaler) ScalerDifference {
		return s.compareScaler(&r.Header, scaler, oldScalers, newScalers, before, after)
	}, func(diff *ScalerDifference) {
		all.merge(&diff.notes)
		visit(diff)
	})
	all.caveats.add(fleetCaveats(before, after, nil)...)
	introduced := slices.DeleteFunc(all.newProblems.messages, func(problem string) bool { return all.oldProblems.known[problem] })
	return &Findings{Scalers: scalers, Wrong: introduced, Unplayed: all.caveats.messages}, err
}

func (s *Simulation) compareScaler(
	h *snapshot.Header, scaler *snapshot.Scaler, oldScalers, newScalers map[string]*v1alpha1.ClusterScaler, before, after []v1alpha1.ScalingPolicy,
) ScalerDifference {
	diff := ScalerDifference{Of: scaler}
	key := scaler.Namespace + "/" + scaler.Name
	old, next := oldScalers[key], newScalers[key]
	diff.Abandoned = old != nil && next == nil
	if diff.Abandoned {
		next = disabled(old)
	}
	old = cmp.Or(old, scalerIn(scaler))
	next = cmp.Or(next, old)
	oldLayers, newLayers := layersOf(old, before), layersOf(next, after)
	diff.notes.addScaler(old, next, oldLayers, newLayers, h.From)
	for i := range scaler.Components {
		component := &scaler.Components[i]
		oldRules, newRules := rulesOf(oldLayers, component.Name), rulesOf(newLayers, component.Name)
		switch {
		case oldRules.equal(&newRules): // The settings are unchanged, so there is nothing to replay.
		case component.Unknown != "":
			diff.Unknown = append(diff.Unknown, component.Name+": "+component.Unknown)
		default:
			oldRun, newRun := s.compare(h, component, oldRules, newRules)
			diff.Ruled = append(diff.Ruled, differenceOf(scaler, component, &newRules.policy, &oldRun, &newRun))
		}
		if !diff.Abandoned {
			diff.notes.caveats.add(componentCaveats(component.Name, oldLayers, newLayers)...)
		}
	}
	return diff
}

// disabled returns a ClusterScaler that has the same effect as none.
func disabled(cs *v1alpha1.ClusterScaler) *v1alpha1.ClusterScaler {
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

// withoutSameName returns the policies in all whose namespace and name do not occur in others.
func withoutSameName(all, others []v1alpha1.ScalingPolicy) []v1alpha1.ScalingPolicy {
	named := make(map[[2]string]bool, len(others))
	for i := range others {
		named[[2]string{others[i].Namespace, others[i].Name}] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(p v1alpha1.ScalingPolicy) bool {
		return named[[2]string{p.Namespace, p.Name}]
	})
}
