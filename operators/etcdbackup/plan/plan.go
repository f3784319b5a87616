// Package plan decides what an EtcdBackup runs and reports. It does no I/O.
package plan

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// Reasons of the conditions. Refusals of the agent keep the agent's reason.
const (
	BackedUpReason           = "BackedUp"
	BehindReason             = "Behind"
	ChecksumsVerifiedReason  = "ChecksumsVerified"
	ClusterDataLostReason    = "ClusterDataLost"
	ClusterLockedReason      = "ClusterLocked"
	ClusterUnavailableReason = "ClusterUnavailable"
	DrillFailedReason        = "DrillFailed"
	DrillPassedReason        = "DrillPassed"
	EncryptedReason          = "Encrypted"
	InvalidScheduleReason    = "InvalidSchedule"
	KeysNotBackedUpReason    = "EncryptionKeysNotBackedUp"
	NameConflictReason       = "NameConflict"
	NotEncryptedReason       = "NotEncrypted"
	NotStoredYetReason       = "NotStoredYet"
	StartingReason           = "Starting"
	SuspendedReason          = "Suspended"
	WaitingForClusterReason  = "WaitingForCluster"
	WaitingForSnapshotReason = "WaitingForSnapshot"
)

// Observed is the input of Decide.
type Observed struct {
	Now    time.Time            `json:"now"`
	Backup *v1alpha1.EtcdBackup `json:"backup"`
	// Request is the value of the annotation that requests a snapshot.
	Request string `json:"request"`
	// Cluster is nil if the EtcdCluster does not exist.
	Cluster *v1alpha1.EtcdCluster `json:"cluster"`
	// EncryptedAtRest is true if the cluster holds the data of a tenant that encrypts its Secrets.
	EncryptedAtRest bool `json:"encryptedAtRest"`

	// SetupProblem is why the agent's objects cannot be rendered.
	SetupProblem agentpod.Problem `json:"setupProblem"`
	// CreateProblem is why the Deployment cannot create a pod.
	CreateProblem agentpod.Problem `json:"createProblem"`
	Agent         Agent            `json:"agent"`
	// SnapshotDue is when the schedule calls for the snapshot after the agent's last one.
	SnapshotDue time.Time `json:"snapshotDue"`
	Drill       Drill     `json:"drill"`
}

// Agent is the pod of the backup agent.
type Agent struct {
	agentpod.State `json:",inline"`
	Name           string `json:"name"`
	// Outdated is true if the pod does not have the desired template.
	Outdated bool `json:"outdated"`
	// Report is nil if the agent does not respond.
	Report *Report `json:"report"`
}

// Report is the agent's own status.
type Report struct {
	// Refusal is why the backup does not advance. It is transient if it may end without a user.
	Refusal agentpod.Problem `json:"refusal"`
	// EtcdUnreachable is true if the refusal is a problem of the cluster, and not of the backup.
	EtcdUnreachable     bool                     `json:"etcdUnreachable"`
	ClusterID           string                   `json:"clusterID"`
	Revision            int64                    `json:"revision"`
	OldestRevision      int64                    `json:"oldestRevision"`
	BackedUpUntil       time.Time                `json:"backedUpUntil"`
	LastSnapshot        *v1alpha1.BackupSnapshot `json:"lastSnapshot"`
	IncludesCredentials bool                     `json:"includesCredentials"`
	HandledRequest      string                   `json:"handledRequest"`
	CredentialsDigest   string                   `json:"credentialsDigest"`
	// History is nil while it is unknown.
	History *History `json:"history"`
}

// Drill is the schedule and the pod of restore drills.
type Drill struct {
	agentpod.State `json:",inline"`
	// InvalidSchedule is why spec.drillSchedule does not parse.
	InvalidSchedule agentpod.Problem `json:"invalidSchedule"`
	// Due is when the schedule calls for the drill after the last one. It is zero without a schedule.
	Due time.Time `json:"due"`
	// Blocked is why a drill that is due cannot start.
	Blocked agentpod.Problem `json:"blocked"`
	// StartTime is when the pod was created, by the operator's clock.
	StartTime time.Time `json:"startTime"`
	// Result is nil until the agent has exited with one. Its time is not set.
	Result *v1alpha1.RestoreDrill `json:"result"`
	// KMSCheck is nil unless the Result is a success that KMS plugins have yet to confirm.
	KMSCheck *KMSCheck `json:"kmsCheck"`
}

// KMSCheck is the dry run of an EtcdRestore, in which the tenant's KMS plugins decrypt samples of the backup.
type KMSCheck struct {
	Exists    bool `json:"exists"`
	Succeeded bool `json:"succeeded"`
	// Problem is why it has failed or stalls.
	Problem agentpod.Problem `json:"problem"`
}

// Change is what happens to the agent or to the drill pod.
type Change string

// Values of Change.
const (
	// Keep leaves it as it is.
	Keep Change = ""
	// Run creates or updates it.
	Run Change = "Run"
	// Remove deletes it.
	Remove Change = "Remove"
	// CheckKMS creates the dry run of a drill.
	CheckKMS Change = "CheckKMS"
)

// Plan is the output of Decide.
type Plan struct {
	Agent, Drill Change
	// RequestSnapshot passes Observed.Request to the agent.
	RequestSnapshot bool
	// Status is the new status, except for its conditions. It equals the stored one if no write is due.
	Status v1alpha1.EtcdBackupStatus
	// Latest is Status with the agent's latest progress, for the metrics.
	Latest     v1alpha1.EtcdBackupStatus
	Conditions []metav1.Condition
	Recheck    time.Duration
}
