package sim

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/scaler/model"
)

// node is a simulated node with its kubelet's accounting.
type node struct {
	name        string
	allocatable model.Amounts // as the Node reports it
	capacity    model.Amounts // what the kubelet really accepts
	requested   model.Amounts // sum of the pods' specs
	granted     model.Amounts // sum of the resources in effect
	boostedCPU  int64         // millicores of all temporary CPU increases (boosts), on top of requested and granted

	neighbors       neighbors // CPU demand of other workloads on the node
	demand          int64     // millicores that its pods and the neighbors want
	reportsUsage    bool      // the metrics API lists it
	reportsPressure bool      // its kernel has PSI
}

// pod is a simulated pod with one container.
type pod struct {
	name            string
	number          int // replica index within the component
	node            *node
	size, actual    model.Size // resources in the spec, and those that the kubelet has applied
	goMemLimit      int64
	created         time.Time
	started         time.Time // of the current or last container
	running         bool
	backoffUntil    time.Time
	failures        int    // consecutive
	pending         string // why a resize is pending: Infeasible or Deferred
	infeasibleSince time.Time
	kills           []model.Kill   // the last two, as in a pod's status
	usage           []model.Sample // the scaler's samples of the current container
	crashLoopSince  time.Time      // time of the first kill; zero once it runs steadily
	memoryAtKill    int64
	surge           bool  // it will replace an outdated pod
	demand          int64 // millicores that it wanted when it was last sampled
	cpuWait         int64 // percent of the time in which it waited for a CPU then
	boost           int64 // millicores that it has above its size
	slowStart       bool  // its node was saturated when it started
}

// newPod creates and schedules a pod of the component's size. Its number determines its share of the load.
func (f *fleet) newPod(c *component, number int) *pod {
	p := &pod{name: fmt.Sprintf("%s-%d", c.name, c.podsCreated), number: number, size: c.size, created: f.now, backoffUntil: f.now}
	c.podsCreated++
	if c.goMemLimit {
		p.goMemLimit = units.GoMemLimit(c.size.Limits.Memory)
	}
	f.schedulePod(c, p)
	return p
}

// bestNode returns the fitting node with the most free memory. A quorum member must stay with its volume.
func (f *fleet) bestNode(c *component, number int, requests model.Amounts) (best *node) {
	var mostFree int64
	for _, n := range f.nodes {
		free := addAndSubtract(n.allocatable, model.Amounts{}, n.requested)
		free.CPU -= n.boostedCPU
		if volumeNode := c.volumeNodes[number]; volumeNode != nil && volumeNode != n {
			continue
		}
		if !exceeds(requests, free) && free.Memory > mostFree {
			best, mostFree = n, free.Memory
		}
	}
	return best
}

func (f *fleet) schedulePod(c *component, p *pod) {
	if best := f.bestNode(c, p.number, p.size.Requests); best != nil {
		p.node = best
		if c.quorum {
			c.volumeNodes[p.number] = best
		}
		best.requested = addAndSubtract(best.requested, p.size.Requests, model.Amounts{})
		p.setActual(p.size)
	}
}

func (p *pod) setSize(size model.Size) {
	p.node.requested = addAndSubtract(p.node.requested, size.Requests, p.size.Requests)
	p.size = size
}

func (p *pod) setActual(size model.Size) {
	p.node.granted = addAndSubtract(p.node.granted, size.Requests, p.actual.Requests)
	p.actual, p.pending = size, ""
}

// release frees the pod's resources on its node.
func (p *pod) release() {
	if p.node != nil {
		p.setBoost(0)
		p.setSize(model.Size{})
		p.setActual(model.Size{})
	}
}

func addAndSubtract(sum, plus, minus model.Amounts) model.Amounts {
	return model.Amounts{CPU: sum.CPU + plus.CPU - minus.CPU, Memory: sum.Memory + plus.Memory - minus.Memory}
}

func (p *pod) ready(now time.Time) bool {
	startup := 10 * time.Second
	if p.slowStart {
		startup = 45 * time.Second
	}
	return p.running && now.Sub(p.started) >= startup
}

// readyTransition approximates the last transition time of the Ready condition.
func (p *pod) readyTransition() time.Time {
	if n := len(p.kills); !p.running && n > 0 {
		return p.kills[n-1].At
	}
	return p.started
}

// runKubelet starts, resizes and OOM-kills containers. It randomly skips pods to simulate delay.
func runKubelet(f *fleet, t *tenant) {
	for _, c := range t.components {
		for _, p := range c.pods {
			if f.oneIn(8) {
				continue
			}
			switch {
			case p.node == nil:
				f.schedulePod(c, p)
				continue
			case !p.running && !f.now.Before(p.backoffUntil):
				p.start(f)
			case p.running && p.actual != p.size:
				p.resize(f.now)
				f.checkInfeasible(c, p)
			default:
				p.pending = ""
			}
			if p.running {
				f.enforceMemoryLimit(c, p)
			}
		}
	}
}

func (p *pod) start(f *fleet) {
	p.running, p.started, p.usage = true, f.now, nil
	p.slowStart, p.cpuWait = p.node.saturated(), 0
	p.resize(f.now)
}

// resize applies the pod's size in place, or marks the resize as Infeasible or Deferred.
func (p *pod) resize(now time.Time) {
	granted := addAndSubtract(p.node.granted, p.size.Requests, p.actual.Requests)
	granted.CPU += p.node.boostedCPU
	switch {
	case !exceeds(p.size.Requests, p.actual.Requests): // Requests that do not grow always fit.
		p.setActual(p.size)
	case exceeds(p.size.Requests, p.node.capacity):
		if p.pending != "Infeasible" {
			p.pending, p.infeasibleSince = "Infeasible", now
		}
	case exceeds(granted, p.node.allocatable):
		p.pending = "Deferred"
	default:
		p.setActual(p.size)
	}
}

func exceeds(a, b model.Amounts) bool { return a.CPU > b.CPU || a.Memory > b.Memory }

// enforceMemoryLimit kills a container that needs more than its limit, except in the step in which it starts.
func (f *fleet) enforceMemoryLimit(c *component, p *pod) {
	if f.now.Sub(p.started) >= backoffResetAfter {
		p.failures = 0
		p.crashLoopSince = time.Time{}
	}
	if _, memory := f.demand(c, p); memory > p.actual.Limits.Memory && f.now.After(p.started) {
		p.memoryAtKill = memory
		f.kill(c, p)
	}
}

const backoffResetAfter = 10 * time.Minute

func (f *fleet) kill(c *component, p *pod) {
	f.lastContainerID++
	k := model.Kill{Pod: p.name, Container: fmt.Sprint(f.lastContainerID), At: f.now, Limit: p.actual.Limits.Memory}
	p.kills = append(p.kills[max(0, len(p.kills)-1):], k)
	c.truth.addKill(k)
	f.report.Kills++
	if p.crashLoopSince.IsZero() {
		p.crashLoopSince = f.now
	}
	f.checkCrashLoop(c, p)
	p.running, p.backoffUntil = false, f.now.Add(backOff(p.failures))
	p.failures++
}

// backOff is the kubelet's restart delay: none at first, then doubling from 10s to 5m.
func backOff(failures int) time.Duration {
	if failures == 0 {
		return 0
	}
	return min(10*time.Second<<min(failures-1, 8), 5*time.Minute)
}

// demand returns what the container would use now without limits.
func (f *fleet) demand(c *component, p *pod) (cpu, memory int64) {
	cpu = int64(c.cpu.at(f.now, p.started, p.number, f.noise()))
	memory = int64(c.memory.at(f.now, p.started, p.number, f.noise()))
	return cpu, memory
}

func (f *fleet) noise() float64 { return 0.06*f.random.Float64() - 0.03 }
