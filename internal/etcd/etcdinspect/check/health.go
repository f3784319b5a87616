package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/internal/format/render"
)

// maxApplyLag is the gap between the committed and the applied index above which etcd rejects writes.
const maxApplyLag = 5000

func checkHealth(d *Data, o *outcome) {
	if d.Cluster.Stalled != "" {
		o.addFinding(critical, "EtcdCluster", "the EtcdCluster is stalled: "+d.Cluster.Stalled,
			"follow the remedy in the message; "+d.command("status")+" shows the members")
	}
	checkQuorum(d, o)
	checkClusterIDs(d, o)
	for _, m := range d.Members {
		checkMemberHealth(d, o, m)
	}
	o.addMissingData(d.MemberListError)
	o.summary = render.Count(len(d.Members), "healthy member")
}

// checkQuorum relies on linearizable reads: one that succeeds proves a leader and a quorum.
func checkQuorum(d *Data, o *outcome) {
	voters := slices.DeleteFunc(slices.Clone(d.Members), func(m Member) bool { return m.Learner })
	switch {
	case !slices.ContainsFunc(voters, func(m Member) bool { return m.Error == "" && m.ReadError == "" }):
		o.addFinding(critical, "quorum", "no member serves linearizable reads: the cluster has lost quorum or is unreachable",
			d.remedy("bring the members back; if a majority is lost for good, run "+d.command("restore")+
				" --survivor --dry-run", "check the endpoints, the credentials and the members' logs"))
	case len(voters)%2 == 0 && d.MemberListError == "":
		o.addFinding(info, "members", fmt.Sprintf("%d voting members tolerate no more failures than %d", len(voters), len(voters)-1),
			"run an odd number of members")
	}
}

func checkClusterIDs(d *Data, o *outcome) {
	reachable := d.responding(&outcome{})
	for _, m := range reachable {
		if first := reachable[0]; m.ClusterID != first.ClusterID {
			o.addFinding(critical, "cluster ID", fmt.Sprintf("%s belongs to cluster %x, but %s to cluster %x",
				first.Name, first.ClusterID, m.Name, m.ClusterID),
				"stop the member that has the wrong data, or remove its endpoint, before clients write to it")
			return
		}
	}
}

func checkMemberHealth(d *Data, o *outcome, m Member) {
	switch {
	case m.Unlisted:
		o.addMissingData(m.Name + " is not in spec.imported.endpoints")
	case m.Error != "" || m.ReadError != "":
		o.addFinding(warning, m.Name, "the member is unhealthy: "+cmp.Or(m.Error, m.ReadError),
			d.remedy("check its pod, node and volume; "+d.command("status")+" shows whether it is being replaced",
				"check the member's process, network and certificates"))
	case m.RaftIndex > m.AppliedIndex+maxApplyLag:
		o.addFinding(warning, m.Name, "the member has yet to apply "+render.Thousands(int64(m.RaftIndex-m.AppliedIndex))+
			" committed entries, so it rejects writes", "check its disk latency and CPU, and look for expensive requests")
	}
}
