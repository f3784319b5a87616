package check

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

func checkConsistency(d *Data, o *outcome) {
	voters := slices.DeleteFunc(d.responding(o), func(m Member) bool { return m.Learner }) // Learners reject HashKV.
	o.addMissingData(d.MemberListError)
	if len(voters) < 2 {
		o.notApplicable, o.summary = true, "a single voting member has nothing to be compared with"
		return
	}
	o.addMissingData(d.Hashes.Error)
	compareHashes(d, o)
	if len(o.findings) == 0 {
		compareRevisions(o, voters)
	}
	o.summary = fmt.Sprintf("%d members have the same hash at revision %d", len(d.Hashes.ByMember), d.Hashes.Revision)
}

const undecidedRemedy = "compare the members' data before you replace any of them, or restore a backup from before " +
	"they diverged"

func compareHashes(d *Data, o *outcome) {
	names := slices.Sorted(maps.Keys(d.Hashes.ByMember))
	votes := map[uint32]int{}
	var listed []string
	for _, name := range names {
		votes[d.Hashes.ByMember[name]]++
		listed = append(listed, fmt.Sprintf("%s has %08x", name, d.Hashes.ByMember[name]))
	}
	if len(votes) < 2 {
		return
	}
	evidence := fmt.Sprintf("at revision %d, %s", d.Hashes.Revision, strings.Join(listed, ", "))
	majority := len(names)/2 + 1
	if slices.Max(slices.Collect(maps.Values(votes))) < majority {
		o.addFinding(critical, "", "the members have different data, and no majority agrees: "+evidence, undecidedRemedy)
		return
	}
	for _, name := range names {
		if votes[d.Hashes.ByMember[name]] < majority {
			o.addFinding(critical, name, "the member's data differs from that of the majority: "+evidence,
				d.remedy("delete the member's PersistentVolumeClaim and pod, so that the operator replaces it",
					"remove the member, delete its data directory and add it again"))
		}
	}
}

// compareRevisions finds a member that lost its latest writes. Hashes miss it, because they end at the lowest revision.
func compareRevisions(o *outcome, voters []Member) {
	for i, a := range voters {
		for _, b := range voters[i+1:] {
			if a.Idle && b.Idle && a.ClusterID == b.ClusterID && a.AppliedIndex == b.AppliedIndex && a.Revision != b.Revision {
				o.addFinding(critical, "", fmt.Sprintf("the members have different data: at applied index %d, %s has revision %d "+
					"and %s has revision %d", a.AppliedIndex, a.Name, a.Revision, b.Name, b.Revision), undecidedRemedy)
				return
			}
		}
	}
}
