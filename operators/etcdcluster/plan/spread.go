package plan

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// quorumSpread warns if the loss of one node or zone would cost the quorum. Nodes without a zone label are in no zone.
func (c *cluster) quorumSpread() metav1.Condition {
	const conditionType = v1alpha1.QuorumSpreadCondition
	if c.Desired == 1 && len(c.voters()) <= 1 {
		return falseCondition(conditionType, SingleMemberReason, "the only member is a single point of failure; use 3 members")
	}
	_, unscheduled := c.find(func(m member) bool { return m.Node.Name == "" })
	if unscheduled || len(c.voters()) != int(c.Desired) {
		unknown := falseCondition(conditionType, NotScheduledReason, "a member has yet to join, to leave or to get a node")
		unknown.Status = metav1.ConditionUnknown
		return unknown
	}
	if message := c.sharedDomain("node", func(m member) string { return m.Node.Name }); message != "" {
		return falseCondition(conditionType, SharedNodeReason, message)
	}
	if message := c.sharedDomain("zone", func(m member) string { return m.Node.Zone }); message != "" {
		return falseCondition(conditionType, SharedZoneReason, message)
	}
	return trueCondition(conditionType, SpreadReason, "the quorum survives the loss of any one node or labeled zone")
}

func (c *cluster) sharedDomain(kind string, domainOf func(member) string) string {
	for _, m := range c.voters() {
		domain := domainOf(m)
		sharing := c.filter(func(other member) bool { return !other.Learner && domainOf(other) == domain })
		if domain != "" && len(c.voters())-len(sharing) < c.quorum() {
			return fmt.Sprintf("%s share %s %s, whose loss would cost the quorum; provide another %s, then delete the "+
				"PersistentVolumeClaim of one of them to have it replaced", strings.Join(names(sharing), ", "), kind, domain, kind)
		}
	}
	return ""
}
