package sim

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/controller/disruption"
)

// rolloutTimeout is how long the scaler waits for a restart before it requests another.
const rolloutTimeout = 15 * time.Minute

// runOperator applies sizes, boosts and restarts to pods. It randomly skips components to simulate delay.
func runOperator(f *fleet, t *tenant) {
	for _, c := range t.components {
		if f.oneIn(3) {
			continue
		}
		for i, p := range c.pods {
			switch {
			case c.mustRecreate(p):
				p.release()
				c.pods[i] = f.newPod(c, p.number)
				c.pods[i].crashLoopSince, c.pods[i].surge = p.crashLoopSince, p.surge
			case p.size != c.size && (p.running || p.failures == 1): // The first restart has no backoff.
				p.setSize(c.size)
			default:
				f.applyBoost(c, p)
			}
		}
		if c.quorum {
			f.rollQuorum(c)
		} else {
			f.rollWithSurge(c)
		}
	}
}

// mustRecreate reports whether an outdated pod is unscheduled or in backoff, and so cannot be resized in place.
func (c *component) mustRecreate(p *pod) bool {
	n := len(p.kills)
	killedAtOldLimit := n > 0 && p.kills[n-1].Limit < c.size.Limits.Memory
	inBackOff := !p.running && p.failures > 1 // A pod shows CrashLoopBackOff until the kubelet has restarted it.
	return p.node == nil && p.size != c.size || inBackOff && (p.size != c.size || killedAtOldLimit)
}

// rollQuorum replaces the outdated quorum member that internal/controller/disruption selects, if any.
func (f *fleet) rollQuorum(c *component) {
	var members []disruption.Member
	leader := slices.IndexFunc(c.pods, func(p *pod) bool { return p.ready(f.now) })
	for i, p := range c.pods {
		ready := p.ready(f.now)
		members = append(members, disruption.Member{
			Name: p.name, Outdated: c.outdated(p), Healthy: ready, Broken: !p.running, Leader: i == leader,
		})
	}
	if step := disruption.Next(members); step.Restart != "" {
		i := slices.IndexFunc(c.pods, func(p *pod) bool { return p.name == step.Restart })
		f.checkReplacement(c, c.pods[i])
		c.pods[i].release()
		c.pods[i] = f.newPod(c, c.pods[i].number)
	}
}

// rollWithSurge replaces outdated pods one at a time. It deletes an old pod only once its replacement is ready.
func (f *fleet) rollWithSurge(c *component) {
	if i := slices.IndexFunc(c.pods, func(p *pod) bool { return p.surge }); i >= 0 {
		switch replacement, old := c.pods[i], slices.IndexFunc(c.pods, c.outdated); {
		case old < 0: // The old pod was recreated meanwhile, so the Deployment has one pod too many.
			c.deletePod(i)
		case replacement.ready(f.now):
			replacement.surge = false
			f.checkReplacement(c, c.pods[old])
			c.deletePod(old)
		}
		return
	}
	if i := slices.IndexFunc(c.pods, c.outdated); i >= 0 {
		replacement := f.newPod(c, c.pods[i].number)
		replacement.surge = true
		c.pods = append(c.pods, replacement)
	}
}

func (c *component) outdated(p *pod) bool { return p.created.Before(c.restartedAt) }

func (c *component) deletePod(i int) {
	c.pods[i].release()
	c.pods = slices.Delete(c.pods, i, i+1)
}
