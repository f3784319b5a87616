package simulate

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/policy"
)

// unsimulatedFields are the fields of a component's policy that a replay ignores, with what it assumes instead.
var unsimulatedFields = [...]struct{ field, instead string }{
	{"sources.probe.enabled", "all probes are assumed to succeed"},
	{"estimators.size.enabled", "snapshots do not record cluster size"},
	{"replicas", "the recorded replica count is used"},
	{"causes.enabled", "root-cause analysis does not run in a simulation"},
}

// componentCaveats describes the changes to fields that are not simulated.
func componentCaveats(component string, before, after *policy.Layers) (result []string) {
	oldSettings, newSettings := before.Of(component), after.Of(component)
	for _, u := range unsimulatedFields {
		if a, b := oldSettings.Value(u.field), newSettings.Value(u.field); a.Value != b.Value {
			result = append(result, fmt.Sprintf("changing %s from %s to %s (%s) is not simulated: %s", u.field, a.Value, b.Value, b.From, u.instead))
		}
	}
	return result
}

// pauseCaveats returns a caveat if either revision has a pause. Pauses are not simulated: they have no start time, so
// they would block the whole replay up to their end.
func pauseCaveats(from time.Time, before, after *policy.Layers) (result []string) {
	for _, l := range [...]*policy.Layers{before, after} {
		if p := l.Of(""); p.Paused != "" && (p.PausedUntil.IsZero() || p.PausedUntil.After(from)) {
			return []string{"pauses are not simulated, because their start times are not recorded"}
		}
	}
	return nil
}

// fleetCaveats describes the changes to fleet budgets. scaleDowns counts the simulated ones by time, and is nil unless
// all components were replayed.
func fleetCaveats(before, after []v1alpha1.ScalingPolicy, scaleDowns map[time.Time]int) (result []string) {
	old, _ := fleetOf(before)
	next, from := fleetOf(after)
	oldSettings, newSettings := fleet.Defaults().With(&old), fleet.Defaults().With(&next)
	usage := ""
	if scaleDowns != nil {
		usage = fmt.Sprintf("; the budget is %d scale-downs per %s, and the simulation made up to %d",
			newSettings.Fleet.Downs.Count, policy.Short(newSettings.Fleet.Downs.Within), maxInWindow(scaleDowns, newSettings.Fleet.Downs.Within))
	}
	for _, budget := range [...]struct {
		field   string
		changed bool
		detail  string
	}{
		{"groupBy", oldSettings.GroupBy != newSettings.GroupBy, ""},
		{"moves", oldSettings.Fleet.Moves != newSettings.Fleet.Moves, ""},
		{"servers", oldSettings.Fleet.Servers != newSettings.Fleet.Servers, ""},
		{"requests", oldSettings.Fleet.Requests != newSettings.Fleet.Requests, ""},
		{"downs", oldSettings.Fleet.Downs != newSettings.Fleet.Downs, usage},
		{"regrets", oldSettings.Fleet.Regrets != newSettings.Fleet.Regrets, ""},
		{"perGroup", !reflect.DeepEqual(old.PerGroup, next.PerGroup), ""},
		{"groups", !reflect.DeepEqual(old.Groups, next.Groups), ""},
	} {
		if budget.changed {
			result = append(result, fmt.Sprintf("the change to fleet.%s (%s) is not simulated: fleet budgets are ignored%s",
				budget.field, from, budget.detail))
		}
	}
	return result
}

// fleetOf returns the effective fleet policy and the object that sets it.
func fleetOf(all []v1alpha1.ScalingPolicy) (result v1alpha1.FleetPolicy, from string) {
	pointers := make([]*v1alpha1.ScalingPolicy, len(all))
	for i := range all {
		pointers[i] = &all[i]
	}
	if p := fleet.SelectPolicy(pointers); p != nil {
		return *p.Spec.Fleet, policy.Name(p)
	}
	return result, policy.Defaults
}

// maxInWindow returns the highest count in any sliding window.
func maxInWindow(counted map[time.Time]int, within time.Duration) (busiest int) {
	times := slices.SortedFunc(maps.Keys(counted), time.Time.Compare)
	sum, first := 0, 0
	for _, at := range times {
		for sum += counted[at]; at.Sub(times[first]) >= within; first++ {
			sum -= counted[times[first]]
		}
		busiest = max(busiest, sum)
	}
	return busiest
}
