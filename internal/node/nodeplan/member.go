package nodeplan

import (
	"fmt"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// DesiredMembers returns the number of members that a cluster reports to be working toward, or 0.
func DesiredMembers(ec *v1alpha1.EtcdCluster) int {
	if n := ec.Status.DesiredMembers; n > 0 {
		return int(n)
	}
	_, desired, _ := strings.Cut(ec.Status.ReadyMembers, "/") // Older releases report only "ready/desired".
	n, _ := strconv.Atoi(desired)
	return n
}

// chooseMemberStrategy picks how an etcd member moves. It assumes that the volume can follow; place corrects that.
func (p *Planner) chooseMemberStrategy(m *Move, node *corev1.Node) {
	m.Etcd, m.Strategy = p.etcdOf(m.Pod), v1alpha1.MoveMemberStrategy
	if m.Pod.UID == "" { // a placeholder for a member that has a volume but no pod
		m.block(v1alpha1.LocalDataReason, "the etcd member is stopped, and its volume is local to the node; %s",
			unlessRestoring(m.Etcd, "wake or restore its cluster, or delete the claim if the data is no longer needed"))
	}
	if m.Etcd == nil {
		m.block(v1alpha1.EtcdUnavailableReason, "the etcd member has no EtcdCluster that could move it; check its tenant")
		return
	}
	request := drainapi.MoveOf(m.Etcd)
	switch {
	case DesiredMembers(m.Etcd) == 1 || (request != nil && request.Grow):
		m.Strategy, m.volumes = v1alpha1.GrowAndMoveStrategy, nil
	case !nodefit.IsReady(node): // The old pod would hold the volume until the node returns.
		m.Strategy, m.volumes = v1alpha1.ReplaceMemberStrategy, nil
	}
	checkCluster(m)
}

func checkCluster(m *Move) {
	name := m.Etcd.Namespace + "/" + m.Etcd.Name
	condition := apimeta.FindStatusCondition(m.Etcd.Status.Conditions, v1alpha1.AvailableCondition)
	available := condition != nil && condition.Status == metav1.ConditionTrue
	switch {
	case m.Etcd.Spec.Maintenance.Paused:
		m.block(v1alpha1.EtcdUnavailableReason, "EtcdCluster %s has spec.maintenance.paused set; unset it", name)
	case condition != nil && condition.Reason == v1alpha1.UnreachableReason:
		m.block(v1alpha1.EtcdUnavailableReason, "the operator cannot reach EtcdCluster %s; check the cluster DNS and NetworkPolicies", name)
	case !available && m.Pod.Spec.NodeName == "":
		m.block(v1alpha1.EtcdUnavailableReason, "EtcdCluster %s has no quorum without this member, whose volume is local to "+
			"the node; if its pod stays pending, cancel the drain and uncordon the node", name)
	case !available:
		m.block(v1alpha1.EtcdUnavailableReason, "EtcdCluster %s has no quorum; %s", name, unlessRestoring(m.Etcd, "repair or restore it first"))
	}
}

// unlessRestoring returns the remedy for a cluster that is down, or else the restore that will bring it back. ec may be nil.
func unlessRestoring(ec *v1alpha1.EtcdCluster, remedy string) string {
	if ec != nil {
		if c := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.RestoreInProgressCondition); c != nil {
			return "waiting for a restore: " + c.Message
		}
	}
	return remedy
}

// placeSingleMember places the only member of a cluster, which grows to three members for the move. The temporary
// members must fit too, unless the move has begun, but only the member's own capacity is reserved.
func (p *Planner) placeSingleMember(m *Move) {
	mark := p.fit.Mark()
	var why string
	for i := 1; i < drainapi.GrownMembers && why == "" && drainapi.MoveOf(m.Etcd) == nil; i++ {
		temporary := *m.Pod
		temporary.Name = fmt.Sprintf("%s+%d", m.Pod.Name, i)
		_, why = p.fit.Place(&temporary)
	}
	if why == "" {
		m.Destination, why = p.fit.Place(m.Pod)
	}
	p.fit.Rollback(mark)
	if why != "" {
		m.block(v1alpha1.NoCapacityReason, "moving a single etcd member needs capacity for %d members (%s); add a node, or "+
			"select fewer", drainapi.GrownMembers, why)
		return
	}
	p.fit.Add(m.Pod, m.Destination)
}
