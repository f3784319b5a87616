package plan

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// chooseVolume picks the member that gets the data: the survivor, or else the first whose node is up. Since the
// StatefulSet starts every ordinal below it too, a low one is best. A member without a pod and a claim gets a new volume.
// A cordon is no reason to add a member, because it is easily lifted.
func (d *decision) chooseVolume() int32 {
	if d.spec.Survivor != nil {
		return d.ordinal()
	}
	isUp := func(m Member) bool {
		return !m.NodeDown && (!m.HasClaim || m.Pod.Problem.Reason != v1alpha1.UnschedulableReason)
	}
	first := max(0, slices.IndexFunc(d.Members[:], isUp))
	other := slices.IndexFunc(d.Members[:], func(m Member) bool { return isUp(m) && m.HasClaim && !m.Pinned })
	if d.Members[first].Pinned && other >= 0 {
		return int32(other)
	}
	return int32(first)
}

// checkVolume keeps the members running while no pod could write the data.
func (d *decision) checkVolume() phase.Outcome {
	if why := d.whyVolumeIsPinned(); why != "" {
		return phase.Stall(v1alpha1.UnschedulableReason, "the restore waits, because "+why)
	}
	return phase.Proceed()
}

func (d *decision) whyVolumeIsPinned() string {
	ordinal := d.chooseVolume()
	if m := d.Members[ordinal]; m.Pinned {
		return fmt.Sprintf("the volume of %s is local to node %s, which takes no new pods; cancel any drain of the node, "+
			"and uncordon or untaint it", d.Names.PodName(ordinal), m.Pod.Node)
	}
	return ""
}
