package replay

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"
	"time"

	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/internal/units"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// Run is one component on its way through time.
type Run struct {
	config    Config
	component Component
	o         model.Observed // as the cluster-scaler knows it now
	policy    model.Policy   // of the last decision
	need      Need
	usage     []model.Sample // of the hungriest pod, since its container was started
	others    []model.Sample // the last one, of all others
	throttled []model.Throttle
	peaks     peaks
	told      int // kills that the recommender knows
	killed    int // in all
	down      down
	wait      time.Duration // after which the last decision wants to be made again; zero if it does not
	holding   string        // the guard that holds something
	would     model.Decision
	lower     model.Size
	mood      mood      // in which the last decision was made
	stands    time.Time // until when it stands, in the same mood
	held      time.Time // until when the guard holds that was told; zero if that is not known
	spells    model.Spells
	step      Step
	totals    Totals
}

// down is the hungriest pod's container after a kill.
type down struct {
	until   time.Time // when the kubelet starts it again; zero if it runs
	backOff time.Duration
	since   time.Time // of the last start after a kill
}

// idleNode always has CPU to spare: no history tells whether a pod had to wait for it.
var idleNode = model.NodeCPU{Used: 1, Allocatable: 1000}

// New begins a run. A component has to have a replica.
func New(c Component, config Config) *Run {
	c.Replicas, c.Size = max(c.Replicas, 1), c.Size.Pod() // what each of more or fewer pods would need, no history tells
	r := &Run{config: config, component: c}
	r.o = model.Observed{
		Now: config.From, Component: c.Name, Quorum: c.Quorum, Replaced: c.Replaced, Resizable: true, Replicas: c.Replicas, Size: c.Size, Scale: c.Scale, BySize: c.BySize,
		Pods: make([]model.Pod, c.Replicas), Packed: c.Packed,
	}
	r.o.Initial = cmp.Or(c.Initial, c.Size)
	if c.Replaced { // the cluster-scaler knows no more of a plain workload
		r.o.Initial = model.Size{Requests: model.Amounts{CPU: r.o.Initial.Requests.CPU}}
	}
	if r.o.BySize == (model.BySize{}) {
		r.o.BySize.Unknown = "the cluster size is unknown"
	}
	r.o.Profile.Unknown = "it has no WorkloadProfile"
	for i := range r.o.Pods {
		r.o.Pods[i] = model.Pod{Name: c.Name + "-" + strconv.Itoa(i), Node: fmt.Sprint("node-", i), Placed: true, Running: true, Ready: true, Throttled: -1, NodeCPU: idleNode}
	}
	r.resize(c.Size)
	r.restart()
	return r
}

// Size that the component has now.
func (r *Run) Size() model.Size { return r.o.Size }

// Totals until now.
func (r *Run) Totals() Totals {
	t := r.totals
	t.Holds = maps.Clone(t.Holds)
	return t
}

// Decide what would be done now, and do nothing.
func (r *Run) Decide() model.Plan {
	r.observe()
	r.surround()
	return plan.Decide(&r.o, &r.policy)
}

// Go on for so long, with what is needed in that time.
func (r *Run) Go(length time.Duration, need Need) Step {
	end := r.o.Now.Add(length)
	r.need, r.step = need, Step{}
	if need.Asleep {
		r.sleep(end)
	}
	for next := r.first(end); r.o.Now.Before(end); next = r.next(end) {
		if r.overflows() {
			r.kill()
			r.look()
			next = r.next(end)
		}
		r.pass(r.awake(next))
		if r.o.Now.Equal(end) {
			r.recommend()
		}
		r.look()
	}
	r.step.At, r.step.Size, r.step.Held, r.step.Would, r.step.Lower = end, r.o.Size, r.holding, r.would, r.lower
	return r.step
}

// sleep skips to the end of a hibernation, when the component gets new pods.
func (r *Run) sleep(end time.Time) {
	r.totals.Time += end.Sub(r.o.Now)
	r.o.Now, r.usage, r.others, r.throttled = end, nil, nil, nil
	r.o.Idle.Resume(end)
	r.start()
	r.restart()
}

// minute is how often a cluster-scaler looks at least where something goes on.
const minute = time.Minute

// first look of a step: at its end, or as soon as usage above a threshold has lasted for long enough.
func (r *Run) first(end time.Time) time.Time {
	p, size := r.config.Policy(r.o.Now), &r.o.Size
	cpu, _ := estimator.CPUSource(&r.o, p)
	lasts := time.Duration(0)
	if have := size.Steered(model.CPU); have > 0 && r.need.CPU*100 > have*cpu.Above {
		lasts = cpu.For + minute
	}
	if have := size.Steered(model.Memory); have > 0 && r.need.Memory*100 > have*p.Memory.Above {
		lasts = max(lasts, p.Memory.For+minute)
	}
	if lasts == 0 || r.need.Unknown {
		return end
	}
	return timeutil.Earlier(r.o.Now.Add(lasts), end)
}

// next look: when the last decision wants to be made again, or at the end.
func (r *Run) next(end time.Time) time.Time {
	if r.wait == 0 {
		return end
	}
	return timeutil.Earlier(r.o.Now.Add(max(r.wait, minute)), end)
}

// awake is the next look, or before it the time at which a killed container runs again.
func (r *Run) awake(next time.Time) time.Time {
	if r.down.until.IsZero() {
		return next
	}
	return timeutil.Earlier(r.down.until, next)
}

// overflows: the container runs, and needs more memory than its limit.
func (r *Run) overflows() bool {
	limit := r.o.Size.Limits.Memory
	return limit > 0 && r.need.Memory > limit && r.down.until.IsZero() && !r.need.Unknown
}

// The kubelet starts a killed container again after 10 seconds, then after twice as long, up to 5 minutes; one that has run for 10 minutes begins anew
// (kubernetes.io/docs, Pod Lifecycle, Container restarts). A container with another size than the one that was killed does not have to wait for long,
// for the master-operator replaces its pod.
const (
	firstBackOff = 10 * time.Second
	mostBackOff  = 5 * time.Minute
	settled      = 10 * time.Minute
)

// kept are as many kills as the status of a ClusterScaler takes.
const kept = 16

func (r *Run) kill() {
	pod, now := &r.o.Pods[0], r.o.Now
	r.killed++
	r.o.Kills = append(r.o.Kills, model.Kill{Pod: pod.Name, Container: strconv.Itoa(r.killed), At: now, Limit: r.o.Size.Limits.Memory})
	if extra := len(r.o.Kills) - kept; extra > 0 {
		r.o.Kills, r.told = append(r.o.Kills[:0], r.o.Kills[extra:]...), max(r.told-extra, 0)
	}
	pod.Running, pod.Ready, pod.Turned = false, false, now
	r.usage, r.throttled = r.usage[:0], r.throttled[:0]
	if r.down.backOff = min(2*r.down.backOff, mostBackOff); r.down.backOff == 0 || now.Sub(r.down.since) >= settled {
		r.down.backOff = firstBackOff
	}
	r.down.until = now.Add(r.down.backOff)
	r.step.Kills++
	r.totals.Kills++
}

// start the killed container again.
func (r *Run) start() {
	pod := &r.o.Pods[0]
	r.down.until, r.down.since = time.Time{}, r.o.Now
	pod.Running, pod.Ready, pod.Turned = true, true, r.o.Now
}

// resize all pods, which they get at once.
func (r *Run) resize(to model.Size) {
	r.o.Size = to
	for i := range r.o.Pods {
		r.o.Pods[i].Size, r.o.Pods[i].Actual = to, to
	}
	if !r.down.until.IsZero() {
		r.down.until, r.down.backOff = timeutil.Earlier(r.down.until, r.o.Now.Add(firstBackOff)), 0
	}
}

// restart tells programs their memory.
func (r *Run) restart() {
	for i := range r.o.Pods {
		if r.component.GoMemLimit && r.o.Size.Limits.Memory > 0 {
			r.o.Pods[i].GoMemLimit = units.GoMemLimit(r.o.Size.Limits.Memory)
		}
	}
}
