// Package drainapi is the contract between the NodeOperation controller, which asks for pods to be moved, and the
// controllers that own those pods. A request is an annotation that lasts as long as it is needed. It does no I/O.
package drainapi

import (
	"encoding/json"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Annotations that the NodeOperation controller sets and removes.
const (
	// CordonAnnotation on a node is the name of the operation that has cordoned it.
	CordonAnnotation = "metapilot.io/cordoned-by"
	// GuardAnnotation on the pod of a single API server, or on an EtcdCluster with a single member, asks for a
	// PodDisruptionBudget that forbids evicting it. Its value is the name of the operation.
	GuardAnnotation = "metapilot.io/drain-guard"
	// RestartAnnotation on the pod of an etcd member allows it to restart on its cordoned node. The operation named by
	// its value readmits the new pod, and is not following another tool that would take the node for empty meanwhile.
	RestartAnnotation = "metapilot.io/drain-allows-restart"
	// SurgeAnnotation on the pod of a single API server asks for a second one. Its value is the name of the operation.
	SurgeAnnotation = "metapilot.io/drain-surge"
	// MoveAnnotation on an EtcdCluster is a Move in JSON.
	MoveAnnotation = "metapilot.io/move-member"
)

// ReadmittedAnnotation marks the pod of an etcd member that a NodeOperation has let back onto a cordoned node. Unlike
// the pod's replacement, it tolerates the cordon.
const ReadmittedAnnotation = "metapilot.io/drain-readmitted"

// GrownMembers is the size of a single-member cluster while its member is moved.
const GrownMembers = 3

// Move asks an EtcdCluster to move a member off its node. It names the member and the pod by their IDs, so it takes
// effect only once, however long the annotation stays.
type Move struct {
	Operation string `json:"operation"`
	// MemberID is in hexadecimal.
	MemberID string `json:"memberID"`
	PodUID   string `json:"podUID"`
	// Replace discards the member's volume once its pod is evicted.
	Replace bool `json:"replace,omitempty"`
	// Grow raises the number of members to GrownMembers for as long as the request stays.
	Grow bool `json:"grow,omitempty"`
}

// String returns the value of MoveAnnotation.
func (m Move) String() string {
	text, _ := json.Marshal(m) // Strings and booleans always encode.
	return string(text)
}

// MoveOf returns the valid request of a cluster, or nil. The cluster may be nil.
func MoveOf(ec *v1alpha1.EtcdCluster) *Move {
	if ec == nil || ec.Annotations[MoveAnnotation] == "" {
		return nil
	}
	var m Move
	if err := json.Unmarshal([]byte(ec.Annotations[MoveAnnotation]), &m); err != nil || m.MemberID == "" {
		return nil
	}
	return &m
}

// Members returns the number of members that a cluster should have now, given the number in its spec.
func Members(ec *v1alpha1.EtcdCluster, specified int32) int32 {
	if m := MoveOf(ec); m != nil && m.Grow {
		return max(specified, GrownMembers)
	}
	return specified
}

// IsGuarded reports whether a cluster asks for a PodDisruptionBudget even with a single member. It may be nil.
func IsGuarded(ec *v1alpha1.EtcdCluster) bool {
	return ec != nil && ec.Annotations[GuardAnnotation] != ""
}

// Requests returns the annotations of a cluster that its controllers have to react to.
func Requests(ec *v1alpha1.EtcdCluster) [2]string {
	return [2]string{ec.Annotations[GuardAnnotation], ec.Annotations[MoveAnnotation]}
}
