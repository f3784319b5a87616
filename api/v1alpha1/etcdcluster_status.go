package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdClusterStatus is the observed state of an EtcdCluster.
type EtcdClusterStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Namespace is where the members run. It is empty for an imported cluster.
	//
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Identity is recorded once the cluster has served.
	//
	// +optional
	Identity *EtcdIdentity `json:"identity,omitempty"`
	// Bootstrapped is true once no member can form a new cluster without data. Clients are admitted only then.
	//
	// +optional
	Bootstrapped bool `json:"bootstrapped,omitempty"`
	// DataLoss is set once the cluster has served a revision below the recorded one. It stays until the identity
	// changes, because new writes would otherwise hide the loss.
	//
	// +optional
	DataLoss *EtcdDataLoss `json:"dataLoss,omitempty"`
	// Replicas is the number of pods that the StatefulSet needs now. It follows the desired number of members one step
	// at a time, and is 0 while a restore replaces the data.
	//
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`
	// Lock is held by the operation that has stopped the cluster. No repairs are made meanwhile.
	//
	// +optional
	Lock *EtcdLock `json:"lock,omitempty"`
	// Operations are the migrations and mirrors that use the cluster. An entry whose object is gone has no effect.
	//
	// +listType=atomic
	// +optional
	Operations []EtcdOperationClaim `json:"operations,omitempty"`
	// Hibernated is true while the cluster's tenant hibernates. The members are stopped, and nothing is repaired,
	// backed up or inspected.
	//
	// +optional
	Hibernated bool `json:"hibernated,omitempty"`
	// WakeTime is when the last hibernation ended.
	//
	// +optional
	WakeTime *metav1.Time `json:"wakeTime,omitempty"`
	// Endpoints are the client URLs of the voting members.
	//
	// +listType=atomic
	// +optional
	Endpoints []string `json:"endpoints,omitempty"`
	// Version is the lowest version among the members.
	//
	// +optional
	Version string `json:"version,omitempty"`
	// VolumeSize is the size of the smallest volume of a voting member, which is less than storage.size if it could not
	// be expanded. It is absent while no volume is bound.
	//
	// +optional
	VolumeSize *resource.Quantity `json:"volumeSize,omitempty"`
	// ReadyMembers is the number of healthy and desired members, such as "3/3".
	//
	// +optional
	ReadyMembers string `json:"readyMembers,omitempty"`
	// DesiredMembers is the number of members that the cluster is working toward.
	//
	// +optional
	DesiredMembers int32 `json:"desiredMembers,omitempty"`
	// Disruption is the change that takes a member out of service now: ScalingUp, ScalingDown, ReplacingMember or
	// Defragmenting. Rollouts and resizes restart no healthy member while it is set.
	//
	// +kubebuilder:validation:Enum=ScalingUp;ScalingDown;ReplacingMember;Defragmenting
	// +optional
	Disruption string `json:"disruption,omitempty"`
	// RollingOut is true while members wait for a restart, because of a new pod template or size.
	//
	// +optional
	RollingOut bool `json:"rollingOut,omitempty"`
	// TemplateHistoryDigest is the digest of the template history on the headless Service. A deleted StatefulSet is
	// recreated from that copy only if it matches.
	//
	// +optional
	TemplateHistoryDigest string `json:"templateHistoryDigest,omitempty"`
	// Serves is the TenantCluster whose data a migration has moved to this cluster. The cluster hibernates with that
	// tenant, and its backups include the tenant's CAs and keys.
	//
	// +optional
	Serves string `json:"serves,omitempty"`
	// Leader is the name of the leader.
	//
	// +optional
	Leader string `json:"leader,omitempty"`
	// Members lists the members.
	//
	// +listType=atomic
	// +optional
	Members []EtcdMember `json:"members,omitempty"`
	// Features reports the state of monitoring, backup and inspections.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Features []EtcdFeature `json:"features,omitempty"`
	// Gateway is the state of the gateway.
	//
	// +optional
	Gateway *EtcdGatewayStatus `json:"gateway,omitempty"`
	// Conditions report the health of the cluster. Ready is true while it accepts writes, has its data and is not
	// Stalled. Available only reports whether it serves reads.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// EtcdIdentity identifies the data of an etcd cluster.
type EtcdIdentity struct {
	// ID stays the same across restores and member replacements. Backups carry it.
	ID string `json:"id"`
	// ClusterID is etcd's cluster ID in hexadecimal. A restore changes it.
	//
	// +optional
	ClusterID string `json:"clusterID,omitempty"`
	// Revision is the last known revision. A cluster that reports a lower one has lost data.
	//
	// +optional
	Revision int64 `json:"revision,omitempty"`
}

// EtcdDataLoss records that a cluster went back in time.
type EtcdDataLoss struct {
	// Expected is the identity that was recorded.
	Expected EtcdIdentity `json:"expected"`
	// Revision is the lower revision that the cluster served.
	Revision int64 `json:"revision"`
}

// EtcdLock names the operation that has stopped a cluster.
type EtcdLock struct {
	// Kind is the kind of the operation's object.
	Kind string `json:"kind"`
	// Name is its name.
	Name string `json:"name"`
	// UID is its UID.
	UID string `json:"uid"`
}

// EtcdOperationClaim names an operation that uses a running cluster.
type EtcdOperationClaim struct {
	// Kind is the kind of the operation's object.
	Kind string `json:"kind"`
	// Name is its name.
	Name string `json:"name"`
	// UID is its UID.
	UID string `json:"uid"`
	// ReadOnly is true if the operation only reads. It then excludes neither another such operation nor a restore.
	//
	// +optional
	ReadOnly bool `json:"readOnly,omitempty"`
}

// EtcdMember is the state of an etcd member.
type EtcdMember struct {
	// Name is the member's name, which is also that of its pod.
	Name string `json:"name"`
	// ID is the member ID in hexadecimal.
	//
	// +optional
	ID string `json:"id,omitempty"`
	// Endpoint is the client URL.
	//
	// +optional
	Endpoint string `json:"endpoint,omitempty"`
	// Role is Leader, Follower, Learner or Unknown.
	//
	// +optional
	Role string `json:"role,omitempty"`
	// Healthy is true if the member responds, has a leader and has caught up.
	Healthy bool `json:"healthy"`
	// Version is the etcd version.
	//
	// +optional
	Version string `json:"version,omitempty"`
	// DBSizeBytes is the size of the database file.
	//
	// +optional
	DBSizeBytes int64 `json:"dbSizeBytes,omitempty"`
	// DBSizeInUseBytes is the part of the file that holds data.
	//
	// +optional
	DBSizeInUseBytes int64 `json:"dbSizeInUseBytes,omitempty"`
	// Alarms are the member's active alarms: NOSPACE or CORRUPT.
	//
	// +listType=atomic
	// +optional
	Alarms []string `json:"alarms,omitempty"`
	// Node is the node of the member's pod.
	//
	// +optional
	Node string `json:"node,omitempty"`
	// Zone is the zone of that node.
	//
	// +optional
	Zone string `json:"zone,omitempty"`
	// UnhealthySince is when the member was first seen unhealthy.
	//
	// +optional
	UnhealthySince *metav1.Time `json:"unhealthySince,omitempty"`
	// Message is why the member is not healthy.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// EtcdFeature is the state of monitoring, backup or inspections.
type EtcdFeature struct {
	// Name is Monitoring, Backup or Inspections.
	Name string `json:"name"`
	// State is Disabled, Pending, Healthy or Failing.
	State string `json:"state"`
	// Message explains the state.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// Condition types of an EtcdCluster, besides Ready, Reconciling, Stalled and Available, which is true while
// the cluster has quorum.
const (
	// MembersHealthyCondition is true if the desired members all vote and are healthy.
	MembersHealthyCondition = "MembersHealthy"
	// QuorumSpreadCondition is false if the loss of one node or zone would cost the quorum.
	QuorumSpreadCondition = "QuorumSpread"
	// VolumesSizedCondition is true if every member's volume has at least the desired size.
	VolumesSizedCondition = "VolumesSized"
	// RestoreInProgressCondition is true from the creation to the end of an EtcdRestore that replaces the data, and absent
	// otherwise. A tenant has it for the EtcdClusters that hold its data.
	RestoreInProgressCondition = "RestoreInProgress"
	// WorkloadReadyCondition is true if the pods run the spec. An imported cluster does not have it.
	WorkloadReadyCondition = "WorkloadReady"
)

// Reasons for which an EtcdCluster, and with it its tenant, is Stalled.
const (
	// DataLostReason means that the cluster has had data, and has none or older data now.
	DataLostReason = "DataLost"
	// QuorumLostReason means that a majority of the members will not come back by themselves.
	QuorumLostReason = "QuorumLost"
	// NoSpaceReason means that the data does not fit the quota or the volume, even when defragmented.
	NoSpaceReason = "NoSpace"
	// CorruptReason means that etcd has raised a CORRUPT alarm that replacing a member cannot clear.
	CorruptReason = "Corrupt"
	// VolumeDeletedReason means that the claim of the only member is being deleted, and lasts only as long as its pod.
	VolumeDeletedReason = "VolumeDeleted"
)

// UnreachableReason on an EtcdCluster's Available condition means that members are ready, but the operator cannot reach them.
const UnreachableReason = "Unreachable"

// Reasons for which an EtcdCluster is Reconciling, and during which no healthy member may be restarted.
const (
	// ScalingUpReason means that a member is being added.
	ScalingUpReason = "ScalingUp"
	// ScalingDownReason means that a member is being removed.
	ScalingDownReason = "ScalingDown"
	// ReplacingMemberReason means that a lost or corrupt member is being replaced.
	ReplacingMemberReason = "ReplacingMember"
	// DefragmentingReason means that a member is being defragmented.
	DefragmentingReason = "Defragmenting"
)

// AcceptDataLossAnnotation makes an EtcdCluster that is Stalled with DataLost accept the data that it serves now. The
// value is given in the condition's message, and is valid for that one loss. On a deleted EtcdMigration, it gives up a
// cutover whose outcome is unknown.
const AcceptDataLossAnnotation = "metapilot.io/accept-data-loss"
