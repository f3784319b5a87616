package cause

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// minRejectionRate ignores occasional 429 responses. It is in requests per second.
	minRejectionRate = 0.1
	// seatsFullPercent is below 100 because seats are sampled at one instant, and some may be lent to other levels.
	seatsFullPercent = 90
)

// seatsFull detects requests that are queued or rejected for lack of seats (the concurrency units of API Priority and
// Fairness) while the API server has idle CPU. The cause's CPU, Memory and Replicas say whether more would help.
func seatsFull(d *detector) model.Cause {
	c := model.Cause{CPU: model.CannotHelp, Memory: model.CannotHelp, Replicas: model.Helps}
	var full []string
	d.eachAPIServer(func(pod *model.Pod, r *model.Reading) {
		if d.wouldGetMoreCPU(pod) {
			c.CPU = "" // unknown effect: this server may hold its seats longer because it lacks CPU
			return
		}
		levels, rejects := d.fullLevels(pod, r.APIServer, &c)
		full = append(full, levels...)
		if len(levels) == 0 {
			return
		}
		c.Confidence = max(c.Confidence, d.seatsConfidence(pod, rejects))
		if !d.cpuUsage(pod).known { // Without usage data, more CPU cannot be ruled out as a remedy.
			c.CPU = ""
		}
	})
	if c.Confidence == 0 {
		return none
	}
	c.Says = "requests are queued or rejected with 429 because of the concurrency limit of " + joinNames(full)
	c.Helps = "raise the priority level's nominalConcurrencyShares, the API server's in-flight request limits or its " +
		"replicas, or rate-limit the client"
	if c.CPU == model.CannotHelp {
		c.Says, c.Helps = c.Says+"; CPU is not the bottleneck", c.Helps+"; more CPU will not help"
	}
	return c
}

// wouldGetMoreCPU reports whether the scaler would give the pod more CPU. A pod that uses up its request on a node with
// idle CPU gets none. Blaming CPU in that case would lead to neither a boost nor another replica.
func (d *detector) wouldGetMoreCPU(pod *model.Pod) bool {
	if pod.Throttled >= throttledPercent || !d.policy.CPU.Enabled || estimator.CPUFollowsLoad(d.obs, d.policy) {
		return d.mayLackCPU(pod)
	}
	trigger, _ := boost.Trigger(d.obs, d.policy, pod)
	return d.mayLackCPU(pod) && trigger.Enabled && d.cpuUsage(pod).high > trigger.Above
}

// seatsConfidence returns the confidence, which is highest if requests are rejected and CPU is known to suffice.
func (d *detector) seatsConfidence(pod *model.Pod, rejects bool) int64 {
	switch known := d.cpuUsage(pod).known; {
	case rejects && known:
		return highConfidence
	case rejects || known:
		return mediumConfidence
	}
	return lowConfidence
}

// fullLevels names the exhausted priority levels of one API server, and adds the evidence to c.
func (d *detector) fullLevels(pod *model.Pod, a *model.APIServer, c *model.Cause) (full []string, rejects bool) {
	if len(a.Levels) == 0 && d.exceeds(a.Rejected, minRejectionRate) {
		c.Evidence = append(c.Evidence, fmt.Sprintf("%s rejects %.1f of %.1f requests/s with 429",
			pod.Name, a.Rejected, a.Requests))
		return []string{"the API server"}, true
	}
	for i := range a.Levels {
		l := &a.Levels[i]
		rejecting := d.exceeds(l.Rejected, minRejectionRate)
		if queueing := l.Queued > 0 && l.Seats > 0 && d.exceeds(l.Executing*100, l.Seats*seatsFullPercent-1); !rejecting && !queueing {
			continue
		}
		rejects = rejects || rejecting
		name, schema := "priority level "+truncate(l.Name), topFlowSchema(a.Flows, l.Name)
		if schema != "" {
			name += " (FlowSchema " + truncate(schema) + ")"
		}
		full = append(full, name)
		c.Evidence = append(c.Evidence, fmt.Sprintf("%s: %s has %.0f seats, %.0f in use, %.0f requests queued, "+
			"%.1f/s rejected%s",
			pod.Name, name, l.Seats, l.Executing, l.Queued, l.Rejected, parenthesized(l.Reason)))
	}
	return full, rejects
}

func parenthesized(reason string) string {
	if reason == "" {
		return ""
	}
	return " (" + truncate(reason) + ")"
}

// topFlowSchema returns the FlowSchema of a level with the most rejections, or else the most work, or "".
func topFlowSchema(flows []model.Flow, level string) string {
	flows = slices.DeleteFunc(slices.Clone(flows), func(f model.Flow) bool { return f.Level != level })
	if len(flows) == 0 {
		return ""
	}
	return slices.MaxFunc(flows, func(a, b model.Flow) int {
		return cmp.Or(cmp.Compare(a.Rejected, b.Rejected), cmp.Compare(a.Work, b.Work), cmp.Compare(b.Schema, a.Schema))
	}).Schema
}
