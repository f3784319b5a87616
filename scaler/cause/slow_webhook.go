package cause

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// A webhook is slow if it alone breaks Kubernetes' SLO for writes, a p99 of one second. A mean of half that also
// counts, and takes fewer calls to measure.
const (
	slowCall        = time.Second
	slowMean        = slowCall / 2
	minCalls        = 10
	dominantPercent = 50 // share of the busy APF seats that wait for slow webhooks

	// A hanging webhook blocks its callers and so gets even fewer calls. It is detected by their total waiting time.
	minHungCalls = 1.5 // at least two; the count is computed from a rate
	minHungTime  = minCalls * slowMean
)

// slowWebhook detects an admission webhook that delays requests. Says is the finding, and Helps the remedy.
func slowWebhook(d *detector) model.Cause {
	var c model.Cause
	var slow []string
	frequent := false // a few slow calls do not explain the API server's CPU or memory
	d.eachAPIServer(func(pod *model.Pod, r *model.Reading) {
		waiting, seats := 0.0, 0.0
		for i := range r.APIServer.Webhooks {
			w := &r.APIServer.Webhooks[i]
			byMean, byP99, hanging := d.slowness(countOf(r, max(w.Calls, w.Latency.Count)), w.Latency.Mean, w.Latency.P99)
			switch {
			case byMean:
				c.Confidence = max(c.Confidence, mediumConfidence+5)
			case hanging:
				c.Confidence = max(c.Confidence, mediumConfidence)
			case byP99:
				c.Confidence = max(c.Confidence, lowConfidence+5)
			default:
				continue
			}
			slow, waiting = append(slow, truncate(w.Name)), waiting+w.Calls*w.Latency.Mean.Seconds()
			frequent = frequent || !hanging
			c.Evidence = append(c.Evidence, fmt.Sprintf("%s calls %s %.1f times/s: mean %s, p99 %s, %.1f/s failed or denied",
				pod.Name, truncate(w.Name), w.Calls, ms(w.Latency.Mean), ms(w.Latency.P99), w.Rejected))
		}
		for i := range r.APIServer.Levels {
			seats += r.APIServer.Levels[i].Executing
		}
		if seats > 0 && waiting*100 >= seats*dominantPercent { // by Little's law, waiting is the number of calls in flight
			c.Confidence = highConfidence + 5
		}
	})
	if c.Confidence == 0 {
		return none
	}
	c.Says = "writes are slowed down by admission webhook " + joinNames(slow)
	c.Helps = "fix the webhook or its backend, lower its timeoutSeconds, or narrow its rules and selectors; "
	if frequent {
		c.CPU, c.Memory = model.CannotHelp, model.CannotHelp
		c.Helps += "scaling the API server will not help"
	} else {
		c.Helps += "it must not match Leases in kube-system, which leader election needs"
	}
	return c
}

// slowness reports whether a webhook is slow by its mean latency, by its p99, or because its few calls hang.
func (d *detector) slowness(calls float64, mean, p99 time.Duration) (byMean, byP99, hanging bool) {
	return calls >= minCalls && d.exceeds(mean.Seconds(), slowMean.Seconds()),
		calls >= minP99Samples && d.exceeds(p99.Seconds(), slowCall.Seconds()),
		calls >= minHungCalls && calls < minCalls && d.exceeds(calls*mean.Seconds(), minHungTime.Seconds())
}
