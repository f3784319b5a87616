package sim

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// runScaler imitates the scaler's reconcile around plan.Decide. It randomly skips components and reads a stale cache.
func runScaler(f *fleet, t *tenant) {
	for _, c := range t.components {
		if f.oneIn(8) {
			continue
		}
		if !f.oneIn(4) {
			c.syncCache(f)
		}
		o := f.observe(c)
		p := plan.Decide(o, &c.policy)
		f.report.Decisions++
		if p.Held != nil { // A guard has blocked a change.
			f.report.Holds[p.Held.Guard]++
		}
		crashed := p.Record() && f.recordAndApply(c, o, &p)
		if crashed {
			f.report.Deaths++
			c.syncCache(f)
			continue
		}
		c.truth.countReconcile(p.Idle != c.status.Idle)
		c.status.Kills, c.status.Idle = o.Kills, p.Idle // Idle tracks for how long the component has been oversized.
		c.updateQueueEntry(o, &p)
		c.markScaleDownEffective(f)
		f.decideBoosts(c, o, p.Causes)
		if !p.Record() { // Otherwise recordAndApply has stored newer values.
			c.status.Grown, c.status.Shrunk = o.Grown, o.Shrunk // the times of the last scale-up and scale-down
		}
	}
}

// recordAndApply writes the ScalingRecord, the spec and the status. The scaler may crash before each of them.
func (f *fleet) recordAndApply(c *component, o *model.Observed, p *model.Plan) (crashed bool) {
	if f.crashes() {
		return true
	}
	c.writeRecord(f, o, p)
	if p.Decision == model.Hold || p.DryRun {
		return false
	}
	f.recordOOMScaleUp(c, o, p)
	if p.Decision == model.Revert { // Only the last recorded revert blocks a retry, even if a crash interrupts it.
		c.truth.refused = model.Size{}
	}
	if f.crashes() {
		return true
	}
	f.checkPlan(c, o, p)
	if p.Decision == model.Restart {
		c.restartedAt = f.now
	} else {
		c.size, c.resized = p.To, f.now
	}
	if p.Decision == model.Down {
		f.queue.markApplied(c, f.now)
	}
	if f.crashes() {
		return true
	}
	switch p.Decision {
	case model.Up:
		c.status.Grown = f.now
	case model.Down, model.Revert:
		c.status.Shrunk = f.now
	default: // Other decisions have no timestamp in the status.
	}
	return false
}

// markScaleDownEffective records when all cached pods first ran with the lowered size.
func (c *component) markScaleDownEffective(f *fleet) {
	down := &c.status.Lowered // the last scale-down; its Had is zero until it takes effect
	if down.Had.IsZero() && down.To == c.size &&
		!slices.ContainsFunc(c.cachedPods, func(s cachedPod) bool { return s.Actual != c.size || !s.Running }) {
		down.Had = f.now
	}
}

func (f *fleet) crashes() bool { return f.oneIn(30) }

// recordKey deduplicates repeated decisions, like a record's name in scaler/record.
type recordKey struct {
	model.PastDecision
	lastScaleUp, lastScaleDown, oomKill time.Time
}

// writeRecord creates the decision's ScalingRecord unless it exists. A repeated decision gets a new one at most every
// five minutes if it follows the daily load, and every hour if it is blocked (Hold) or a dry run.
func (c *component) writeRecord(f *fleet, o *model.Observed, p *model.Plan) {
	key := recordKey{PastDecision: p.Decided(time.Time{}), lastScaleUp: o.Grown, lastScaleDown: o.Shrunk}
	key.Source, key.Reason = "", "" // not part of a record's name
	if p.Decision == model.Follow {
		key.At = f.now.Truncate(5 * time.Minute)
	}
	if p.Source == "oom" {
		key.oomKill = p.Signal
	}
	if p.Decision == model.Hold || p.DryRun {
		key.At = f.now.Truncate(time.Hour)
	}
	if p.Decision == model.Restart {
		key.At = o.Restarted // the previous restart, so that each new one gets its own record
	}
	if c.records[key] {
		return
	}
	c.records[key] = true
	if p.Decision == model.Restart {
		f.restartTimes = append(f.restartTimes, f.now)
	}
	f.report.Records++
	c.truth.countRecord(f, c)
	c.status.Remember(p.Decided(f.now))
	f.queue.record(c, p, f.now)
}

// syncCache refreshes the scaler's pod cache.
func (c *component) syncCache(f *fleet) {
	c.cachedPods = c.cachedPods[:0]
	for _, p := range c.pods {
		pod := model.Pod{
			Name: p.name, Size: p.size, Actual: p.actual, Running: p.running, Ready: p.ready(f.now), Turned: p.readyTransition(),
			Placed: p.node != nil, Pending: p.pending, Says: "the node says so", GoMemLimit: p.goMemLimit, Usage: p.usage,
		}
		if p.running {
			pod.Started, pod.CPUWait = p.started, p.cpuWait
		}
		if p.node != nil {
			pod.Node = p.node.name
		} else {
			pod.Pending = "Unschedulable"
		}
		c.cachedPods = append(c.cachedPods, cachedPod{pod, p.kills})
	}
}

// observe builds the input of a decision. Pods may be stale, but the scaler always sees its own writes. The result is
// valid until the next call, which reuses its memory.
func (f *fleet) observe(c *component) *model.Observed {
	o := &f.observed
	pods, nodes := o.Pods[:0], o.Nodes[:0]
	*o = c.status
	o.Now, o.Component, o.Quorum, o.Size, o.Kills, o.Replicas = f.now, c.kind, c.quorum, c.size, c.kills(), c.replicas
	o.Windows.Open, o.Turn = inMaintenanceWindow(f.now), f.queue.admissions[c.name] // Turn: its state in the queue
	o.Initial, o.Peer, o.RequestsWait = c.initial, f.peerOf(c), f.requestIncreaseBlocker()
	o.RestoreChangeTimes() // Recovers the time of the last resize, in case a crash kept it out of the status.
	o.Restarted = c.restartedAt
	o.Restarting = f.now.Sub(c.restartedAt) < rolloutTimeout && slices.ContainsFunc(c.pods, c.outdated)
	o.Moves, o.Pods, o.Nodes = f.restartTimes[max(0, len(f.restartTimes)-100):], pods, nodes // Moves: recent disruptions
	hasSamples := false
	for i := range c.cachedPods {
		o.Pods = append(o.Pods, c.cachedPods[i].Pod)
		pod := &o.Pods[i]
		pod.Usage = f.recentSamples(pod.Usage)
		hasSamples = hasSamples || pod.Usage != nil
		if pod.Placed {
			pod.NodeCPU = f.nodeCPU(f.nodesByName[pod.Node])
		}
		o.Nodes = f.appendNode(o.Nodes, pod)
	}
	switch {
	case f.now.Before(f.metricsDownUntil):
		o.Metrics = "the metrics API does not answer"
	case !hasSamples:
		o.Metrics = "no reading of its pods yet"
	}
	return o
}

// peerOf describes the component's etcd or API server if that recently ran out of memory, as the real scaler does.
func (f *fleet) peerOf(c *component) model.Peer {
	peer := c.peer
	if peer == nil || f.now.Sub(peer.status.Rescued) > c.policy.RepeatWithin {
		return model.Peer{}
	}
	percent := peer.size.Limits.Memory * 100 / peer.initial.Limits.Memory
	return model.Peer{Name: peer.kind, Rescued: peer.status.Rescued, LimitPercent: percent}
}

// kills merges the kills in the scaler's status with those in the cached pods, and keeps the last 16.
func (c *component) kills() []model.Kill {
	all := slices.Clip(c.status.Kills)
	for i := range c.cachedPods {
		for _, k := range c.cachedPods[i].kills {
			if !slices.ContainsFunc(all, func(known model.Kill) bool { return known.Container == k.Container }) {
				all = append(all, k)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b model.Kill) int { return a.At.Compare(b.At) })
	return all[max(0, len(all)-16):]
}

// recentSamples returns the retained samples, or nil if the newest is stale.
func (f *fleet) recentSamples(usage []model.Sample) []model.Sample {
	if n := len(usage); n == 0 || f.now.Sub(usage[n-1].At) > 2*time.Minute {
		return nil
	}
	return usage[max(0, len(usage)-int(sampleRetention/f.config.Step)):]
}

// appendNode adds the pod's node. All nodes have the same size, so the others would not affect the decision.
func (f *fleet) appendNode(nodes []model.Node, pod *model.Pod) []model.Node {
	if !pod.Placed || slices.ContainsFunc(nodes, func(n model.Node) bool { return n.Name == pod.Node }) {
		return nodes
	}
	n := f.nodesByName[pod.Node]
	return append(nodes, model.Node{Name: n.name, Allocatable: n.allocatable, Free: addAndSubtract(n.allocatable, model.Amounts{}, n.requested)})
}
