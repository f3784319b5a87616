package exposition

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

const incidentWindow = 30 * time.Minute

// IsUrgent reports whether a component shows signs of pressure, and should be scraped more often. These signs are available
// within minutes, whereas a large fleet's routine scrapes can be hours apart.
func IsUrgent(c *source.Component, o *model.Observed) bool {
	if o.Probe.Failing || o.Probe.Slow || hadRecentIncident(o) {
		return true
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		if !pod.Ready && !pod.Terminating || pod.Throttled > 0 || cpuIsHigh(pod.Usage, o.Size.Requests.CPU, o.Profile.CPU.Peak, c.Follows) {
			return true
		}
	}
	return false
}

// hadRecentIncident reports a recent OOM kill, scale-up (Grown), or decision that a guard blocked.
func hadRecentIncident(o *model.Observed) bool {
	recent := func(at time.Time) bool { return o.Now.Sub(at) < incidentWindow }
	n := len(o.Kills)
	return n > 0 && recent(o.Kills[n-1].At) || recent(o.Grown) || o.Last.Guard != "" && recent(o.Last.At)
}

// cpuIsHigh reports whether the latest CPU usage is above two thirds of the request (above all of it, if the request
// follows usage), or above both 1.5 times the weekly peak and a tenth of the request. The peak matters because clients
// can flood an API server that still has spare CPU.
func cpuIsHigh(usage []model.Sample, request, weekPeak int64, follows bool) bool {
	n := len(usage)
	if n == 0 || request == 0 {
		return false
	}
	used := usage[n-1].CPU
	return used > request || !follows && used*3 > request*2 || weekPeak > 0 && used*2 > weekPeak*3 && used*10 > request
}
