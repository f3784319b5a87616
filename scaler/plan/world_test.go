package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/policy"
)

var start = time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)

// What the source of usage keeps, and how old a reading may be (scaler/source/utilization).
const (
	samplePeriod = 15 * time.Second
	keptSamples  = 64
	staleAfter   = 2 * time.Minute
)

// ampleRoom is what a node lends to a boost, unless a scenario describes the node.
const ampleRoom = 64_000

// world is one component with all that decisions about it rest on; commands of a scenario change it.
type world struct {
	o       model.Observed
	spec    v1alpha1.ClusterScalerSpec
	usage   map[string][]model.Sample // by pod, of the container that runs now
	refuses map[string]string         // pods whose node does not give them another size: Deferred or Infeasible
	fault   string                    // of the metrics API
	silent  time.Duration             // since when the profile has no sample
	says    map[string]*model.Reading // by pod, as of now
	plan    model.Plan                // the last one

	policies    []v1alpha1.ScalingPolicy
	replicas    int // that it should have, where their number is not decided
	groupMoves  int // of its group within groupWithin
	groupWithin time.Duration
}

func newWorld() *world {
	return &world{o: model.Observed{Now: start}, usage: map[string][]model.Sample{}, refuses: map[string]string{}, says: map[string]*model.Reading{}}
}

// build makes another component with a past of its own, its pods well and in their size. Time and nodes stay.
func (w *world) build(name string, pods int, quorum bool, size model.Size) {
	w.usage, w.refuses, w.says = map[string][]model.Sample{}, map[string]string{}, map[string]*model.Reading{}
	w.o = model.Observed{Now: w.o.Now, Component: name, Quorum: quorum, Size: size, Nodes: w.o.Nodes}
	w.o.Profile.Unknown, w.replicas = "there is no WorkloadProfile of it", 0
	w.o.BySize.Unknown = "its API servers have not told yet what they store"
	w.o.Windows.Says = "no window is configured; add one to spec.maintenance"
	w.o.Turn.Open = true
	for i := range pods {
		w.o.Pods = append(w.o.Pods, model.Pod{
			Name: fmt.Sprintf("%s-%d", name, i), Size: size, Actual: size, Running: true, Ready: true, Placed: true,
			BoostRoom: ampleRoom,
		})
	}
}

func (w *world) pod(name string) *model.Pod {
	i := slices.IndexFunc(w.o.Pods, func(p model.Pod) bool { return p.Name == name })
	if i < 0 {
		return nil
	}
	return &w.o.Pods[i]
}

// look returns what the sources would report now.
func (w *world) look() *model.Observed {
	o := w.o
	o.Pods, o.Metrics = slices.Clone(w.o.Pods), w.fault
	o.Profile.LastSample = o.Now.Add(-w.silent)
	fresh := false
	for i := range o.Pods {
		if r := w.says[o.Pods[i].Name]; r != nil {
			o.Pods[i].Reading = *r
			o.Pods[i].Reading.At = o.Now
		}
		if node := nodeOf(o.Nodes, o.Pods[i].Node); node != nil {
			o.Pods[i].BoostRoom = boost.Lendable(node.Free.CPU, nil) / (&draft{obs: &o}).podsOn(node.Name)
		}
		usage := w.usage[o.Pods[i].Name]
		usage = usage[max(0, len(usage)-keptSamples):]
		if n := len(usage); n > 0 && o.Now.Sub(usage[n-1].At) <= staleAfter {
			o.Pods[i].Usage, fresh = usage, true
		}
	}
	if o.Metrics == "" && !fresh {
		o.Metrics = "no reading of its pods yet"
	}
	return &o
}

// policy that the ClusterScaler has for the component.
func (w *world) policy() model.Policy {
	return policy.For(Defaults(), &v1alpha1.ClusterScaler{Spec: w.spec}, w.policies).Of(w.o.Component).Policy
}

func (w *world) decide() *model.Plan {
	policy := w.policy()
	w.count(&policy)
	policy.GroupMoves, policy.GroupWithin = w.groupMoves, w.groupWithin
	w.plan = Decide(w.look(), &policy)
	w.o.Idle, w.o.Causes = w.plan.Idle, w.o.CausesNow(w.plan.Causes)
	o := w.look()
	if w.plan.Acts() {
		o.Size = w.plan.To
	}
	w.o.Boosts = Boosts(o, &policy, w.plan.Causes)
	return &w.plan
}

// count is the number of pods that the controller observes, if the policy scales replicas.
func (w *world) count(p *model.Policy) {
	switch {
	case p.Replicas.Max == 0:
		w.o.Size.Replicas = 0
	case w.o.Size.Replicas == 0:
		w.o.Size.Replicas = int64(len(w.o.Pods))
	}
	w.o.Replicas = cmp.Or(int(w.o.Size.Replicas), w.replicas)
}

// kill is what the kernel does to a container at its limit, and the kubelet after it.
func (w *world) kill(pod *model.Pod, limit int64) {
	w.o.Kills = append(w.o.Kills, model.Kill{Pod: pod.Name, Container: fmt.Sprint(pod.Name, len(w.o.Kills)), At: w.o.Now, Limit: limit})
	delete(w.usage, pod.Name)
}

// apply carries the last plan out, so that the next decision sees its result.
func (w *world) apply() {
	unserved, _ := w.look().Unserved()
	if carryOut(&w.o, &w.plan); estimator.AddedForSeats(&w.plan) {
		w.o.Added.Unserved = unserved
	}
	w.kubelet()
	if last := &w.o.Added; last.Had.IsZero() && !slices.ContainsFunc(w.o.Pods, func(p model.Pod) bool { return !p.Running }) {
		last.Had, w.o.Carried.Had = w.o.Now, w.o.Now
	}
}

// kubelet gives containers the size of their pods, or reports why it cannot.
func (w *world) kubelet() {
	for i := range w.o.Pods {
		pod := &w.o.Pods[i]
		if why := w.refuses[pod.Name]; why != "" && pod.Size != pod.Actual {
			pod.Pending, pod.Says = why, "the node has too little memory"
			continue
		}
		pod.Actual, pod.Pending, pod.Says, pod.Refused = pod.Size, "", "", false
	}
	if down := &w.o.Lowered; down.Had.IsZero() && !slices.ContainsFunc(w.o.Pods, func(p model.Pod) bool { return p.Actual != down.To.Pod() }) {
		down.Had = w.o.Now
	}
}

// carryOut is the controller, and everybody after it: what is news is written down, and what is meant to be done is done.
func carryOut(o *model.Observed, p *model.Plan) {
	if p.Record() {
		o.Remember(p.Decided(o.Now))
	}
	if p.DryRun {
		return
	}
	switch p.Decision {
	case model.Up:
		o.Grown = o.Now
		resize(o, p.To)
	case model.Follow:
		resize(o, p.To)
	case model.Down, model.Revert:
		o.Shrunk = o.Now
		resize(o, p.To)
	case model.Restart:
		o.Moves, o.Restarted = append(o.Moves, o.Now), o.Now
		for i := range o.Pods {
			o.Pods[i].GoMemLimit = units.GoMemLimit(o.Pods[i].Size.Limits.Memory)
		}
	case model.NoChange, model.Hold:
	}
}

func resize(o *model.Observed, size model.Size) {
	o.Size = size
	for n := len(o.Pods); size.Replicas > 0 && n != int(size.Replicas); n = len(o.Pods) { // the master-operator, and all that comes after it
		if n > int(size.Replicas) {
			o.Pods = slices.Clone(o.Pods[:n-1])
			continue
		}
		o.Pods = append(slices.Clone(o.Pods), model.Pod{
			Name: fmt.Sprintf("%s-%d", o.Component, n), Size: size.Pod(), Actual: size.Pod(), Running: true, Ready: true, Placed: true,
			BoostRoom: ampleRoom,
		})
	}
	for i := range o.Pods {
		o.Pods[i].Size = size.Pod()
	}
}
