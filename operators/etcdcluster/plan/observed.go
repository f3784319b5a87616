package plan

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// Observed is the input of Decide. The caller reads Cluster before it probes the members: a recorded revision can only
// be compared with reads that started later.
type Observed struct {
	Now     time.Time
	Cluster *v1alpha1.EtcdCluster
	// Tenant is nil for a standalone or imported cluster.
	Tenant *v1alpha1.TenantCluster
	// Unresolved is set if the cluster cannot be located, or there are no credentials for it.
	Unresolved *Problem
	// LockAbandoned is true if the holder of status.lock is gone or has failed.
	LockAbandoned bool

	Names   etcdnames.Cluster
	Desired int32
	// VolumeBytes is the desired size of each volume.
	VolumeBytes int64
	// AwaitsRestore is true if a new cluster gets its data from an EtcdRestore.
	AwaitsRestore bool
	// HadData is true if the tenant is known to have had data, even if no identity is recorded.
	HadData bool
	// MembersInUse is the number of ordinals to which the tenant's API servers connect, or 0 if that is unknown.
	MembersInUse int32
	// RollingOut adds a rollout that neither Cluster nor Tenant shows.
	RollingOut bool
	// Hibernate is true if the tenant has stopped its API servers, and wants to stop the members.
	Hibernate bool
	// IdentityCopy is the TenantCluster's copy of the identity, which applies if the EtcdCluster has none or an older one.
	IdentityCopy *v1alpha1.EtcdIdentity
	// NewIdentityID is the ID to record for a cluster that Metapilot runs and that has none.
	NewIdentityID string

	Workload Workload
	Probes   []Probe
	History  History
}

// Problem is the reason and message of a condition.
type Problem struct {
	Reason, Message string
	// Stalled is true if a user has to act.
	Stalled bool
}

// Workload holds the Kubernetes objects of a cluster. It is empty for an imported cluster.
type Workload struct {
	// Exists is true if the StatefulSet exists.
	Exists   bool
	Replicas int32
	// Joinable is true if new pods read the join ConfigMap.
	Joinable bool
	// Bootstrapping is true if the bootstrap ConfigMap exists.
	Bootstrapping bool
	// Grant is the join ConfigMap, if it exists.
	Grant *Grant
	// Slots has one entry for each possible ordinal.
	Slots []Slot
}

// Grant is the join ConfigMap, which permits the one empty member with MemberID to start and join.
type Grant struct {
	UID      string
	MemberID uint64
	Created  time.Time
}

// Slot holds the objects of one ordinal.
type Slot struct {
	PeerURL string
	Pod     *Pod
	Claim   *Claim
	// SavedLock is the lock that a restore has left on the claim, or nil.
	SavedLock *etcdset.SavedLock
	// Node is the node of the pod, or the last known one if the pod has none.
	Node Node
}

// Node is the node on which a member runs.
type Node struct {
	Name, Zone string
	// Down is true if the node is deleted or not ready.
	Down bool
}

// Pod is the pod of a member.
type Pod struct {
	UID         string
	Created     time.Time
	Terminating bool
	// Joinable is true if the pod reads the join ConfigMap.
	Joinable bool
	// RunningSince is when the etcd container started. It is zero if the container is not running.
	RunningSince time.Time
	Restarts     int32
	// Ready is the pod's condition. The kubelet's probe passes only if the member serves a linearizable read.
	Ready bool
	// Fault classifies the container's last exit, which may precede a successful start.
	Fault Fault
	// State describes why the container is not running.
	State string
}

func (p *Pod) running() bool { return p != nil && !p.RunningSince.IsZero() }

// crashedWith reports whether the container's latest run ended with the fault.
func (p *Pod) crashedWith(fault Fault) bool { return p != nil && !p.running() && p.Fault == fault }

// Claim is the PersistentVolumeClaim of a member.
type Claim struct {
	UID         string
	Terminating bool
	Bound       bool
	// Lost is true if the claim's PersistentVolume no longer exists.
	Lost                          bool
	RequestedBytes, CapacityBytes int64
	// Resizing is true if the storage driver is still expanding the volume, or has found that it cannot.
	Resizing bool
	// Since is when the claim was deleted, or else when it was created.
	Since time.Time
}

// Probe is the response of one endpoint.
type Probe struct {
	Endpoint string
	// Error is why the endpoint did not respond. If it is set, the other fields are not.
	Error string
	// Linearized is true if the member served a linearizable read before it reported the fields below. They then
	// include everything that was acknowledged before the probe began.
	Linearized bool

	ClusterID, MemberID, LeaderID uint64
	Revision                      int64
	AppliedIndex                  uint64
	Version                       string
	Size, SizeInUse               int64
	// Quota is 0 if it is unknown, and negative if it is turned off.
	Quota   int64
	Alarms  []Alarm
	Members []Member
	// Digest summarizes the member's data. It is set only during a CORRUPT alarm, and while a member refuses to start
	// because of InconsistentData.
	Digest string
}

// Member is an entry of etcd's member list.
type Member struct {
	ID uint64
	// Name is empty until an added member has started once. The first members of a cluster always have one.
	Name                 string
	PeerURLs, ClientURLs []string
	Learner              bool
}

// Alarm is an active etcd alarm.
type Alarm struct {
	MemberID uint64
	Type     string
}

// Types of alarms.
const (
	NoSpaceAlarm = "NOSPACE"
	CorruptAlarm = "CORRUPT"
)

// History is what this process has done to the cluster. It only limits retries, so losing it is safe.
type History struct {
	// Defragmented is the time of the last attempt, by member ID.
	Defragmented map[uint64]time.Time
	// Compacted is the time of the last compaction, and CompactedRevision its revision.
	Compacted         time.Time
	CompactedRevision int64
	// ExpansionRefused is when the API server last refused to expand a claim, and ExpansionError its message.
	ExpansionRefused time.Time
	ExpansionError   string
	// LastError is the error of the last action, if it failed.
	LastError string
	// RefusedSince is when etcd began to refuse every change of members as an "unhealthy cluster". It is zero otherwise.
	RefusedSince time.Time
	// RejectedSince is when admission began to reject every action, or what it needs. It is zero otherwise.
	RejectedSince time.Time
}
