package estimator

import (
	"fmt"
	"hash/crc32"
	"time"

	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
)

// NextIdle is for how long a resource was seen to be too large, this look included, from what the last look left: all that is recommended and used of
// it is below the policy's share of the size.
//
// Unknown is not idle. A look that knows nothing leaves the spell as it is, for no longer than blink; what a short blindness took of a spell is not
// counted. So a restart of the scaler loses nothing, and a clock that jumps begins anew.
func NextIdle(o *model.Observed, p *model.Policy, r model.Resource) model.Idle {
	was, s := *o.Idle.Of(r), ScaleDownRuleFor(o, p, r)
	switch {
	case !p.Profile:
		return model.Idle{}
	case blank(o, p):
		return unseen(was, o.Now, s.Window)
	case inUse(o, p, r, s):
		return model.Idle{}
	case contradicted(o, &was, r) || was.Highest*100 >= o.Size.Amount(r)*s.Below:
		was = model.Idle{}
	}
	return goesOn(was, o.Now, s.Worth, s.Window, o.Target)
}

// unseen is what a look that knows nothing leaves of a spell.
func unseen(was model.Idle, now time.Time, window time.Duration) model.Idle {
	if was.Since.IsZero() || broken(&was, now, window) {
		return model.Idle{}
	}
	if was.Unknown.IsZero() {
		was.Unknown = now
	}
	return was
}

// goesOn is a spell that goes on, or begins, with so much needed now. What nobody has seen of it is taken off, but for a moment.
func goesOn(was model.Idle, now time.Time, need int64, window time.Duration, target string) model.Idle {
	if broken(&was, now, window) {
		return model.Idle{Since: now, Seen: now, Highest: need}
	}
	every := noted(window)
	if away := now.Sub(was.Seen); away > every+late {
		was.Since = was.Since.Add(away)
	} else if !was.Unknown.IsZero() && now.Sub(was.Unknown) > late {
		was.Since = was.Since.Add(now.Sub(was.Unknown))
	}
	was.Seen = timeutil.Later(was.Seen, tick(now, every, target))
	was.Unknown, was.Highest = time.Time{}, max(was.Highest, need)
	return was
}

// tick is the last time at which spells of a target are noted: all of them at once, for that is one write, and not with those of all other targets.
func tick(now time.Time, every time.Duration, target string) time.Time {
	phase := time.Duration(crc32.ChecksumIEEE([]byte(target))) * time.Second % every
	return now.Add(phase).Truncate(every).Add(-phase)
}

// broken: for too long nobody looked, or a look would have told nothing; or the clock went back.
func broken(was *model.Idle, now time.Time, window time.Duration) bool {
	return now.Before(was.Seen) || now.Sub(was.Seen) > noted(window)+blink || !was.Unknown.IsZero() && now.Sub(was.Unknown) > blink
}

// noted is how often it is noted that a spell goes on, of those that have to last so long: each time is a write of status for each tenant.
func noted(window time.Duration) time.Duration {
	return min(max((window/4).Truncate(time.Minute), 3*time.Minute), 30*time.Minute)
}

const (
	// late is how long a look may be overdue, or tell nothing, for no reason to worry.
	late = 3 * time.Minute
	// blink is for how long nothing may be known of a spell that goes on.
	blink = 10 * time.Minute
)

// blank: the look tells nothing of what is needed, because nobody knows what is used, or nobody can use what does not answer.
func blank(o *model.Observed, p *model.Policy) bool {
	return MissingUsage(o) != "" || p.Probe && o.Probe.Failing
}

// contradicted: since the spell began, a kill or a step that was taken back has shown that it rests on too little.
func contradicted(o *model.Observed, was *model.Idle, r model.Resource) bool {
	n := len(o.Kills)
	return o.Regretted.After(was.Since) || r != model.CPU && n > 0 && o.Kills[n-1].At.After(was.Since)
}

// MissingUsage is why nobody knows what all pods use and need now; empty if that is known.
func MissingUsage(o *model.Observed) string {
	if o.Metrics != "" {
		return "usage metrics are unavailable: " + o.Metrics
	}
	live := 0
	for i := range o.Pods {
		switch pod := &o.Pods[i]; {
		case pod.Terminating:
			continue
		case len(pod.Usage) == 0:
			return "no usage metrics for pod " + pod.Name
		}
		live++
	}
	if live == 0 {
		return "the component has no pods"
	}
	return o.Profile.Problem(o.Now)
}

// inUse reports whether a resource is too busy to scale down. busy gives the reason.
func inUse(o *model.Observed, p *model.Policy, r model.Resource, s ScaleDownRule) bool {
	have := o.Size.Amount(r)
	return have == 0 || o.Profile.Of(r).Target == 0 || s.Needs*100 >= have*s.Below ||
		!spikesAllowed(o, p, r) && peak(o.Pods, r)*100 >= have*s.Below
}

// busy is why a resource with a size and a recommendation is in use.
func busy(o *model.Observed, r model.Resource, s ScaleDownRule) string {
	if have := o.Size.Amount(r); s.Needs*100 >= have*s.Below {
		return fmt.Sprintf("up to %d%% of the current size is needed according to WorkloadProfile %s; "+
			"scale-down starts below %d%%", s.Needs*100/have, o.Profile.Name, s.Below)
	}
	return fmt.Sprintf("recent usage reached %d%% of the current size or more", s.Below)
}

func nothing(o *model.Observed, r model.Resource) string {
	why := "WorkloadProfile " + o.Profile.Name + " has no recommendation for this resource"
	if says := o.Profile.Of(r).Says; says != "" {
		why += ": " + says
	}
	return why
}
