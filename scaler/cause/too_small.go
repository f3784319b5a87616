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

// tooSmallFromBirth detects a component that was OOM-killed or throttled in its first hour, without unusual load.
func tooSmallFromBirth(d *detector) model.Cause {
	o := d.obs
	// The rule needs the creation time (Born), and a component that was never made smaller. Lowered is the record of
	// the last scale-down. Shrunk is a time in the status, which also covers reverts and outlives that record.
	if o.Born.IsZero() || !o.Lowered.At.IsZero() || !o.Shrunk.IsZero() {
		return none
	}
	// Says is the finding and Helps the remedy, both as text for the user.
	c := model.Cause{
		Says:  "the initial size was too small: the component was OOM-killed or throttled within an hour of its creation",
		Helps: "use a larger preset or bounds.min for similar tenants; the autoscaler scales this one up",
	}
	if k := o.Kills; killedAtStartup(o, d.policy) {
		c.Confidence = d.undersizedConfidence(&k[0])
	}
	if k := o.Kills; c.Confidence > 0 {
		c.Memory = model.Helps // The enum model.Helps, unlike the text c.Helps, means that more memory would help.
		c.Evidence = append(c.Evidence, fmt.Sprintf("%s was killed at %s, %s after creation",
			k[0].Pod, model.Short(model.Memory, k[0].Limit), model.ShortDuration(k[0].At.Sub(o.Born).Round(time.Second))))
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

// killedAtStartup reports whether the first kill at the memory limit came within startupPeriod of the creation (Born)
// and before any scale-up (Grown), and whether the last kill is recent.
func killedAtStartup(o *model.Observed, p *model.Policy) bool {
	if len(o.Kills) == 0 || !o.Kills[0].AtLimit() {
		return false
	}
	first, last := o.Kills[0].At, o.Kills[len(o.Kills)-1].At
	return !first.Before(o.Born) && first.Sub(o.Born) <= startupPeriod &&
		(o.Grown.IsZero() || !o.Grown.Before(first)) && o.Now.Sub(last) <= p.RepeatWithin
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

// stormSeen reports whether the API servers' metrics show a list storm, or the API gateway saw one in the last hour.
func (d *detector) stormSeen() bool {
	if at := d.obs.StormRecorded; !at.Before(d.obs.Born) && d.obs.Now.Sub(at) <= startupPeriod || d.obs.HadCause("ListStorm") {
		return true
	}
	servers := *d.obs
	servers.Pods = slices.Concat(d.obs.Pods, d.obs.Beside["kube-apiserver"])
	return listStorm(&detector{obs: &servers, policy: d.policy}).Confidence > 0
}

func throttledAtStartup(o *model.Observed, pod *model.Pod) bool {
	return o.Now.Sub(o.Born) <= startupPeriod && o.Grown.IsZero() && pod.Throttled >= throttledPercent && !pod.Terminating
}
