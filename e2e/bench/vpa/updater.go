package vpa

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// The defaults of VPA's updater.
const (
	lifetimeThreshold = 12 * time.Hour // --in-recommendation-bounds-eviction-lifetime-threshold
	updateThreshold   = 0.1            // --pod-update-threshold
)

// Pod is the updater's view of a pod with one container that was never OOM-killed.
type Pod struct {
	Requests [model.Resources]float64
	Started  time.Time // An in-place resize does not change it.
}

// NeedsUpdate reports whether the updater applies the recommendation: at once if a request is outside its bounds, and
// otherwise if the pod is old enough and the change large enough. A test compares this with VPA's own calculator.
func (p *Pod) NeedsUpdate(now time.Time, recommended *[model.Resources]Amounts) bool {
	change := 0.0
	for r, request := range p.Requests {
		a := &recommended[r]
		if request < a.Lower || request > a.Upper {
			return true
		}
		change += math.Abs(request-a.Target) / max(request, 1)
	}
	return now.Sub(p.Started) >= lifetimeThreshold && change >= updateThreshold
}
