package cause

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// A webhook is slow when a change through it cannot keep Kubernetes' objective for one object, 99 of 100 within a second (sig-scalability,
// slos/api_call_latency.md), or takes half of that on average, which fewer calls are enough for.
const (
	slowCall  = time.Second
	slowMean  = slowCall / 2
	fewCalls  = 10
	mostSeats = 50 // percent of the taken seats, above which it is the webhook that takes them. Ours

	// A webhook that hangs blocks its callers, so it gets fewer calls still. It counts by the time that they lose.
	blockedCalls = 1.5 // at least two; the count is computed from a rate
	blockedFor   = fewCalls * slowMean
)

// slowWebhook: an admission webhook takes long to answer, and every request that it is asked about with it.
func slowWebhook(s *sight) model.Cause {
	var c model.Cause
	var slow []string
	frequent := false // a few slow calls do not explain the API server's CPU or memory
	s.servers(func(pod *model.Pod, r *model.Reading) {
		holds, seats := 0.0, 0.0
		for i := range r.APIServer.Webhooks {
			w := &r.APIServer.Webhooks[i]
			byMean, byTail, blocking := s.slowness(times(r, max(w.Calls, w.Latency.Count)), w.Latency.Mean, w.Latency.P99)
			switch {
			case byMean:
				c.Confidence = max(c.Confidence, likely+5)
			case blocking:
				c.Confidence = max(c.Confidence, likely)
			case byTail:
				c.Confidence = max(c.Confidence, maybe+5)
			default:
				continue
			}
			slow, holds = append(slow, short(w.Name)), holds+w.Calls*w.Latency.Mean.Seconds()
			frequent = frequent || !blocking
			c.Evidence = append(c.Evidence, fmt.Sprintf("%s calls %s %.1f times/s: mean %s, p99 %s, %.1f/s failed or denied",
				pod.Name, short(w.Name), w.Calls, ms(w.Latency.Mean), ms(w.Latency.P99), w.Rejected))
		}
		for i := range r.APIServer.Levels {
			seats += r.APIServer.Levels[i].Executing
		}
		if seats > 0 && holds*100 >= seats*mostSeats { // by Little's law as many requests wait for it at any time
			c.Confidence = sure + 5
		}
	})
	if c.Confidence == 0 {
		return none
	}
	c.Says = "writes are slowed down by admission webhook " + named(slow)
	c.Helps = "fix the webhook or its backend, lower its timeoutSeconds, or narrow its rules and selectors; "
	if frequent {
		c.CPU, c.Memory = model.CannotHelp, model.CannotHelp
		c.Helps += "scaling the API server will not help"
	} else {
		c.Helps += "it must not match Leases in kube-system, which leader election needs"
	}
	return c
}

// slowness reports in which ways a number of webhook calls was slow.
func (s *sight) slowness(calls float64, mean, p99 time.Duration) (byMean, byTail, blocking bool) {
	return calls >= fewCalls && s.over(mean.Seconds(), slowMean.Seconds()),
		calls >= enough && s.over(p99.Seconds(), slowCall.Seconds()),
		calls >= blockedCalls && calls < fewCalls && s.over(calls*mean.Seconds(), blockedFor.Seconds())
}
