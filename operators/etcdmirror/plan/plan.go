// Package plan decides the next step of an EtcdMirror. It does no I/O.
package plan

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// Finalizer keeps an EtcdMirror until its learner has left the source.
const Finalizer = "metapilot.io/etcd-learner"

// Condition reasons, besides the phases and those that agents report.
const (
	ClusterUnavailableReason  = "ClusterUnavailable"
	UnsupportedClusterReason  = "UnsupportedCluster"
	OperationInProgressReason = "OperationInProgress"
	NameConflictReason        = "NameConflict"
	RestoreFailedReason       = "RestoreFailed"
	StartingReason            = "Starting"
	CopyingReason             = "Copying"
	LaggingReason             = "Lagging"
	InSyncReason              = "InSync"
	CompleteReason            = "CopyComplete"
	IncompleteReason          = "CopyIncomplete"
	EqualReason               = "ContentEqual"
	MismatchReason            = "ContentMismatch"
	CheckFailedReason         = "CheckFailed"
)

// Observed is the input of Decide.
type Observed struct {
	Now    time.Time            `json:"now"`
	Mirror *v1alpha1.EtcdMirror `json:"mirror"`
	// Request is the value of the reconcile request annotation.
	Request string `json:"request"`
	// Source and Target are nil if they do not exist.
	Source *v1alpha1.EtcdCluster `json:"source"`
	Target *v1alpha1.EtcdCluster `json:"target"`
	// Conflict says which other operation uses one of them.
	Conflict string `json:"conflict"`
	// SetupProblem is why the agents' objects cannot be written. Those that exist keep running.
	SetupProblem agentpod.Problem `json:"setupProblem"`
	// PromotionProblem is why the pods that a learner's promotion needs could not run.
	PromotionProblem agentpod.Problem `json:"promotionProblem"`
	// Agents are sorted by name.
	Agents []Agent `json:"agents"`
	// Restore is the EtcdRestore that the current phase has created.
	Restore *v1alpha1.EtcdRestore `json:"restore"`
	// Headroom is how far above the source's revision the target starts.
	Headroom int64 `json:"headroom"`
}

// Agent is an agent's pod.
type Agent struct {
	agentpod.State
	Name string `json:"name"`
	// Report is nil if the agent has not responded.
	Report *Report `json:"report"`
}

// Report is what an agent has reported. See agentapi.MirrorStatus.
type Report struct {
	Refusal agentpod.Problem `json:"refusal"`
	// RevisionTooLow is true if the refusal is about the target's revision.
	RevisionTooLow  bool                          `json:"revisionTooLow"`
	Started         bool                          `json:"started"`
	Leader          bool                          `json:"leader"`
	Complete        bool                          `json:"complete"`
	NoCopy          bool                          `json:"noCopy"`
	Promoted        bool                          `json:"promoted"`
	SourceReachable bool                          `json:"sourceReachable"`
	CopiedKeys      int64                         `json:"copiedKeys"`
	Revision        int64                         `json:"revision"`
	SourceRevision  int64                         `json:"sourceRevision"`
	TargetRevision  int64                         `json:"targetRevision"`
	SyncedUntil     time.Time                     `json:"syncedUntil"`
	TargetClusterID string                        `json:"targetClusterID"`
	HandledRequest  string                        `json:"handledRequest"`
	Check           *v1alpha1.MirrorCheck         `json:"check"`
	RevisionCheck   *v1alpha1.MirrorCheck         `json:"revisionCheck"`
	Learner         *v1alpha1.MirrorLearnerStatus `json:"learner"`
}

// knowsStandby reports whether the agent has read the standby. The report may be nil.
func (r *Report) knowsStandby() bool { return r != nil && (r.Started || r.NoCopy) }

// Workload is what to do with the agents' objects.
type Workload string

// Values of Workload. The empty one leaves the objects as they are.
const (
	// Run claims both clusters and runs the agents.
	Run Workload = "Run"
	// Serve runs the learner's agent without its etcd.
	Serve Workload = "Serve"
	// Remove deletes the agents and releases both clusters. A learner's volume stays.
	Remove Workload = "Remove"
)

// Plan is the output of Decide.
type Plan struct {
	Status     v1alpha1.EtcdMirrorStatus
	Conditions []metav1.Condition
	// Recheck is 0 if nothing is left to do.
	Recheck  time.Duration
	Workload Workload
	// Promote and Check name the agent to which that request is sent.
	Promote, Check string
	// Restore is an EtcdRestore to create. The controller completes its spec.agent.
	Restore *v1alpha1.EtcdRestoreSpec
	// RemoveLearner takes the learner out of the source. Once that has succeeded, or with GiveUp if it fails, the
	// controller removes the finalizer and status.learner.
	RemoveLearner, GiveUp bool
}
