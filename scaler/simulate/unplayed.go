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

// unplayed are the fields of a component's policy that a replay does not follow, and what it does instead.
var unplayed = [...]struct{ field, instead string }{
	{"sources.probe.enabled", "all probes are assumed to succeed"},
	{"estimators.size.enabled", "snapshots do not record cluster size"},
	{"replicas", "the recorded replica count is used"},
	{"causes.enabled", "root-cause analysis does not run in a simulation"},
}

// unplayedOf a component are those that the other policy changes.
func unplayedOf(component string, before, after *policy.Layers) (says []string) {
	was, is := before.Of(component), after.Of(component)
	for _, u := range unplayed {
		if a, b := was.Value(u.field), is.Value(u.field); a.Value != b.Value {
			says = append(says, fmt.Sprintf("changing %s from %s to %s (%s) is not simulated: %s", u.field, a.Value, b.Value, b.From, u.instead))
		}
	}
	return says
}

// unplayedPause says that pauses are left out, if either side has one that was not over before. None has a beginning, so that it would hold all that was before it, too.
func unplayedPause(from time.Time, before, after *policy.Layers) (says []string) {
	for _, l := range [...]*policy.Layers{before, after} {
		if p := l.Of(""); p.Paused != "" && (p.PausedUntil.IsZero() || p.PausedUntil.After(from)) {
			return []string{"pauses are not simulated, because their start times are not recorded"}
		}
	}
	return nil
}

// unplayedFleet are the words about the whole fleet that the other policy changes. Downs are the steps down that were made without them, nil if not all were replayed.
func unplayedFleet(before, after []v1alpha1.ScalingPolicy, downs map[time.Time]int) (says []string) {
	old, _ := fleetOf(before)
	next, from := fleetOf(after)
	was, is := fleet.Defaults().With(&old), fleet.Defaults().With(&next)
	made := ""
	if downs != nil {
		made = fmt.Sprintf("; the budget is %d scale-downs per %s, and the simulation made up to %d",
			is.Fleet.Downs.Count, policy.Short(is.Fleet.Downs.Within), most(downs, is.Fleet.Downs.Within))
	}
	for _, one := range [...]struct {
		field   string
		changed bool
		known   string
	}{
		{"groupBy", was.GroupBy != is.GroupBy, ""},
		{"moves", was.Fleet.Moves != is.Fleet.Moves, ""},
		{"servers", was.Fleet.Servers != is.Fleet.Servers, ""},
		{"requests", was.Fleet.Requests != is.Fleet.Requests, ""},
		{"downs", was.Fleet.Downs != is.Fleet.Downs, made},
		{"regrets", was.Fleet.Regrets != is.Fleet.Regrets, ""},
		{"perGroup", !reflect.DeepEqual(old.PerGroup, next.PerGroup), ""},
		{"groups", !reflect.DeepEqual(old.Groups, next.Groups), ""},
	} {
		if one.changed {
			says = append(says, fmt.Sprintf("the change to fleet.%s (%s) is not simulated: fleet budgets are ignored%s",
				one.field, from, one.known))
		}
	}
	return says
}

// fleetOf is what counts about the whole fleet, and who says it.
func fleetOf(all []v1alpha1.ScalingPolicy) (says v1alpha1.FleetPolicy, from string) {
	some := make([]*v1alpha1.ScalingPolicy, len(all))
	for i := range all {
		some[i] = &all[i]
	}
	if p := fleet.Chosen(some); p != nil {
		return *p.Spec.Fleet, policy.Name(p)
	}
	return says, policy.Defaults
}

// most that happened within a time.
func most(counted map[time.Time]int, within time.Duration) (busiest int) {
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
