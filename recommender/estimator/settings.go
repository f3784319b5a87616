package estimator

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// DefaultTargetExceedance is the target exceedance of profiles that state none.
const DefaultTargetExceedance = "0.25%"

// Settings control how the auto algorithm recommends CPU. Start from DefaultSettings. The recommender benchmark selects
// TailFactor, InitialMargin, Gain and LowSaving, and validates the selection by leave-one-series-out.
type Settings struct {
	// TargetExceedance is the share of time in which CPU usage may be above the recommendation.
	TargetExceedance float64
	// TailFactor selects the percentile that is measured: the share of samples above it is TailFactor times
	// TargetExceedance. The target's own percentile would rest on one or two samples, so it is extrapolated instead.
	TailFactor float64
	// InitialMargin multiplies the estimate while the exceedance is exactly on target.
	InitialMargin float64
	// Gain is the relative change of the margin for each day's worth of allowed exceedance over or under the target.
	Gain float64
	// LowSaving is the minimum saving for which the quiet hours of a day get a lower recommendation. One unit is the
	// normal recommendation for one 5-minute slot.
	LowSaving float64
	// SkipBacktest skips scoring the other algorithms on CPU usage. Only a WorkloadProfile's status shows those scores.
	SkipBacktest bool
}

// DefaultSettings returns the settings that the workload-recommender uses.
func DefaultSettings() Settings {
	return Settings{TargetExceedance: 0.0025, TailFactor: 6, InitialMargin: 1.15, Gain: 0.04, LowSaving: 40}
}

// SettingsFor returns the default settings with the spec's target exceedance, if it has a valid one.
func SettingsFor(spec *v1alpha1.WorkloadProfileSpec) Settings {
	s := DefaultSettings()
	text := cmp.Or(spec.TargetExceedance, spec.PolicyTargetExceedance)
	if text == "" {
		return s
	}
	if target, err := ParseTargetExceedance(text); err == nil {
		s.TargetExceedance = target
	}
	return s
}

// targetExceedancePattern is the validation pattern of WorkloadProfileSpec.TargetExceedance.
var targetExceedancePattern = regexp.MustCompile(`^(5(\.00?)?|[1-4](\.[0-9]{1,2})?|0\.(0[1-9]|[1-9][0-9]?))%$`)

// ParseTargetExceedance converts a percentage such as "0.25%" to a fraction.
func ParseTargetExceedance(text string) (float64, error) {
	if !targetExceedancePattern.MatchString(text) {
		return 0, fmt.Errorf("%q is not a percentage from 0.01%% to 5%% with at most two decimals, such as 0.25%%", text)
	}
	percent, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	return percent / 100, err
}
