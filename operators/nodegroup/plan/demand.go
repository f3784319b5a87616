package plan

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

type demandKind int

// The kinds of demand, in the order in which they get capacity.
const (
	pendingPod    demandKind = iota // an unschedulable pod
	blockedGrowth                   // a pod whose scale-up does not fit on its node
	displacedPod                    // a pod on a node that is to be replaced
	hotPod                          // a pod on an overloaded node; placed by usage, not by requests
	headroom                        // spare capacity from spec.headroom
)

// demand is a pod that needs capacity.
type demand struct {
	kind        demandKind
	description string
	pod         *corev1.Pod // with the requests that have to fit
	volumes     []*corev1.PersistentVolume
	running     *corev1.Pod // the unmodified pod; set for blockedGrowth and hotPod
	target      *target     // the scaled component; set for blockedGrowth
	owner       *group      // set for headroom, displacedPod and hotPod

	node   string // an existing node on which the pod fits
	group  *group // otherwise, the group that needs a new node for the pod
	denied bool   // that group may not request the node
}

// collectDemand lists all demand, the most urgent first.
func (d *decision) collectDemand(groups []*group) {
	for _, pod := range d.podsOn[""] { // These pods have no node yet.
		if unschedulable(pod) && !needsNoNode(pod) && d.isManaged(pod) {
			d.demand = append(d.demand,
				&demand{kind: pendingPod, description: "unschedulable pod " + podName(pod), pod: pod, volumes: d.volumesOf(pod)})
		}
	}
	for _, t := range d.targets {
		if t.blocked() {
			d.collectGrowth(t)
		}
	}
	for _, g := range groups {
		d.collectDisplaced(g)
		d.collectRelief(g)
		d.collectHeadroom(g)
	}
	slices.SortFunc(d.demand, func(a, b *demand) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), largerFirst(a.pod, b.pod))
	})
}

func (d *decision) collectGrowth(t *target) {
	for _, pod := range d.Cluster.Pods {
		node := d.nodes[pod.Spec.NodeName]
		if node == nil || nodefit.IsFinished(pod) || pod.DeletionTimestamp != nil || !t.owns(pod) {
			continue
		}
		if larger := t.scaledUpPod(pod, node); larger != nil {
			d.demand = append(d.demand, &demand{
				kind: blockedGrowth, description: "scale-up of pod " + podName(pod), pod: larger, running: pod, target: t,
				volumes: d.volumesAfterMove(pod),
			})
		}
	}
}

func (d *decision) collectDisplaced(g *group) {
	if g.replace == nil {
		return
	}
	pods := d.movablePods(g.replace.Name)
	if op := g.operations[g.replaceFor]; op == nil || op.Status.Phase == v1alpha1.NodeOperationPlanning {
		for _, m := range d.planDrain(g.replace.Name).Moves { // A single etcd member is scaled out while it moves.
			for i := 1; m.Strategy == v1alpha1.GrowAndMoveStrategy && i < drainapi.GrownMembers; i++ {
				extra := *m.Pod
				extra.Name = fmt.Sprintf("%s+%d", extra.Name, i)
				pods = append(pods, &extra)
			}
		}
	}
	for _, pod := range pods {
		d.demand = append(d.demand, &demand{
			kind: displacedPod, description: "pod " + podName(pod) + " of node " + g.replace.Name, pod: pod, owner: g,
			volumes: d.volumesAfterMove(pod),
		})
	}
}
