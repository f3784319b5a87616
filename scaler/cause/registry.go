package cause

import (
	"cmp"
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// Cause is a named diagnosis and the rule that detects it.
type Cause struct {
	Type string
	find func(*detector) model.Cause // returns a confidence of zero if the cause is not detected
}

// All lists the causes. Causes of equal confidence are reported in this order.
//
// To add a cause:
//
//  1. Write a rule in a new file. It returns the cause, with no confidence if it is absent. Keep measured values out
//     of Says and Helps and put them in Evidence, and use fixed confidence levels: otherwise the status is rewritten
//     at every reconcile. Set CPU to CannotHelp only when that is certain, because it blocks CPU scale-ups.
//  2. Add it to this list. The type appears in the status and in events and must not change after a release.
//  3. Write testdata/<cause>.txt with three cases: detected, just below the threshold, and without data.
//  4. Document it in docs/reference/causes.md.
var All = []Cause{
	{"SeatsFull", seatsFull},
	{"ListStorm", listStorm},
	{"SlowWebhook", slowWebhook},
	{"SlowDisk", slowDisk},
	{"QuotaNear", quotaNear},
	{"TooSmallFromBirth", initialSizeTooSmall},
	{"CPUBound", cpuBound},
	{"Leak", leak},
}

// Confidence levels, in percent.
const (
	highConfidence   = 90 // the cause itself was measured
	mediumConfidence = 75 // the measurement could have another explanation
	lowConfidence    = 60 // only a symptom was observed
)

// Find returns the detected causes, highest confidence first.
func Find(o *model.Observed, p *model.Policy) (found []model.Cause) {
	if !p.Causes {
		return nil
	}
	d := &detector{obs: o, policy: p}
	for _, c := range All {
		d.active = o.HadCause(c.Type)
		detected := c.find(d)
		if detected.Confidence == 0 {
			continue
		}
		detected.Type = c.Type
		detected.Evidence = detected.Evidence[:min(len(detected.Evidence), maxEvidenceLines)]
		found = append(found, detected)
	}
	slices.SortStableFunc(found, func(a, b model.Cause) int { return cmp.Compare(b.Confidence, a.Confidence) })
	return found
}

// none is the result of a rule that does not detect its cause.
var none = model.Cause{}
