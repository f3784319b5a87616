package plan

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Plan is the result of Decide. The caller stores Status with an optimistic lock first, and acts only if the
// EtcdCluster that it observed was current.
type Plan struct {
	// Status is the new status, with the stored conditions and features.
	Status v1alpha1.EtcdClusterStatus
	// Conditions are the conditions to set.
	Conditions []metav1.Condition
	// Actions run in order, up to the first that fails.
	Actions []Action
	// Expansions are independent of Actions and of each other.
	Expansions []Action
	// ApplyingSpec is true while the members or pods do not match the spec yet.
	ApplyingSpec bool
	// AtRest is true if the cluster is healthy and there is nothing to do.
	AtRest bool
	// Recheck is the delay before the next reconcile. It is ignored if AtRest is true.
	Recheck time.Duration
	// DesiredMembers and HealthyMembers count voters.
	DesiredMembers, HealthyMembers int
	// Quota is the smallest known database quota among the members, or 0.
	Quota int64
}

// Operation is the type of an Action. It is also the reason of its event.
type Operation string

// Operations on etcd.
const (
	AddLearner   Operation = "AddLearner"
	Promote      Operation = "Promote"
	RemoveMember Operation = "RemoveMember"
	MoveLeader   Operation = "MoveLeader"
	Defragment   Operation = "Defragment"
	Compact      Operation = "Compact"
	Disarm       Operation = "Disarm"
)

// Operations on Kubernetes objects.
const (
	GrantJoin   Operation = "GrantJoin"
	RevokeJoin  Operation = "RevokeJoin"
	DeletePod   Operation = "DeletePod"
	DeleteClaim Operation = "DeleteClaim"
	ExpandClaim Operation = "ExpandClaim"
	// DryRun is in no plan. It names the check of Needs in errors and events.
	DryRun Operation = "DryRun"
)

// Action is one change. Each operation uses only some of the fields.
type Action struct {
	Operation Operation
	// Name is the member or object concerned.
	Name string
	// UID is the precondition for changing an object.
	UID string
	// Force deletes a pod without waiting for its node.
	Force bool
	// Endpoint is the member to send the request to.
	Endpoint string
	// MemberID is the member concerned; for MoveLeader, the new leader.
	MemberID uint64
	// Value is the peer URL of AddLearner, the initial cluster of GrantJoin, or the alarm type of Disarm.
	Value string
	// Number is the revision of Compact, or the bytes of ExpandClaim.
	Number int64
	// Needs are checked first. If admission would reject one, the action fails without having changed anything.
	Needs Needs
}

// Needs is what has to be created for the member at Ordinal after an action, for the action to do more good than harm.
type Needs struct {
	Kind    NeedsKind
	Ordinal int32
}

// NeedsKind names the objects of Needs.
type NeedsKind int

// Values of NeedsKind.
const (
	NeedsNothing NeedsKind = iota
	NeedsJoinConfigMap
	NeedsPod
	// NeedsReplacement is a new pod, a new claim and the join ConfigMap.
	NeedsReplacement
)

// step is the result of one check: a condition to report, and actions. The zero value means there is nothing to do.
type step struct {
	Problem
	actions []Action
}

func (s step) isSet() bool { return s.Reason != "" }

// needing makes the step's actions depend on objects that admission has to accept.
func (s step) needing(kind NeedsKind, ordinal int32) step {
	if len(s.actions) > 0 {
		s.actions[0].Needs = Needs{kind, ordinal} // The others run only after it.
	}
	return s
}

func progress(reason, message string, actions ...Action) step {
	return step{Reason: reason, Message: message, actions: actions}
}

func stall(reason, message string) step {
	return step{Reason: reason, Message: message, Stalled: true}
}

// firstOf returns the first step that is set.
func firstOf(checks ...func() step) step {
	for _, check := range checks {
		if s := check(); s.isSet() {
			return s
		}
	}
	return step{}
}

// Reasons of conditions, besides those in the API package.
const (
	ServingReason            = "Serving"
	PendingReason            = "Pending"
	InvalidReason            = "InvalidConfiguration"
	BootstrappingReason      = "Bootstrapping"
	WaitingForRestoreReason  = "WaitingForRestore"
	RestoringReason          = "Restoring"
	RestoreAbandonedReason   = "RestoreAbandoned"
	StartingReason           = "Starting"
	VolumeStuckReason        = "VolumeStuck"
	NoQuorumReason           = "NoQuorum"
	UnreachableReason        = v1alpha1.UnreachableReason
	MemberUnhealthyReason    = "MemberUnhealthy"
	ChangeRefusedReason      = "MemberChangeRefused"
	JoinFailingReason        = "JoinFailing"
	UnknownMemberReason      = "UnknownMember"
	WaitingForTemplateReason = "WaitingForTemplate"
	WaitingForClientsReason  = "WaitingForClients"
	PausedReason             = "Paused"
	ClearingAlarmReason      = "ClearingAlarm"
	CleaningUpReason         = "CleaningUp"
	HealthyReason            = "Healthy"
	MemberCountReason        = "MemberCountDiffers"
	SpreadReason             = "Spread"
	SingleMemberReason       = "SingleMember"
	SharedNodeReason         = "SharedNode"
	SharedZoneReason         = "SharedZone"
	NotScheduledReason       = "NotScheduled"
	SizedReason              = "Sized"
	ExpandingReason          = "Expanding"
	ExpansionRefusedReason   = "ExpansionRefused"
)

// Reasons of the WorkloadReady condition that this controller interprets. With any other reason, False means Stalled.
const (
	ProgressingReason  = "Progressing"
	RollingOutReason   = "RollingOut"
	NameConflictReason = "NameConflict"
)
