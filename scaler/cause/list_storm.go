package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// A storm is that much work of one flow schema. Kubernetes reckons one seat for a request, and for a list one for each 100 kB (before 1.34 for each hundred
// objects; k8s.io/apiserver, util/flowcontrol/request), so that wide requests are long lists. What it reckons for those that watch a change is left out
// (scaler/source/programs). A level has few schemas, mostly one, so its share within the level says nothing: it is judged over all levels, and by the work of
// each request. The numbers are ours.
const (
	stormWork  = 10        // seats that are asked for in a second: a list of 1 MB, each second
	stormShare = 60        // percent of what all flow schemas ask for
	stormWidth = 3         // seats for each request: on average more than 200 kB
	stormEnds  = 12        // half hours: by then somebody had time to look
	stormTakes = 95        // percent of the CPU request, in each of them: a limit may let no more through
	stormLasts = time.Hour // without an end, so that it is not one of the short peaks that there were before it
)

// listStorm: most of what the API server does is lists of much by the clients of one flow schema.
func listStorm(s *sight) model.Cause {
	flows, total, strained := s.flows()
	if len(flows) == 0 {
		return none
	}
	top := slices.MaxFunc(flows, func(a, b model.Flow) int {
		return cmp.Or(cmp.Compare(a.Work, b.Work), strings.Compare(b.Schema, a.Schema))
	})
	asked := top.Requests + top.Rejected
	if asked <= 0 || !s.over(top.Work, stormWork) || !s.over(top.Work*100, total*stormShare) || !s.over(top.Work, asked*stormWidth) {
		return none
	}
	c := model.Cause{
		Confidence: likely - 5, CPU: model.CannotHelp, Replicas: model.CannotHelp,
		Says: fmt.Sprintf("most API server load comes from FlowSchema %s (priority level %s), "+
			"in requests as expensive as large LISTs", short(top.Schema), short(top.Level)),
		Helps: "find the client of that FlowSchema in the audit log and make it watch or paginate; meanwhile give it " +
			"its own priority level with few seats",
		Evidence: []string{fmt.Sprintf("%s uses %.1f of %.1f seats/s with %.1f requests/s (%.1f seats per request)",
			top.Schema, top.Work, total, asked, top.Work/asked)},
	}
	if strained {
		c.Confidence = sure
	}
	if s.goesOn() {
		c.CPU, c.Helps = "", c.Helps+". The load has lasted for hours, so CPU scale-up is no longer blocked"
	} else {
		c.Helps += ". The client would consume any additional CPU"
	}
	return c
}

// goesOn: the storm was told for an hour, and the WorkloadProfile has seen all requested CPU in use in each half hour until now. That is no storm, but what the
// tenant needs. One that turns requests away while its CPU idles never comes to that. The recommendation alone would not do: it follows a storm within two samples.
func (s *sight) goesOn() bool {
	peaks, since := s.o.Profile.CPU.Recent, s.o.Causes["ListStorm"]
	return !since.IsZero() && s.o.Now.Sub(since) >= stormLasts && s.o.Profile.Problem(s.o.Now) == "" && len(peaks) >= stormEnds && slices.Min(peaks[len(peaks)-stormEnds:])*100 > s.o.Size.Requests.CPU*stormTakes
}

// flows are those of all API servers together, what they ask for, and whether an API server is strained.
func (s *sight) flows() (all []model.Flow, total float64, strained bool) {
	s.servers(func(pod *model.Pod, r *model.Reading) {
		used := s.cpu(pod)
		strained = strained || s.strains(used) || pod.Throttled >= throttled
		for i := range r.APIServer.Levels {
			strained = strained || r.APIServer.Levels[i].Rejected > turnedAway
		}
		for _, f := range r.APIServer.Flows {
			total += f.Work
			at := slices.IndexFunc(all, func(o model.Flow) bool { return o.Schema == f.Schema && o.Level == f.Level })
			if at < 0 {
				all = append(all, f)
				continue
			}
			all[at].Requests, all[at].Work, all[at].Rejected = all[at].Requests+f.Requests, all[at].Work+f.Work, all[at].Rejected+f.Rejected
		}
	})
	return all, total, strained
}
