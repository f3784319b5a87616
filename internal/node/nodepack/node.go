package nodepack

import "cmp"

// consolidationMargin is how many percentage points below the target a scale-in leaves the remaining nodes, so that the
// next small rise does not bring the node back.
const consolidationMargin = 10

// Limits are the percentages of a NodeGroup's spec.packing.
type Limits struct{ Target, Hot int64 }

// ForScaleIn returns the limits up to which a node takes the pods of one that is removed.
func (l Limits) ForScaleIn() Limits {
	l.Target -= consolidationMargin
	return l
}

// Amounts are millicores and bytes.
type Amounts struct{ CPU, Memory int64 }

// Node is the load of a node.
type Node struct {
	Allocatable Amounts
	// Mean is the sum of its pods' mean CPU usage, and Memory that of their memory requests.
	Mean, Memory int64
	History      History
}

// PeakShare returns the part of the node's peak that a pod with this mean needs elsewhere when the node is removed.
func (n *Node) PeakShare(mean int64) int64 {
	return max(PeakOf(mean), mean*n.History.Peak(n.Mean)/max(n.Mean, 1))
}

// Room returns by how much the node's CPU peak and its memory requests may still grow. Either can be negative.
func (l Limits) Room(n *Node) Amounts {
	return Amounts{
		CPU:    n.Allocatable.CPU*l.Target/100 - n.History.Peak(n.Mean),
		Memory: n.Allocatable.Memory*l.Target/100 - n.Memory,
	}
}

// IsFull reports whether the scheduler should avoid the node. While a pod is moved off a hot node, arriving is what that
// pod uses, because the scheduler knows only its request.
func (l Limits) IsFull(n *Node, arriving int64) bool {
	room := l.Room(n)
	return room.CPU <= arriving || room.Memory <= 0
}

// IsHot reports whether this usage calls for moving a pod off the node.
func (l Limits) IsHot(n *Node, used int64) bool { return used*100 >= n.Allocatable.CPU*l.Hot }

// Pod is the load of a pod that could be moved.
type Pod struct {
	Used, Mean int64
	// Member is true for an etcd member, whose move may copy its data.
	Member bool
}

// HelpsToMove reports whether moving the pod relieves the node noticeably, and would not overload an empty one.
func (l Limits) HelpsToMove(n *Node, p Pod) bool {
	return p.Used*100 >= n.Allocatable.CPU && p.Used*100 < n.Allocatable.CPU*l.Target
}

// MoveOrder sorts the pods of a hot node: etcd members last, and otherwise the one furthest above its mean first.
func MoveOrder(a, b Pod) int {
	switch {
	case a.Member == b.Member:
		return cmp.Compare(b.Used-b.Mean, a.Used-a.Mean)
	case a.Member:
		return 1
	}
	return -1
}
