package exposition

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// recent is how long what has happened to a component makes it worth looking at often.
const recent = 30 * time.Minute

// Troubled tells whether a component may be about to need something, so that what its programs say is wanted soon: it was killed, is throttled, uses most
// of its CPU or much more than in the last week, is held by a guard, is not ready or has grown a moment ago; or its tenant fails its probe, or is slow to
// answer it. All of that is known of each component within minutes, where its rates may take hours.
func Troubled(c *source.Component, o *model.Observed) bool {
	if o.Probe.Failing || o.Probe.Slow || hurt(o) {
		return true
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		if !pod.Ready && !pod.Terminating || pod.Throttled > 0 || busy(pod.Usage, o.Size.Requests.CPU, o.Profile.CPU.Peak, c.Follows) {
			return true
		}
	}
	return false
}

// hurt: it was killed, has grown, or was held a moment ago.
func hurt(o *model.Observed) bool {
	n := len(o.Kills)
	return n > 0 && o.Now.Sub(o.Kills[n-1].At) < recent || o.Now.Sub(o.Grown) < recent || o.Last.Guard != "" && o.Now.Sub(o.Last.At) < recent
}

// busy: it used more than two thirds of what it asks for; or half as much again as it does in a week, and a tenth of that: clients that flood an API server
// may leave it most of its CPU. A request that follows is there to be used up, so only more than all of it counts.
func busy(usage []model.Sample, request, week int64, follows bool) bool {
	n := len(usage)
	if n == 0 || request == 0 {
		return false
	}
	used := usage[n-1].CPU
	return used > request || !follows && used*3 > request*2 || week > 0 && used*2 > week*3 && used*10 > request
}
