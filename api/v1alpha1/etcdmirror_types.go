package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdMirror keeps a standby copy of an etcd cluster until it is promoted. Create it in the standby's region.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=emir,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Source",type=string,JSONPath=`.spec.source.name`
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.target.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Lag",type=string,JSONPath=`.status.lag`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z][-a-z0-9]{0,39}$')",message="metadata.name must start with a letter and have at most 40 characters and no dots, because it is part of pod and Service names"
type EtcdMirror struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec EtcdMirrorSpec `json:"spec"`
	// Status is the observed state.
	Status EtcdMirrorStatus `json:"status,omitempty"`
}

// EtcdMirrorList is a list of EtcdMirrors.
//
// +kubebuilder:object:root=true
type EtcdMirrorList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdMirror `json:"items"`
}

// GetConditions returns the status conditions.
func (m *EtcdMirror) GetConditions() []metav1.Condition { return m.Status.Conditions }

// SetConditions replaces the status conditions.
func (m *EtcdMirror) SetConditions(conditions []metav1.Condition) { m.Status.Conditions = conditions }

// EtcdMirrorSpec is the desired state of an EtcdMirror. Without learner, agents copy keys, values and leases.
//
// +kubebuilder:validation:XValidation:rule="self.source.name != self.target.name",message="source and target must differ"
// +kubebuilder:validation:XValidation:rule="self.source == oldSelf.source && self.target == oldSelf.target && has(self.learner) == has(oldSelf.learner)",message="source, target and the use of learner are immutable; create a new EtcdMirror"
// +kubebuilder:validation:XValidation:rule="has(self.prefixes) == has(oldSelf.prefixes) && (!has(self.prefixes) || self.prefixes == oldSelf.prefixes)",message="prefixes are immutable; create a new EtcdMirror with an empty target"
// +kubebuilder:validation:XValidation:rule="!has(self.learner) || !(has(self.prefixes) || has(self.replicas) || has(self.workers) || has(self.consistencyCheck))",message="prefixes, replicas, workers and consistencyCheck do not apply to a learner"
type EtcdMirrorSpec struct {
	// Source names the EtcdCluster to copy. Import a cluster of another region. Immutable.
	Source EtcdClusterRef `json:"source"`
	// Target names an empty standalone or imported EtcdCluster. Immutable.
	Target EtcdClusterRef `json:"target"`
	// Prefixes limit the mirror to some keys, and must not overlap. Each is replayed in parallel with its own
	// checkpoint. Defaults to all keys, in the order in which they were written. Immutable.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MaxLength=256
	// +kubebuilder:validation:items:Pattern=`^[!#-+\x2d-~]+$`
	// +kubebuilder:validation:XValidation:rule="self.all(a, self.all(b, a == b || !a.startsWith(b)))",message="prefixes must not overlap"
	// +listType=set
	// +optional
	Prefixes []string `json:"prefixes,omitempty"`
	// Replicas is the number of agents. One writes, and another takes over if it fails. Defaults to 2.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=5
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// Workers is the number of key ranges that are copied or compared at the same time. Defaults to 4.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=16
	// +optional
	Workers int32 `json:"workers,omitempty"`
	// ConsistencyCheck configures the comparison of the target with the source.
	//
	// +optional
	ConsistencyCheck *MirrorConsistencyCheck `json:"consistencyCheck,omitempty"`
	// Learner replicates everything, including users and roles, with a non-voting member of the source. The target
	// stays empty until the promotion.
	//
	// +optional
	Learner *MirrorLearner `json:"learner,omitempty"`
	// MaxLag is the lag above which the mirror is not Ready. Defaults to 30s.
	//
	// +kubebuilder:default="30s"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('2s')",message="must be a duration of at least 2s, such as 30s"
	// +optional
	MaxLag *metav1.Duration `json:"maxLag,omitempty"`
	// MemoryLimit is the memory limit of each agent. Defaults to 256Mi.
	//
	// +optional
	MemoryLimit *resource.Quantity `json:"memoryLimit,omitempty"`
	// Promote ends the mirror and hands the target over to clients. It cannot be undone once the phase has changed.
	//
	// +optional
	Promote *MirrorPromote `json:"promote,omitempty"`
}

// MirrorConsistencyCheck configures the comparison of every key, value and lease. It does not pause the mirror.
type MirrorConsistencyCheck struct {
	// Interval is the time between checks of the current data. 0s leaves only those that are requested with the
	// annotation reconcile.fluxcd.io/requestedAt. Defaults to 1h.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) == duration('0s') || duration(self) >= duration('10s')",message="must be 0s or a duration of at least 10s"
	// +optional
	Interval *metav1.Duration `json:"interval,omitempty"`
	// Revision requests one check at the first checkpoint that includes this revision of the source.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// Repair overwrites the keys that differ, and deletes those that only the target has.
	//
	// +optional
	Repair bool `json:"repair,omitempty"`
}

// MirrorLearner configures the learner. It and the source's members must reach each other's peer URLs.
//
// +kubebuilder:validation:XValidation:rule="has(self.peerURL) ? has(oldSelf.peerURL) && self.peerURL == oldSelf.peerURL : !has(oldSelf.peerURL) && has(self.peerSecretRef) == has(oldSelf.peerSecretRef)",message="the peer URL is immutable, and so is the use of peerSecretRef with the default one; create a new EtcdMirror"
type MirrorLearner struct {
	// PeerURL is where the source's members reach port 2380 of the Service NAME-learner. Defaults to the Service's DNS
	// name. Immutable.
	//
	// +kubebuilder:validation:MaxLength=300
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^/@?#,=$ ]+:[0-9]+$')",message="must have the form https://host:port or http://host:port"
	// +optional
	PeerURL string `json:"peerURL,omitempty"`
	// PeerSecretRef refers to a Secret with ca.crt, and a tls.crt and tls.key for the peer URL that the source's members
	// accept. Without it, peer traffic is not encrypted.
	//
	// +optional
	PeerSecretRef *SecretRef `json:"peerSecretRef,omitempty"`
}

// MirrorPromote requests the promotion.
type MirrorPromote struct {
	// Force promotes a standby whose copy is incomplete, has failed its consistency check or is too large for the target.
	//
	// +optional
	Force bool `json:"force,omitempty"`
}

// Phases of an EtcdMirror.
const (
	// MirrorPreflight checks both clusters, and raises the revision of the empty target.
	MirrorPreflight = "Preflight"
	// MirrorMirroring copies the data and follows the source.
	MirrorMirroring = "Mirroring"
	// MirrorCatchingUp replays the last changes before a promotion, if the source is reachable.
	MirrorCatchingUp = "CatchingUp"
	// MirrorPromoting fences the agents, or moves the learner's data to the target.
	MirrorPromoting = "Promoting"
	// MirrorPromoted is final.
	MirrorPromoted = "Promoted"
)

// NoCopyReason is the reason of Promotable=False for a standby without any data of the mirror. Force does not help.
const NoCopyReason = "NoCopy"

// Condition types of an EtcdMirror, besides Ready, Reconciling and Stalled.
const (
	// PromotableCondition is true if the standby holds a complete copy, however old, that has no known differences and
	// fits into the target.
	PromotableCondition = "Promotable"
	// ConsistentCondition is the result of the latest check of the current data.
	ConsistentCondition = "Consistent"
)

// EtcdMirrorStatus is the observed state of an EtcdMirror.
type EtcdMirrorStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation for which a consistency
	// check has finished.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Phase is Preflight, Mirroring, CatchingUp, Promoting or Promoted.
	//
	// +optional
	Phase string `json:"phase,omitempty"`
	// PhaseStartTime is when the current phase started.
	//
	// +optional
	PhaseStartTime *metav1.Time `json:"phaseStartTime,omitempty"`
	// Leader is the pod of the agent that writes.
	//
	// +optional
	Leader string `json:"leader,omitempty"`
	// Revision is the source's revision up to which the standby has every change.
	//
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// SourceRevision is the source's last known revision.
	//
	// +optional
	SourceRevision int64 `json:"sourceRevision,omitempty"`
	// SourceReachable is true if an agent reaches the source. After the promotion it keeps its value.
	//
	// +optional
	SourceReachable bool `json:"sourceReachable,omitempty"`
	// SyncedUntil is a time such that the standby has every write that the source acknowledged before it.
	//
	// +optional
	SyncedUntil *metav1.Time `json:"syncedUntil,omitempty"`
	// Lag is the age of syncedUntil when this status was written, or when the promotion began.
	//
	// +optional
	Lag *metav1.Duration `json:"lag,omitempty"`
	// LastCheck is the latest consistency check of the current data.
	//
	// +optional
	LastCheck *MirrorCheck `json:"lastCheck,omitempty"`
	// RevisionCheck is the result for spec.consistencyCheck.revision.
	//
	// +optional
	RevisionCheck *MirrorCheck `json:"revisionCheck,omitempty"`
	// Learner identifies the learner in the source. It is removed once the learner has left the source.
	//
	// +optional
	Learner *MirrorLearnerStatus `json:"learner,omitempty"`
	// TargetRevision is the revision at which the promoted target was handed over.
	//
	// +optional
	TargetRevision int64 `json:"targetRevision,omitempty"`
	// PossibleLoss describes the writes that the standby may lack. After the promotion it is final.
	//
	// +optional
	PossibleLoss string `json:"possibleLoss,omitempty"`
	// Conditions report the state. Ready is true while the lag is within spec.maxLag, and after the promotion.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// MirrorCheck is the result of a consistency check.
type MirrorCheck struct {
	// Time is when the check ended.
	Time metav1.Time `json:"time"`
	// RequestedRevision is the value of spec.consistencyCheck.revision that this check is for.
	//
	// +optional
	RequestedRevision int64 `json:"requestedRevision,omitempty"`
	// Revision is the source's revision that was compared; with several prefixes, the lowest.
	//
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// Keys is the number of the source's keys that were compared.
	Keys int64 `json:"keys"`
	// Differences is the number of keys that are missing, different or only in the target.
	Differences int64 `json:"differences"`
	// Examples are some of those keys.
	//
	// +listType=atomic
	// +optional
	Examples []string `json:"examples,omitempty"`
	// Error is why the check did not finish. Differences is then a lower bound: those that it had found, or those of the
	// previous check if they are more.
	//
	// +optional
	Error string `json:"error,omitempty"`
}

// MirrorLearnerStatus identifies a learner.
type MirrorLearnerStatus struct {
	// MemberID is the learner's member ID in hexadecimal.
	MemberID string `json:"memberID"`
	// InitialCluster is the member list with which it joins.
	//
	// +optional
	InitialCluster string `json:"initialCluster,omitempty"`
}
