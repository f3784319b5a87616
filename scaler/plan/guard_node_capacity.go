package plan

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardNodeCapacity caps a scale-up to the capacity of the pods' nodes, and blocks it if nothing is left. A memory
// limit grows even if its request cannot. A new replica is left to the scheduler, because a node may be added for it.
func guardNodeCapacity(d *draft) model.Verdict {
	if from := d.obs.Size.Amount(d.resource); d.decision != model.Up && d.value <= from {
		return passed
	}
	v := d.avoidRevertedSize()
	if d.resource == model.Replicas {
		return v
	}
	anyScheduled := false
	for i := range d.obs.Pods {
		pod := &d.obs.Pods[i]
		node := nodeOf(d.obs.Nodes, pod.Node)
		if v.Held {
			return v
		}
		if !pod.Terminating && node != nil {
			anyScheduled = true
			d.fitToNode(pod, node, &v)
		}
	}
	if largest := largestAllocatable(d.obs.Nodes, d.resource); !anyScheduled && len(d.obs.Nodes) > 0 && d.value > largest {
		return block(fmt.Sprintf("no schedulable node has %s of allocatable %s", model.FormatAmount(d.resource, d.value), d.resource))
	}
	return v
}

// avoidRevertedSize handles a size that was reverted within the last hour. It falls back to raising only the memory
// limit, or to half of an urgent increase, and otherwise blocks the draft.
func (d *draft) avoidRevertedSize() model.Verdict {
	message, until := d.recentlyReverted()
	reverted := &d.obs.Reverted
	onlyRequestReverted := reverted.From.Limits.Memory == reverted.To.Limits.Memory
	halfway := roundDown(model.Memory, (d.obs.Size.Amount(model.Memory)+reverted.From.Amount(model.Memory))/2)
	switch {
	case message == "":
		return passed
	case d.resource != model.Memory: // Only memory has a fallback, so block the draft.
	case !d.requestIsLimit() && onlyRequestReverted:
		d.maxRequest = d.obs.Size.Requests.Memory
		return model.Verdict{Says: message + "; only the limit is raised"}
	case d.requestIsLimit() && d.stillUseful(halfway):
		d.value = min(d.value, halfway)
		return model.Verdict{Says: message + "; trying half of that increase"}
	}
	return model.Verdict{Held: true, Says: message, Until: until}
}

// stillUseful reports whether the scale-up is worth applying if it is capped to amount. A capped memory limit is only
// useful in an emergency, and must exceed both the current limit by 10% and the amount that was observed to be needed.
func (d *draft) stillUseful(amount int64) bool {
	from := d.obs.Size.Amount(d.resource)
	if d.resource == model.Memory {
		return d.urgent && amount > max(from+from/10, d.observedNeed)
	}
	return !d.manual && amount > from && (amount-from)*100 >= from*d.policy.Tolerance
}

// recentlyReverted returns a message and a retry time if the same or a smaller increase was reverted recently.
func (d *draft) recentlyReverted() (message string, until time.Time) {
	reverted, next := &d.obs.Reverted, d.applyTo(d.obs.Size)
	if reverted.At.IsZero() || reverted.Source == model.SourceAdmission || d.obs.Now.Sub(reverted.At) >= retryInfeasibleAfter {
		return "", time.Time{}
	}
	for _, amount := range [...]func(model.Size) int64{
		func(s model.Size) int64 { return s.Requests.Of(d.resource) },
		func(s model.Size) int64 { return s.Amount(d.resource) },
	} {
		if rejected := amount(reverted.From); amount(next) >= rejected && rejected > amount(reverted.To) {
			return fmt.Sprintf("a resize to %s of %s was reverted at %s because the kubelet or the scheduler rejected it",
				model.FormatAmount(d.resource, rejected), d.resource, reverted.At.UTC().Format("15:04")), reverted.At.Add(retryInfeasibleAfter)
		}
	}
	return "", time.Time{}
}

const retryInfeasibleAfter = time.Hour

// fitToNode caps the draft to the capacity of one pod's node, and updates the verdict.
func (d *draft) fitToNode(pod *model.Pod, node *model.Node, v *model.Verdict) {
	from, bounding := d.obs.Size.Amount(d.resource), d.boundingNode(node)
	if allocatable := roundDown(d.resource, bounding.Allocatable.Of(d.resource)); d.value > allocatable {
		if allocatable <= from {
			*v = block(fmt.Sprintf("%s of %s exceeds the allocatable capacity of node %s (%s)",
				model.FormatAmount(d.resource, d.value), d.resource, bounding.Name, model.FormatAmount(d.resource, allocatable)))
			return
		}
		v.Says = joinMessages(v.Says, fmt.Sprintf("capped from %s to the allocatable capacity of node %s",
			model.FormatAmount(d.resource, d.value), bounding.Name))
		d.value = allocatable
	}
	have, want := pod.Size.Requests.Of(d.resource), d.applyTo(d.obs.Size).Requests.Of(d.resource)
	available := have + max(node.Free.Of(d.resource), 0)/d.podsOn(node.Name)
	switch {
	case want <= available || want <= have: // The request fits.
	case d.resource == model.Memory && !d.requestIsLimit():
		d.capRequest(max(d.obs.Size.Requests.Memory, roundDown(d.resource, available)))
		v.Says = joinMessages(v.Says, fmt.Sprintf("the limit is raised, but the request is capped at %s by the free capacity "+
			"of node %s", model.FormatAmount(d.resource, d.maxRequest), node.Name))
	case d.stillUseful(roundDown(d.resource, available)):
		d.value = min(d.value, roundDown(d.resource, available))
		v.Says = joinMessages(v.Says, fmt.Sprintf("capped from %s to the free capacity of node %s",
			model.FormatAmount(d.resource, want), node.Name))
	default:
		*v = block(fmt.Sprintf("node %s has too little free capacity for a request of %s %s for pod %s",
			node.Name, model.FormatAmount(d.resource, want), d.resource, pod.Name))
	}
}

// boundingNode returns the node whose allocatable capacity caps the amount. For a request that is the pod's own. For a
// memory limit it is the component's largest, so that a pod on a small node does not keep the others from growing.
func (d *draft) boundingNode(own *model.Node) *model.Node {
	if d.resource != model.Memory || d.requestIsLimit() {
		return own
	}
	for i := range d.obs.Pods {
		pod := &d.obs.Pods[i]
		if n := nodeOf(d.obs.Nodes, pod.Node); n != nil && !pod.Terminating && n.Allocatable.Memory > own.Allocatable.Memory {
			own = n
		}
	}
	return own
}

// podsOn counts the component's pods that share a node's free capacity.
func (d *draft) podsOn(node string) (n int64) {
	for i := range d.obs.Pods {
		if pod := &d.obs.Pods[i]; pod.Node == node && !pod.Terminating {
			n++
		}
	}
	return max(n, 1)
}

func nodeOf(nodes []model.Node, name string) *model.Node {
	for i := range nodes {
		if nodes[i].Name == name {
			return &nodes[i]
		}
	}
	return nil
}

// largestAllocatable returns the largest allocatable amount of a resource on any schedulable node.
func largestAllocatable(nodes []model.Node, r model.Resource) (largest int64) {
	for i := range nodes {
		if !nodes[i].Closed { // neither cordoned nor unready
			largest = max(largest, nodes[i].Allocatable.Of(r))
		}
	}
	return largest
}
