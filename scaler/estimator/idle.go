package estimator

import (
	"fmt"
	"hash/crc32"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
)

// NextIdle advances a resource's idle period: the time for which its usage and recommendation have stayed below the
// scale-down threshold, which is rule.Below percent of the current size.
//
// Time without metrics does not count, and a gap longer than maxGap ends the period. The period therefore survives a
// restart of the scaler, but not a jump of the clock.
func NextIdle(o *model.Observed, p *model.Policy, r model.Resource) model.Idle {
	idle, rule := *o.Idle.Of(r), ScaleDownRuleFor(o, p, r)
	switch {
	case !p.Profile:
		return model.Idle{}
	case demandUnknown(o, p):
		return pauseIdle(idle, o.Now, rule.Window)
	case inUse(o, p, r, rule):
		return model.Idle{}
	case incidentDuringIdle(o, &idle, r) || idle.Highest*100 >= o.Size.Amount(r)*rule.Below:
		idle = model.Idle{} // Start a new period. Highest is the highest recommendation of the old one.
	}
	return extendIdle(idle, o.Now, rule.Worth, rule.Window, o.Target) // Worth is the recommended size.
}

// pauseIdle notes that metrics are missing, and ends the period if that has lasted too long.
func pauseIdle(idle model.Idle, now time.Time, window time.Duration) model.Idle {
	if idle.Since.IsZero() || idleExpired(&idle, now, window) {
		return model.Idle{}
	}
	if idle.Unknown.IsZero() { // Unknown is since when metrics have been missing.
		idle.Unknown = now
	}
	return idle
}

// extendIdle starts or continues an idle period. It leaves out unobserved time by moving the start forward.
func extendIdle(idle model.Idle, now time.Time, need int64, window time.Duration, target string) model.Idle {
	if idleExpired(&idle, now, window) {
		return model.Idle{Since: now, Seen: now, Highest: need}
	}
	interval := heartbeatInterval(window)
	if gap := now.Sub(idle.Seen); gap > interval+negligibleGap { // Seen is when the period was last confirmed.
		idle.Since = idle.Since.Add(gap)
	} else if !idle.Unknown.IsZero() && now.Sub(idle.Unknown) > negligibleGap {
		idle.Since = idle.Since.Add(now.Sub(idle.Unknown))
	}
	idle.Seen = timeutil.Later(idle.Seen, lastHeartbeat(now, interval, target))
	idle.Unknown, idle.Highest = time.Time{}, max(idle.Highest, need)
	return idle
}

// lastHeartbeat returns when Idle.Seen was last due for its periodic update. The time is the same for all components of
// a target, so that they share one status write, and differs between targets to spread the writes.
func lastHeartbeat(now time.Time, interval time.Duration, target string) time.Time {
	phase := time.Duration(crc32.ChecksumIEEE([]byte(target))) * time.Second % interval
	return now.Add(phase).Truncate(interval).Add(-phase)
}

// idleExpired reports whether metrics were missing for too long, or the clock went backwards.
func idleExpired(idle *model.Idle, now time.Time, window time.Duration) bool {
	return now.Before(idle.Seen) || now.Sub(idle.Seen) > heartbeatInterval(window)+maxGap ||
		!idle.Unknown.IsZero() && now.Sub(idle.Unknown) > maxGap
}

// heartbeatInterval returns how often Idle.Seen is updated. Each update costs a status write.
func heartbeatInterval(window time.Duration) time.Duration {
	return min(max((window/4).Truncate(time.Minute), 3*time.Minute), 30*time.Minute)
}

const (
	// negligibleGap is the longest time without metrics that still counts as idle.
	negligibleGap = 3 * time.Minute
	// maxGap is the longest time without metrics that an idle period survives.
	maxGap = 10 * time.Minute
)

// demandUnknown reports whether usage is missing, or is misleadingly low because the tenant is down.
func demandUnknown(o *model.Observed, p *model.Policy) bool {
	return MissingUsage(o) != "" || p.Probe && o.Probe.Failing
}

// incidentDuringIdle reports whether a rollback (Regretted) or an OOM kill has happened during the idle period.
func incidentDuringIdle(o *model.Observed, idle *model.Idle, r model.Resource) bool {
	return o.Regretted.After(idle.Since) || r != model.CPU && o.LastKill().After(idle.Since)
}

// MissingUsage returns why a pod's usage or the profile is unavailable, or "".
func MissingUsage(o *model.Observed) string {
	if o.Metrics != "" {
		return "usage metrics are unavailable: " + o.Metrics
	}
	for i := range o.Pods {
		if pod := &o.Pods[i]; !pod.Terminating && len(pod.Usage) == 0 {
			return "no usage metrics for pod " + pod.Name
		}
	}
	if o.Live() == 0 {
		return "the component has no pods"
	}
	return o.Profile.Problem(o.Now)
}

// inUse reports whether a resource is too busy to scale down, by its estimated demand (rule.Needs) or its recent usage.
func inUse(o *model.Observed, p *model.Policy, r model.Resource, rule ScaleDownRule) bool {
	current := o.Size.Amount(r)
	return current == 0 || o.Profile.Of(r).Target == 0 || rule.Needs*100 >= current*rule.Below ||
		!spikesAllowed(o, p, r) && peak(o.Pods, r)*100 >= current*rule.Below
}

func whyNotIdle(o *model.Observed, p *model.Policy, r model.Resource, rule ScaleDownRule) string {
	if why := MissingUsage(o); why != "" {
		return why
	}
	if p.Probe && o.Probe.Failing {
		return o.Probe.Problem()
	}
	if current := o.Size.Amount(r); rule.Needs*100 >= current*rule.Below {
		return fmt.Sprintf("up to %d%% of the current size is needed according to WorkloadProfile %s; "+
			"scale-down starts below %d%%", rule.Needs*100/current, o.Profile.Name, rule.Below)
	}
	return fmt.Sprintf("recent usage reached %d%% of the current size or more", rule.Below)
}

func noRecommendationMessage(o *model.Observed, r model.Resource) string {
	why := "WorkloadProfile " + o.Profile.Name + " has no recommendation for this resource"
	if reason := o.Profile.Of(r).Says; reason != "" {
		why += ": " + reason
	}
	return why
}
