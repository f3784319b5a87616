package plan

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/format/units"
)

// maxListedDemand is the length of status.demand.
const maxListedDemand = 10

// scaleOut requests the new nodes that placeDemand has planned, and reports those that the group may not request.
func (d *decision) scaleOut(g *group) {
	status := &g.out.Status
	var causes []string
	for _, dem := range d.demand {
		if dem.group == g {
			causes = append(causes, dem.description)
		}
	}
	status.Demand = slices.Clone(causes[:min(len(causes), maxListedDemand)])
	status.Needed = g.upcoming + g.nodesToRequest + g.nodesDenied
	if g.joinTimedOut && g.Deployment != nil { // The denied nodes replace the overdue ones, so count them once.
		status.Needed = max(g.upcoming, g.nodesDenied)
	}
	if g.upcoming+g.nodesToRequest == 0 || !g.providerOK {
		status.WaitingSince, g.joinTimedOut = nil, false
	} else if status.WaitingSince == nil {
		status.WaitingSince = new(metav1.NewTime(d.Now.Truncate(time.Second)))
	}
	// A scale-in is cancelled or completed first, or both would change the replicas.
	if g.nodesToRequest > 0 && g.Deployment != nil && !g.shrinking() {
		g.out.Replicas = new(g.Deployment.Replicas + g.nodesToRequest)
	}
	need := render.Count(status.Needed, "more node")
	if len(causes) > 0 {
		need += " for " + units.Abridge(causes, 3, ", ")
	}
	d.reportCapacity(g, need)
}

// shrinking reports whether a scale-in has yet to lower the replicas.
func (g *group) shrinking() bool {
	machine := g.machines[nodeOf(g.operations[scaleIn])]
	return machine != nil && !machine.Deleting
}

func (d *decision) reportCapacity(g *group, need string) {
	setShortage := func(reason, message string, report func(reason, message string)) {
		g.setCondition(v1alpha1.CapacityAvailableCondition, false, reason, message)
		report(reason, message)
	}
	note := func(_, message string) { g.note("%s", message) }
	switch {
	case g.joinTimedOut:
		setShortage(ReasonProviderNoCapacity, fmt.Sprintf(
			"the group needs %s, but none has become Ready within %s, so no node is drained: %s",
			need, g.Spec.ScaleOut.Timeout.Duration, g.providerHint()), g.stall)
	case g.nodesDenied > 0 && g.providerOK && g.Spec.ScaleOut.Mode == v1alpha1.ModeAuto:
		setShortage(ReasonMaxNodesReached,
			fmt.Sprintf("the group needs %s; raise spec.maxNodes from %d", need, g.Spec.MaxNodes), g.stall)
	case g.nodesDenied > 0:
		setShortage(ReasonNodesNeeded, "dry run: would request "+need, note)
	case g.upcoming+g.nodesToRequest > 0:
		setShortage(ReasonScalingOut, "waiting for "+need, g.setProgressing)
	case len(d.unplaceable) > 0:
		setShortage(ReasonNoTemplateFits, "no node and no group's template fits "+units.Abridge(d.unplaceable, 3, ", ")+
			"; compare its requests, node selector, tolerations and volumes with spec.template", note)
	default:
		g.setCondition(v1alpha1.CapacityAvailableCondition, true, ReasonEnoughNodes, "the group needs no further node")
	}
}
