package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// wayBack is the first that there is: from a size that pods do not get, or from an API server that does not help.
func wayBack(o *model.Observed, p *model.Policy, causes []model.Cause, proposals []model.Proposal) *draft {
	if d := revert(o); d != nil {
		d.manual = overridden(o)
		return d
	}
	if d := crowdedOut(o); d != nil && memoryWaits(o, p, causes, proposals) {
		d.manual = overridden(o)
		return d
	}
	if !estimator.ReplicaDidNotHelp(o, p, causes) {
		return nil
	}
	back := o.Size
	back.Replicas--
	return &draft{
		decision: model.Revert, back: back,
		reason: fmt.Sprintf("the API server added at %s did not help: about as many requests are queued or rejected "+
			"with 429 as before", o.Added.At.UTC().Format(time.DateTime)),
	}
}

// revert drafts the way back from a size that pods can never get where they are, that no node has room for, or that is too small for the kubelet. Who has
// changed the number of pods since has not made the size theirs.
func revert(o *model.Observed) *draft {
	for _, find := range [...]func(*model.Observed) *draft{keepLimit, unable, infeasible, inadmissible} {
		if d := find(o); d != nil {
			return d
		}
	}
	grown := o.Carried.Decision == model.Up && o.Carried.To.Pod() == o.Size.Pod()
	added := arriving(o)
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Pending != "Unschedulable" || pod.Size != o.Size.Pod() {
			continue
		}
		switch {
		case added:
			return withdraw(o, pod)
		case grown:
			return lighten(o, pod)
		}
	}
	return nil
}

// unfinished: it was decided to take the size back, and the component still has it, as after a scaler that ended in between.
func unfinished(o *model.Observed) bool {
	last := &o.Carried
	return last.Decision == model.Revert && last.From.Pod() == o.Size.Pod() && last.From.Pod() != last.To.Pod()
}

// arriving: another server was added, and has not been seen to run. What each of them got since, as after a kill, has nothing to do with that.
func arriving(o *model.Observed) bool {
	last := &o.Added
	return last.AddsPod() && last.Had.IsZero() && !last.Checked && last.To.Replicas == o.Size.Replicas
}

// lighten drafts the way back to the requests from before, of which a pod had a node, if they were raised just now.
func lighten(o *model.Observed, pod *model.Pod) *draft {
	back := lighter(o.Size, o.Carried.From)
	if guaranteed(o.Size) { // a limit goes with its request, or no node would take the pod
		back = o.Carried.From
		back.Replicas = o.Size.Replicas
	}
	if back == o.Size || o.Now.Sub(o.Carried.At) >= blamed {
		return nil
	}
	return &draft{
		decision: model.Revert, back: back, urgent: true,
		reason: pod.Name + " is unschedulable with its new requests: " + pod.Says,
	}
}

// roomSoon is how long a kubelet may put a larger size off until that is taken back: a node on which two tenants grew at the same time may stay full.
const roomSoon = time.Minute

// crowdedOut drafts the way back to the requests that pods have, where a kubelet has no room for more of them. Memory limits stay, and come then. Where pods are
// replaced, the next one may find room elsewhere.
func crowdedOut(o *model.Observed) *draft {
	back, why := o.Size, ""
	for i := range o.Pods {
		if pod := &o.Pods[i]; pod.Pending == "Deferred" && !pod.Terminating {
			back, why = lighter(back, pod.Actual), "node "+pod.Node+" has too little free capacity for the new requests of "+
				pod.Name+": "+pod.Says
		}
	}
	if back == o.Size || o.Replaced {
		return nil
	}
	return &draft{decision: model.Revert, back: back, urgent: true, reason: why}
}

// memoryWaits for what a kubelet puts off: that of a pod that was killed, a limit that has not come, or growth by use; nor does all
// other growth wait for a request that only follows what is used. CPU alone waits for room as all growth does,
// for the other pods have theirs, and would lose it.
func memoryWaits(o *model.Observed, p *model.Policy, causes []model.Cause, proposals []model.Proposal) bool {
	limitWaits := func(pod model.Pod) bool {
		return pod.Pending == "Deferred" && pod.Actual.Limits.Memory < o.Size.Limits.Memory
	}
	last := &o.Carried
	switch {
	case last.To.Pod() != o.Size.Pod():
		return unfinished(o)
	case lastKill(o).After(last.At), estimator.UnderPressure(o, p) != "":
		return true
	case o.Now.Sub(last.At) < roomSoon:
		return false
	case slices.ContainsFunc(o.Pods, limitWaits), last.From.Limits == last.To.Limits && last.From.Requests.Memory < last.To.Requests.Memory:
		return true
	}
	d := grow(o, p, model.Memory, proposals)
	if d == nil {
		return false
	}
	d.o, d.p, d.causes = o, p, causes
	said := d.pass(nil)
	return said[len(said)-1].Guard == underWay
}

// newNode is how long a cluster that makes nodes when pods wait for one may take to make it.
const newNode = 5 * time.Minute

// withdraw drafts the way back from another server that no node has taken for some time. Those that run have all that they had.
func withdraw(o *model.Observed, pod *model.Pod) *draft {
	last := &o.Added
	if o.Now.Sub(last.At) < newNode {
		return nil
	}
	back := o.Size
	back.Replicas = last.From.Replicas
	return &draft{
		decision: model.Revert, back: back, urgent: true,
		reason: fmt.Sprintf("%s, added at %s, is unschedulable: %s", pod.Name, last.At.UTC().Format(time.TimeOnly), pod.Says),
	}
}

// unable drafts the way back from a smaller size that a pod does not get: a kubelet takes no memory away that is in use, and may say so for ever.
func unable(o *model.Observed) *draft {
	down := &o.Lowered
	if down.At.IsZero() || down.To.Pod() != o.Size.Pod() || down.From.Pod() == down.To.Pod() {
		return nil
	}
	back := down.From
	back.Replicas = o.Size.Replicas
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Pending == "" || !pod.Placed || pod.Actual == o.Size.Pod() || pod.Pending != "Infeasible" && o.Now.Sub(down.At) < blamed {
			continue
		}
		return &draft{
			decision: model.Revert, back: back, urgent: true,
			reason: fmt.Sprintf("the kubelet did not apply the scale-down of %s: the resize is %s: %s",
				pod.Name, pod.Pending, pod.Says),
		}
	}
	return nil
}

// blamed is how long after a growth a pod without a node is put down to it, and not to the nodes; and how long a kubelet may take to make one smaller.
const blamed = 15 * time.Minute

// lighter is a size with the requests of the one before where they were less. A CPU limit keeps its ratio. A memory limit stays, for it may be what a kill called
// for; and so does the request where the two are the same.
func lighter(size, before model.Size) model.Size {
	if cpu := before.Requests.CPU; cpu > 0 && cpu < size.Requests.CPU {
		size = size.With(model.CPU, cpu, 0)
	}
	if memory := before.Requests.Memory; memory > 0 && !guaranteed(size) {
		size.Requests.Memory = min(size.Requests.Memory, memory)
	}
	return size
}

// guaranteed is the QoS class of a pod whose requests are its limits, which a resize in place cannot change.
func guaranteed(size model.Size) bool { return size.Requests == size.Limits }
