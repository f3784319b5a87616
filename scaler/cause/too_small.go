package cause

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// startupPeriod is the time in which a new component's clients connect and its caches fill.
	startupPeriod = time.Hour
	// preKillWindow is the period in which usage shows whether a kill came from the steady state or from a burst.
	preKillWindow = 5 * time.Minute
	// ampleMemoryPercent is the share of the limit below which a container was not short of memory.
	ampleMemoryPercent = 50
)

// initialSizeTooSmall detects a component that was OOM-killed or throttled in its first hour, without unusual load.
func initialSizeTooSmall(d *detector) model.Cause {
	o, createdAt := d.obs, d.obs.Born
	everScaledDown := !o.Lowered.At.IsZero() || !o.Shrunk.IsZero() // according to a ScalingRecord, or to the status
	if createdAt.IsZero() || everScaledDown {
		return none
	}
	// Says is the finding and Helps the remedy, both as text for the user.
	c := model.Cause{
		Says:  "the initial size was too small: the component was OOM-killed or throttled within an hour of its creation",
		Helps: "use a larger preset or bounds.min for similar tenants; the autoscaler scales this one up",
	}
	if killedAtStartup(o, d.policy) {
		c.Confidence = d.undersizedConfidence(&o.Kills[0])
	}
	if c.Confidence > 0 {
		kill, age := &o.Kills[0], o.Kills[0].At.Sub(createdAt).Round(time.Second)
		c.Memory = model.Helps // More memory would help.
		c.Evidence = append(c.Evidence, fmt.Sprintf("%s was killed at %s, %s after creation",
			kill.Pod, model.FormatAmount(model.Memory, kill.Limit), model.ShortDuration(age)))
	}
	for i := range o.Pods {
		if pod := &o.Pods[i]; throttledAtStartup(o, pod) {
			c.Confidence, c.CPU = max(c.Confidence, mediumConfidence), model.Helps
			c.Evidence = append(c.Evidence, fmt.Sprintf("%s is throttled in %d%% of CFS periods", pod.Name, pod.Throttled))
		}
	}
	if c.Confidence == 0 || d.stormSeen() {
		return none
	}
	return c
}

// killedAtStartup reports whether OOM kills began soon after the creation, before any scale-up, and are still recent.
func killedAtStartup(o *model.Observed, p *model.Policy) bool {
	if len(o.Kills) == 0 || !o.Kills[0].AtLimit() {
		return false
	}
	first, last := o.Kills[0].At, o.Kills[len(o.Kills)-1].At
	createdAt, lastScaleUp := o.Born, o.Grown
	return !first.Before(createdAt) && first.Sub(createdAt) <= startupPeriod &&
		(lastScaleUp.IsZero() || !lastScaleUp.Before(first)) && o.Now.Sub(last) <= p.RepeatWithin
}

// undersizedConfidence returns the confidence that ordinary usage, not a burst, caused a kill. A scale-up may replace
// the pod and lose its usage samples. A diagnosis that the previous reconcile made (d.active) is then kept.
func (d *detector) undersizedConfidence(kill *model.Kill) int64 {
	samples := samplesBefore(d.obs, kill)
	switch {
	case slices.ContainsFunc(samples, func(u model.Sample) bool { return u.Memory*100 < kill.Limit*ampleMemoryPercent }):
		return 0
	case !d.obs.Grown.IsZero() && !d.active: // A new diagnosis is not made after a scale-up.
		return 0
	case len(samples) > 0: // Usage was high in all samples before the kill.
		return highConfidence
	case d.active, kill.At.Sub(d.obs.Born) <= preKillWindow: // No samples, but diagnosed before or killed very early.
		return mediumConfidence
	}
	return 0
}

func samplesBefore(o *model.Observed, kill *model.Kill) (samples []model.Sample) {
	for i := range o.Pods {
		if pod := &o.Pods[i]; pod.Name == kill.Pod {
			samples = slices.Concat(pod.EarlierUsage, pod.Usage)
		}
	}
	return slices.DeleteFunc(samples, func(u model.Sample) bool {
		return u.At.After(kill.At) || kill.At.Sub(u.At) > preKillWindow
	})
}

// stormSeen reports whether the API servers' metrics show a flood of LISTs, or the API gateway recently saw one.
func (d *detector) stormSeen() bool {
	if at := d.obs.StormRecorded; !at.Before(d.obs.Born) && d.obs.Now.Sub(at) <= startupPeriod || d.obs.HadCause("ListStorm") {
		return true
	}
	servers := *d.obs
	servers.Pods = slices.Concat(d.obs.Pods, d.obs.Beside["kube-apiserver"]) // Beside has the other components' pods.
	return listStorm(&detector{obs: &servers, policy: d.policy}).Confidence > 0
}

func throttledAtStartup(o *model.Observed, pod *model.Pod) bool {
	return o.Now.Sub(o.Born) <= startupPeriod && o.Grown.IsZero() && pod.Throttled >= throttledPercent && !pod.Terminating
}
