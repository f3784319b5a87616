package plan

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// chooseVolume picks the member that gets the data: the survivor, or else the first whose node is up. Since the
// StatefulSet starts every ordinal below it too, a low one is best. A member without a pod and a claim gets a new volume.
// A cluster that serves is not stopped for a new volume just because of a cordon, since no other node may take one.
func (d *decision) chooseVolume() int32 {
	if d.spec.Survivor != nil {
		return d.ordinal()
	}
	isUp := func(m Member) bool {
		return !m.NodeDown && (!m.HasClaim || m.Pod.Problem.Reason != v1alpha1.UnschedulableReason)
	}
	first := max(0, slices.IndexFunc(d.Members[:], isUp))
	other := slices.IndexFunc(d.Members[:], func(m Member) bool { return isUp(m) && !m.Pinned && (m.HasClaim || !d.clusterServes()) })
	if d.Members[first].Pinned && other >= 0 {
		return int32(other)
	}
	return int32(first)
}

// checkVolume stalls while no pod could write the data. A dry run goes on, unless it has to read that volume.
func (d *decision) checkVolume() phase.Outcome {
	if why := d.whyVolumeIsPinned(); why != "" && (ReplacesData(d.Restore) || d.spec.Survivor != nil) {
		return phase.Stall(v1alpha1.UnschedulableReason, "the restore waits, because "+why+
			". It goes on by itself then, or once a drain has added another member; delete this EtcdRestore to prevent that")
	}
	return phase.Proceed()
}

func (d *decision) whyVolumeIsPinned() string {
	ordinal := d.chooseVolume()
	if m := d.Members[ordinal]; m.Pinned {
		return fmt.Sprintf("the volume of %s is local to node %s, which takes no new pods; uncordon or untaint the node, "+
			"after canceling any drain of it", d.Names.PodName(ordinal), m.Node)
	}
	return ""
}

// hasBetterVolume reports whether the chosen volume's node was cordoned after the choice, and another volume can be used.
func (d *decision) hasBetterVolume() bool {
	return d.Members[d.ordinal()].Pinned && d.chooseVolume() != d.ordinal()
}
