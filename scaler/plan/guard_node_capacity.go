package plan

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardNodeCapacity trims what is more than the nodes of the pods have, and holds what is left of nothing. A memory request that a node has no room
// for stays: the limit still grows, and a kill averted is worth more than a reservation. Whether there is a node for another API server is for the scheduler
// to find out, for one may be made for it; one that was taken back is not tried again for a while.
func guardNodeCapacity(d *draft) model.Verdict {
	if from := d.o.Size.Amount(d.resource); d.decision != model.Up && d.value <= from {
		return passed
	}
	v := d.tried()
	if d.resource == model.Replicas {
		return v
	}
	placed := false
	for i := range d.o.Pods {
		pod := &d.o.Pods[i]
		node := nodeOf(d.o.Nodes, pod.Node)
		if v.Held {
			return v
		}
		if !pod.Terminating && node != nil {
			placed = true
			d.fit(pod, node, &v)
		}
	}
	if most := largestOf(d.o.Nodes, d.resource); !placed && len(d.o.Nodes) > 0 && d.value > most {
		return hold(fmt.Sprintf("no schedulable node has %s of allocatable %s", model.Short(d.resource, d.value), d.resource))
	}
	return v
}

// tried: what was taken back within the last hour is not tried again; if that was a memory request alone, it stays and the limit grows.
func (d *draft) tried() (v model.Verdict) {
	says, end := d.wasInfeasible()
	switch {
	case says == "":
	case d.resource == model.Memory && d.limitKept():
		d.most, v.Says = d.o.Size.Requests.Memory, says+"; only the limit is raised"
	case d.tight() && d.settles((d.o.Size.Amount(model.Memory)+d.o.Reverted.From.Amount(model.Memory))/2):
		v.Says = says + "; trying half of that increase"
	default:
		v = model.Verdict{Held: true, Says: says, Until: end}
	}
	return v
}

// settles for less memory than a kill calls for, if that is a tenth more than there is, and more than was proven to be too little: at its present size the
// container would be killed again and again.
func (d *draft) settles(most int64) bool {
	from, most := d.o.Size.Amount(model.Memory), most/memoryGrain*memoryGrain
	if !d.urgent || d.resource != model.Memory || most <= max(from+from/10, d.proven) {
		return false
	}
	d.value = min(d.value, most)
	return true
}

// takesWhatIsFree trims a request to the room on the node, if that is still worth a change.
func (d *draft) takesWhatIsFree(room int64) bool {
	from := d.o.Size.Amount(d.resource)
	room = room / grain(d.resource) * grain(d.resource)
	if d.resource == model.Memory || d.manual || room <= from || (room-from)*100 < from*d.p.Tolerance {
		return false
	}
	d.value = min(d.value, room)
	return true
}

// wasInfeasible: as much was tried within the last hour, and taken back.
func (d *draft) wasInfeasible() (says string, end time.Time) {
	tried, next := &d.o.Reverted, d.size(d.o.Size)
	if tried.At.IsZero() || tried.Source == model.SourceAdmission || d.o.Now.Sub(tried.At) >= sameAgain {
		return "", time.Time{}
	}
	for _, amount := range [...]func(model.Size) int64{
		func(s model.Size) int64 { return s.Requests.Of(d.resource) },
		func(s model.Size) int64 { return s.Amount(d.resource) },
	} {
		if was := amount(tried.From); amount(next) >= was && was > amount(tried.To) {
			return fmt.Sprintf("a resize to %s of %s was reverted at %s because the kubelet or the scheduler rejected it",
				model.Short(d.resource, was), d.resource, tried.At.UTC().Format("15:04")), tried.At.Add(sameAgain)
		}
	}
	return "", time.Time{}
}

// fit trims the draft to the pod's own node, and holds it if that leaves nothing.
func (d *draft) fit(pod *model.Pod, node *model.Node, v *model.Verdict) {
	from, end := d.o.Size.Amount(d.resource), d.end(node)
	if all := end.Allocatable.Of(d.resource) / grain(d.resource) * grain(d.resource); d.value > all {
		if all <= from {
			*v = hold(fmt.Sprintf("%s of %s exceeds the allocatable capacity of node %s (%s)",
				model.Short(d.resource, d.value), d.resource, end.Name, model.Short(d.resource, all)))
			return
		}
		v.Says = joined(v.Says, fmt.Sprintf("capped from %s to the allocatable capacity of node %s",
			model.Short(d.resource, d.value), end.Name))
		d.value = all
	}
	have, want := pod.Size.Requests.Of(d.resource), d.size(d.o.Size).Requests.Of(d.resource)
	room := have + max(node.Free.Of(d.resource), 0)/d.lodgers(node.Name)
	switch {
	case want <= room || want <= have:
	case d.resource == model.Memory && !d.tight():
		most := max(d.o.Size.Requests.Memory, room/memoryGrain*memoryGrain)
		if d.most == 0 || most < d.most {
			d.most = most
		}
		v.Says = joined(v.Says, fmt.Sprintf("the limit is raised, but the request is capped at %s by the free capacity "+
			"of node %s", model.Short(d.resource, d.most), node.Name))
	case d.settles(room), d.takesWhatIsFree(room):
		v.Says = joined(v.Says, fmt.Sprintf("capped from %s to the free capacity of node %s",
			model.Short(d.resource, want), node.Name))
	default:
		*v = hold(fmt.Sprintf("node %s has too little free capacity for a request of %s %s for pod %s",
			node.Name, model.Short(d.resource, want), d.resource, pod.Name))
	}
}

// end is the node that has to have the whole amount. For a request it is the pod's own. A memory limit above the request may be more than a node has, and ends at
// the largest that the component runs on: a pod on a small node, which ends where its node does either way, keeps nobody on a large one from being rescued.
func (d *draft) end(own *model.Node) *model.Node {
	if d.resource != model.Memory || d.tight() {
		return own
	}
	for i := range d.o.Pods {
		pod := &d.o.Pods[i]
		if n := nodeOf(d.o.Nodes, pod.Node); n != nil && !pod.Terminating && n.Allocatable.Memory > own.Allocatable.Memory {
			own = n
		}
	}
	return own
}

// limitKept: what was taken back was a request alone.
func (d *draft) limitKept() bool {
	return !d.tight() && d.o.Reverted.From.Limits.Memory == d.o.Reverted.To.Limits.Memory
}

// tight: the memory request is the limit, and cannot stay behind.
func (d *draft) tight() bool { return d.o.Size.Limits.Memory <= d.o.Size.Requests.Memory }

// lodgers counts the component's pods on a node: what is free there is for all of them.
func (d *draft) lodgers(node string) (n int64) {
	for i := range d.o.Pods {
		if pod := &d.o.Pods[i]; pod.Node == node && !pod.Terminating {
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

// largestOf is the most of a resource that an open node has.
func largestOf(nodes []model.Node, r model.Resource) (most int64) {
	for i := range nodes {
		if !nodes[i].Closed {
			most = max(most, nodes[i].Allocatable.Of(r))
		}
	}
	return most
}
