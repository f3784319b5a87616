package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	// walBytes is the usual size of the WAL: five segments and a preallocated one.
	walBytes       = 6 * 64 * mebibyte
	expansionRetry = time.Minute
	// claimTimeout is how long a claim may take to be bound, or to go away.
	claimTimeout = 5 * time.Minute
)

// hasSpaceToDefragment reports whether the volume can hold the copy that etcd writes. It is true if that is unknown.
func hasSpaceToDefragment(m member) bool {
	if m.Claim == nil || m.Claim.CapacityBytes == 0 {
		return true
	}
	return m.probe.Size+m.probe.SizeInUse+walBytes <= m.Claim.CapacityBytes
}

// fitsNewVolume reports whether a replacement would have space for the snapshot that it receives and for the database.
// A volume that is being expanded is given the time for it.
func (c *cluster) fitsNewVolume(m member) bool {
	return m.Claim != nil && !isGrowing(m.Claim) && 2*c.quorumProbe.Size+walBytes <= m.Claim.RequestedBytes
}

func isGrowing(claim *Claim) bool {
	return claim != nil && claim.Bound && !claim.Terminating && claim.CapacityBytes < claim.RequestedBytes
}

// smallestVolume returns status.volumeSize. A learner is left out, because its new claim is expanded only once it is bound.
func (c *cluster) smallestVolume() (smallest *resource.Quantity) {
	learner, joining := c.learner()
	for i, slot := range c.Workload.Slots[:min(int(c.Desired), len(c.Workload.Slots))] {
		claim := slot.Claim
		if claim == nil || claim.Terminating || claim.CapacityBytes == 0 || joining && learner.ordinal == int32(i) {
			continue
		}
		size := claim.CapacityBytes
		if !claim.Resizing { // A driver whose volumes are directories never updates the capacity.
			size = max(size, claim.RequestedBytes)
		}
		if smallest == nil || size < smallest.Value() {
			smallest = resource.NewQuantity(size, resource.BinarySI)
		}
	}
	return smallest
}

// fullVolumes reports voters whose volume is full and that a replacement would not help.
func (c *cluster) fullVolumes() step {
	full := c.filter(func(m member) bool {
		return !m.healthy && m.Pod != nil && m.Pod.Fault == DiskFull && !c.fitsNewVolume(m)
	})
	if len(full) == 0 {
		return step{}
	}
	return c.diskFull(full)
}

func (c *cluster) diskFull(members []member) step {
	remedy := "raise " + c.specField("storage.size") + ", or free space on the volume"
	if slices.ContainsFunc(members, c.awaitsExpansion) {
		remedy = "see the condition VolumesSized for why it has not been expanded yet, or free space on the volume"
	}
	return stall(v1alpha1.NoSpaceReason,
		strings.Join(names(members), " and ")+" cannot run, because no space is left on the volume; "+remedy)
}

// awaitsExpansion reports whether a member's volume is smaller than desired. A new claim is, if the size was ever raised,
// because the StatefulSet's claim template is immutable.
func (c *cluster) awaitsExpansion(m member) bool {
	return m.Claim != nil && m.Claim.RequestedBytes < c.VolumeBytes || isGrowing(m.Claim)
}

// staysTooSmall reports whether a learner's volume cannot hold the database unless a user acts.
func (c *cluster) staysTooSmall(learner member) bool {
	if c.awaitsExpansion(learner) {
		return c.hasExpansionFailed()
	}
	return !c.fitsNewVolume(learner)
}

func (c *cluster) hasExpansionFailed() bool {
	return len(c.smallClaims()) > 0 && c.History.ExpansionError != ""
}

// stuckClaim reports a claim that keeps a member from starting. Once VolumeStuck is reported, claimTimeout is skipped,
// because each retry of a join creates a new claim, which would clear the condition.
func (c *cluster) stuckClaim() step {
	for i, slot := range c.Workload.Slots[:min(int(c.Desired), len(c.Workload.Slots))] {
		claim, name := slot.Claim, c.Names.ClaimName(int32(i))
		if claim == nil || slot.Pod.running() || claim.Since.IsZero() ||
			!c.hasElapsed(claim.Since, claimTimeout) && c.storedCondition(v1alpha1.StalledCondition).Reason != VolumeStuckReason {
			continue
		}
		inspect := fmt.Sprintf("run kubectl -n %s describe pvc %s", c.Names.Namespace, name)
		switch {
		case claim.Terminating:
			return stall(VolumeStuckReason, fmt.Sprintf("PersistentVolumeClaim %s was deleted but is still there, so its member "+
				"gets no new volume; %s to find the pod or finalizer that holds it", name, inspect))
		case !claim.Bound && slot.Pod != nil:
			return stall(VolumeStuckReason, fmt.Sprintf("PersistentVolumeClaim %s gets no volume, so its member cannot start "+
				"(%s); %s, and check its StorageClass and the nodes' capacity", name, slot.Pod.State, inspect))
		}
	}
	return step{}
}

// smallClaims returns an ExpandClaim action for each bound claim that requests less than the desired size.
func (c *cluster) smallClaims() []Action {
	var actions []Action
	for i, slot := range c.Workload.Slots {
		ordinal, claim := int32(i), slot.Claim
		if ordinal < c.Desired && claim != nil && claim.Bound && !claim.Terminating && claim.RequestedBytes < c.VolumeBytes {
			actions = append(actions, Action{
				Operation: ExpandClaim, Name: c.Names.ClaimName(ordinal), UID: claim.UID, Number: c.VolumeBytes,
			})
		}
	}
	return actions
}

// expansions returns the claim expansions to attempt. They need no quorum, because a full volume may have cost it.
func (c *cluster) expansions() []Action {
	if !c.Workload.Exists || !c.hasElapsed(c.History.ExpansionRefused, expansionRetry) {
		return nil
	}
	return c.smallClaims()
}

func (c *cluster) growingClaims() []string {
	var growing []string
	for i, slot := range c.Workload.Slots {
		if isGrowing(slot.Claim) {
			growing = append(growing, c.Names.ClaimName(int32(i)))
		}
	}
	return growing
}

func (c *cluster) volumesSized() metav1.Condition {
	small, pending := c.smallClaims(), c.growingClaims()
	if c.hasExpansionFailed() {
		return falseCondition(v1alpha1.VolumesSizedCondition, ExpansionRefusedReason, "a volume cannot be expanded: "+c.History.ExpansionError+
			". Set allowVolumeExpansion: true on its StorageClass, or move the data to a new cluster with larger volumes; the expansion is "+
			"retried every minute")
	}
	for _, action := range small {
		pending = append(pending, action.Name)
	}
	if len(pending) > 0 {
		return falseCondition(v1alpha1.VolumesSizedCondition, ExpandingReason, "waiting for the expansion of "+strings.Join(pending, ", "))
	}
	return trueCondition(v1alpha1.VolumesSizedCondition, SizedReason, "no volume is smaller than desired")
}
