package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Thresholds of a list storm, which is a client that floods the API server with large LISTs. API Priority and Fairness
// (APF) charges one seat for a simple request, and for a list one seat per 100 kB (per 100 objects before Kubernetes
// 1.34). A high number of seats per request therefore indicates large lists.
const (
	minStormSeatRate   = 10 // seats per second, such as one list of 1 MB
	minStormPercent    = 60 // percent of the seats of all FlowSchemas
	minSeatsPerRequest = 3  // seats per request

	// A storm becomes the tenant's normal load once it has lasted for sustainedFor, and the last sustainedPeaks
	// half-hourly CPU peaks have all reached sustainedPercent of the request.
	sustainedFor     = time.Hour
	sustainedPeaks   = 12
	sustainedPercent = 95
)

// listStorm detects that large lists from one FlowSchema cause most of the API servers' work.
func listStorm(d *detector) model.Cause {
	flows, total, overloaded := d.flows()
	if len(flows) == 0 {
		return none
	}
	top := slices.MaxFunc(flows, func(a, b model.Flow) int {
		return cmp.Or(cmp.Compare(a.Work, b.Work), strings.Compare(b.Schema, a.Schema))
	})
	requests := top.Requests + top.Rejected
	largeLists := requests > 0 && d.exceeds(top.Work, requests*minSeatsPerRequest)
	if !largeLists || !d.exceeds(top.Work, minStormSeatRate) || !d.exceeds(top.Work*100, total*minStormPercent) {
		return none
	}
	c := model.Cause{
		Confidence: mediumConfidence - 5, CPU: model.CannotHelp, Replicas: model.CannotHelp,
		Says: fmt.Sprintf("most API server load comes from FlowSchema %s (priority level %s), "+
			"in requests as expensive as large LISTs", truncate(top.Schema), truncate(top.Level)),
		Helps: "find the client of that FlowSchema in the audit log and make it watch or paginate; meanwhile give it " +
			"its own priority level with few seats",
		Evidence: []string{fmt.Sprintf("%s uses %.1f of %.1f seats/s with %.1f requests/s (%.1f seats per request)",
			top.Schema, top.Work, total, requests, top.Work/requests)},
	}
	if overloaded {
		c.Confidence = highConfidence
	}
	if d.isSustained() {
		// Clearing CannotHelp lets CPU scale-ups pass again. c.Helps is the remedy's text.
		c.CPU, c.Helps = "", c.Helps+". The load has lasted for hours, so CPU scale-up is no longer blocked"
	} else {
		c.Helps += ". The client would consume any additional CPU"
	}
	return c
}

// isSustained reports whether the storm has become normal load. It does not use the CPU recommendation, because that
// rises within two samples of any storm.
func (d *detector) isSustained() bool {
	peaks, since := d.obs.Profile.CPU.Recent, d.obs.Causes["ListStorm"]
	if since.IsZero() || d.obs.Now.Sub(since) < sustainedFor || d.obs.Profile.Problem(d.obs.Now) != "" {
		return false
	}
	start := len(peaks) - sustainedPeaks
	return start >= 0 && slices.Min(peaks[start:])*100 > d.obs.Size.Requests.CPU*sustainedPercent
}

// flows sums each FlowSchema over all API servers. total is their Work: the APF seats requested per second.
func (d *detector) flows() (all []model.Flow, total float64, overloaded bool) {
	d.eachAPIServer(func(pod *model.Pod, r *model.Reading) {
		used := d.cpuUsage(pod)
		overloaded = overloaded || d.aboveCPUThreshold(used) || pod.Throttled >= throttledPercent
		for i := range r.APIServer.Levels {
			overloaded = overloaded || r.APIServer.Levels[i].Rejected > minRejectionRate
		}
		for _, f := range r.APIServer.Flows {
			total += f.Work
			index := slices.IndexFunc(all, func(o model.Flow) bool { return o.Schema == f.Schema && o.Level == f.Level })
			if index < 0 {
				all = append(all, f)
				continue
			}
			all[index].Requests += f.Requests
			all[index].Work += f.Work
			all[index].Rejected += f.Rejected
		}
	})
	return all, total, overloaded
}
