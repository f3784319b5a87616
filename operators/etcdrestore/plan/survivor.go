package plan

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/operators/internal/phase"
)

// chooseSurvivor records the named member, or else the one with the most recent data.
func (d *decision) chooseSurvivor() phase.Outcome {
	ordinal, found := d.mostRecent()
	name := d.spec.Survivor.Member
	if d.spec.DryRun { // Its pod reads the member that was chosen first.
		name = cmp.Or(name, d.status.Member)
	}
	if name != "" {
		ordinal, found = d.Names.Ordinal(name)
		if !found || int(ordinal) >= len(d.Members) {
			return d.fail(NoSurvivorReason, "%q is not a member; members have names such as %s", name, d.Names.PodName(0))
		}
		if why := d.unusable(d.Members[ordinal]); why != "" {
			return d.fail(NoSurvivorReason, "member %s %s; choose another, or restore from a backup", name, why)
		}
	}
	if !found {
		return d.fail(NoSurvivorReason, "no member with intact data responds; set spec.survivor.member to one whose "+
			"volume is intact, or restore from a backup")
	}
	d.status.Member, d.status.Revision = d.Names.PodName(ordinal), d.Members[ordinal].Revision
	return phase.Proceed()
}

func (d *decision) unusable(m Member) string {
	switch recorded := d.identity().ClusterID; {
	case !m.HasClaim:
		return "has no volume, or its PersistentVolumeClaim is being deleted"
	case m.NodeDown:
		return "is on a node that is not ready"
	case m.Learner: // The seed pod refuses it too, but only after the members have been stopped.
		return "is a learner"
	case m.Corrupt:
		return "has a CORRUPT alarm"
	case m.ClusterID != "" && recorded != "" && m.ClusterID != recorded:
		return "holds the data of another cluster"
	}
	return ""
}

func (d *decision) mostRecent() (ordinal int32, found bool) {
	for i, m := range d.Members {
		if m.Revision == 0 || d.unusable(m) != "" {
			continue
		}
		best := d.Members[ordinal]
		if !found || cmp.Or(cmp.Compare(m.Revision, best.Revision), cmp.Compare(m.RaftIndex, best.RaftIndex)) > 0 {
			ordinal, found = int32(i), true
		}
	}
	return ordinal, found
}

// survivorReport describes a recovery and what it may lose.
func (d *decision) survivorReport() string {
	member, revision, known := d.status.Member, d.status.Revision, d.knownRevision()
	report := fmt.Sprintf("the cluster would be rebuilt from %s at revision %d", member, revision)
	switch {
	case d.Members[d.ordinal()].LockedBy != "":
		report += "; an unfinished restore may have replaced this member's data, and only other members are sure to have the old data"
	case known > revision:
		report += fmt.Sprintf("; the cluster had reached revision %d, so up to %d known revisions would be lost",
			known, known-revision)
	default:
		report += "; no later revision is known, but writes that only the other members received would be lost"
	}
	if d.BackedUpRevision > revision {
		report += fmt.Sprintf("; the backup is more recent, at revision %d, if a dry run finds it intact", d.BackedUpRevision)
	}
	var others []string
	for i, m := range d.Members {
		if name := d.Names.PodName(int32(i)); m.HasClaim && name != member {
			others = append(others, name)
		}
	}
	if len(others) > 0 {
		report += "; the volumes of " + strings.Join(others, ", ") + " would be deleted"
	}
	return report
}
