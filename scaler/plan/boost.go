package plan

import (
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// boostGuards are the guards that apply to a boost, which is a temporary CPU request for one running pod. A boost is
// short and replaces no pod, so it skips the other guards.
var boostGuards = map[string]bool{
	"mode": true, "pause": true, "freeze": true, "owner": true, "hpa": true, "cause": true, BoundsGuard: true, admissionGuard: true,
}

// boostExtension is how far a needed boost is extended at a time, so that it expires by itself if the scaler stops.
const boostExtension = 4 * time.Minute

// NeedsBoosts reports whether a pod has or needs a boost. If so, the caller must load Pod.BoostRoom and the quotas.
func NeedsBoosts(o *model.Observed, p *model.Policy) bool {
	needed := len(o.Boosts) > 0
	for i := range o.Pods {
		needed = needed || draftBoosts(o, p, i) != nil
	}
	return needed
}

// Boosts returns the CPU boosts that a component's pods should have. Each ends cooldown.boost after it was last needed.
func Boosts(o *model.Observed, p *model.Policy, causes []model.Cause) (all []model.Boost) {
	for i := range o.Pods {
		pod := &o.Pods[i]
		b := model.Boost{Pod: pod.Name, UID: pod.UID}
		if j := slices.IndexFunc(o.Boosts, func(old model.Boost) bool { return old.Pod == b.Pod && old.UID == b.UID }); j >= 0 {
			b = o.Boosts[j]
		}
		maxCPU := (o.Size.Requests.CPU + pod.BoostRoom) / cpuUnit * cpuUnit // BoostRoom is the node's spare CPU.
		b = nextBoost(o, p, largestAllowed(draftBoosts(o, p, i), causes), b, maxCPU)
		if b.CPU > o.Size.Requests.CPU && o.Now.Before(b.Until) && pod.Running && !pod.Terminating {
			all = append(all, b)
		}
	}
	return all
}

// nextBoost updates and extends boost b if a draft still calls for it. If d is nil, it lets the boost expire.
func nextBoost(o *model.Observed, p *model.Policy, d *draft, b model.Boost, maxCPU int64) model.Boost {
	end := o.Now.Add(p.BoostCooldown)
	b.CPU, b.DryRun = min(b.CPU, maxCPU), p.Up == model.DryRun
	if d == nil {
		b.Until = timeutil.Earlier(b.Until, end)
		return b
	}
	// Usage differs with every sample, so resize the pod only if the need has risen clearly, halved or changed source.
	cpu := min(d.value, maxCPU)
	clearlyMore := cpu*100 >= max(b.CPU, o.Size.Requests.CPU)*(100+p.Tolerance)
	if clearlyMore || 2*cpu <= b.CPU || b.Source != d.source && b.CPU > 0 {
		b.CPU, b.Source, b.Reason = cpu, d.source, d.reason
	}
	if b.Until.Before(end.Add(boostExtension / 2)) {
		b.Until = end.Add(boostExtension)
	}
	return b
}

// draftBoosts returns a draft for each proposed boost of pod i that exceeds the component's regular CPU request.
func draftBoosts(o *model.Observed, p *model.Policy, i int) (all []*draft) {
	pod := &o.Pods[i]
	if !p.CPU.Enabled || !boost.Possible(o) || !pod.Running || pod.Terminating {
		return nil
	}
	onePod := *o
	onePod.Pods = o.Pods[i : i+1]
	for _, need := range [...]model.Proposal{boost.Precaution(o, pod), estimator.CPU(&onePod, p)} {
		if need.Temporary && need.Value > o.Size.Requests.CPU {
			evidence, _, _ := strings.Cut(need.Says, targetClause)
			all = append(all, &draft{
				obs: o, policy: p, base: o.Size, decision: model.Up, resource: model.CPU, value: roundUp(model.CPU, need.Value),
				reason: evidence, source: need.Source, boost: true,
			})
		}
	}
	return all
}

// largestAllowed returns the largest draft that passes the guards, or nil.
func largestAllowed(drafts []*draft, causes []model.Cause) (largest *draft) {
	for _, d := range drafts {
		d.causes = causes
		verdicts := d.runGuards(nil)
		if !verdicts[len(verdicts)-1].Held && (largest == nil || d.value > largest.value) {
			largest = d
		}
	}
	return largest
}

// endStoredBoost drafts the return to the regular CPU request, if release 0.2 stored a boost as the tenant's size.
func endStoredBoost(o *model.Observed) *draft {
	last, request := o.LastChange(), o.Size.Requests.CPU
	regular := max(last.BoostedFrom, o.Override.Of(model.CPU))
	if last.BoostedFrom == 0 || regular >= request || last.To.Requests.CPU != request {
		return nil
	}
	return &draft{
		decision: model.Follow, resource: model.CPU, value: regular, source: boost.SourceRelease, lowersRaisedCPU: true, boost: true,
		reason: "the size included a CPU boost, which belongs to running pods only",
	}
}
