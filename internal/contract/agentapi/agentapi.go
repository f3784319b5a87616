// Package agentapi is the contract between etcd-agent and its callers: flags, results, HTTP routes and refusal reasons.
// It has no Kubernetes or etcd dependencies.
package agentapi

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Ports and routes.
const (
	// Port serves the API over mutual TLS.
	Port = 8443
	// MetricsPort serves MetricsPath and HealthPath over plain HTTP.
	MetricsPort = 8080
	// ServerName is the DNS name that an agent's certificate must have.
	ServerName = "etcd-agent"

	// StatusPath (GET) returns the BackupStatus of a backup agent.
	StatusPath = "/v1/status"
	// SnapshotPath requests a snapshot from a backup agent (POST, with the query parameter "request"), and downloads
	// the restored database from a prepare agent (GET).
	SnapshotPath = "/v1/snapshot"
	// ResultPath (GET) returns the Result of a prepare agent.
	ResultPath = "/v1/result"
	// BundlePath (GET) returns the credentials bundle from a prepare agent.
	BundlePath = "/v1/bundle"
	// UploadPath (PUT) uploads an etcdctl snapshot to a prepare agent run with --await-upload. PUT BundlePath first.
	UploadPath = "/v1/upload"
	// MetricsPath serves Prometheus metrics.
	MetricsPath = "/metrics"
	// HealthPath is a liveness check. It succeeds even if the agent's work is failing.
	HealthPath = "/healthz"
)

// StockSnapshotName is the name of a plain "etcdctl snapshot save" file, used if the storage holds no backup.
const StockSnapshotName = "snapshot.db"

// AwaitingUpload is the Progress of a prepare agent that has no snapshot yet.
const AwaitingUpload = "waiting for the upload"

// File names in the mounted directories.
const (
	CAFile              = "ca.crt"
	CertFile            = "tls.crt"
	KeyFile             = "tls.key"
	UsernameFile        = "username"
	PasswordFile        = "password"
	AccessKeyIDFile     = "accessKeyID"
	SecretAccessKeyFile = "secretAccessKey"
	SessionTokenFile    = "sessionToken"
)

// Reasons of a Refusal. They are valid condition reasons.
const (
	ReasonTruncated          = "BackupTruncated"
	ReasonCorrupt            = "BackupCorrupt"
	ReasonForeign            = "ForeignBackup"
	ReasonNoBackup           = "NoBackup"
	ReasonMissingSnapshot    = "MissingSnapshot"
	ReasonMissingDelta       = "MissingDelta"
	ReasonMissingBundle      = "MissingCredentials"
	ReasonHashMismatch       = "HashMismatch"
	ReasonWrongKey           = "WrongKey"
	ReasonMissingKey         = "MissingKey"
	ReasonStorageUnreachable = "StorageUnreachable"
	ReasonBucketNotFound     = "BucketNotFound"
	ReasonAccessDenied       = "AccessDenied"
	ReasonOutOfRange         = "OutOfRange"
	ReasonNewerFormat        = "NewerFormat"
	ReasonKMSDecryptFailed   = "KMSDecryptFailed"
	ReasonNoSpace            = "NoSpace"
	ReasonInvalidConfig      = "InvalidConfiguration"
	// ReasonEtcdUnreachable means that no member with a quorum answers.
	ReasonEtcdUnreachable = "EtcdUnreachable"
	// ReasonEtcdCorrupt means that etcd has a CORRUPT alarm, so no snapshot is taken.
	ReasonEtcdCorrupt = "EtcdCorrupt"
	// ReasonClusterMismatch means that etcd's cluster ID, revision or history contradicts the backup.
	ReasonClusterMismatch = "ClusterMismatch"
	// ReasonConflict means that another agent writes to the same prefix.
	ReasonConflict = "WriterConflict"
	// ReasonDataMoved means that the backup ends with the data as of a migration's cutover.
	ReasonDataMoved = "DataMoved"
	// ReasonNoSurvivorData means that the volume has no usable database and WAL.
	ReasonNoSurvivorData = "NoSurvivorData"
	// ReasonSourceUnreachable means that seed could not download from the prepare agent. It is worth a retry.
	ReasonSourceUnreachable = "SourceUnreachable"
	// ReasonFailed is any other error.
	ReasonFailed = "AgentFailed"
)

// Refusal is an agent's error with a machine-readable reason, which controllers copy into a condition.
type Refusal struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

func (r *Refusal) Error() string { return r.Reason + ": " + r.Message }

// Refuse returns a Refusal.
func Refuse(reason, format string, args ...any) error {
	return &Refusal{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// AsRefusal returns the Refusal in err, one with ReasonFailed if there is none, or nil for nil.
func AsRefusal(err error) *Refusal {
	if err == nil {
		return nil
	}
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return refusal
	}
	return &Refusal{Reason: ReasonFailed, Message: err.Error()}
}

// Snapshot describes a stored full snapshot.
type Snapshot struct {
	Time      time.Time `json:"time"`
	Revision  int64     `json:"revision"`
	SizeBytes int64     `json:"sizeBytes"`
}

// Move records the cluster to which a migration has moved all data.
type Move struct {
	// Cluster is the NAMESPACE/NAME of the target.
	Cluster string `json:"cluster"`
	// Backup names the target's EtcdBackup and its location, if it has one.
	Backup string `json:"backup,omitempty"`
}

// Check returns a Refusal if the cluster's data was migrated, unless the restore names a revision or a time.
func (m Move) Check(revision int64, at time.Time) error {
	if m.Cluster == "" || revision != 0 || !at.IsZero() {
		return nil
	}
	return Refuse(ReasonDataMoved, "a migration has moved the data to EtcdCluster %s, so this backup lacks all changes "+
		"since the cutover; restore from %s instead. To accept the old data, name a revision or a time; for the CAs and "+
		"keys alone, set credentialsOnly", m.Cluster, cmp.Or(m.Backup, "a backup of that cluster (it had no EtcdBackup)"))
}

// BackupStatus is the state of a backup agent. With neither LastSnapshot nor Refusal, it is still starting.
type BackupStatus struct {
	// Refusal is why the backup is not advancing, or why the last snapshot failed. The agent keeps trying.
	Refusal *Refusal `json:"refusal,omitempty"`
	// ClusterID is the hexadecimal ID of the cluster in the latest chain.
	ClusterID      string `json:"clusterID,omitempty"`
	Revision       int64  `json:"revision,omitempty"`
	OldestRevision int64  `json:"oldestRevision,omitempty"`
	// History is nil until the agent has read the storage. It is replaced, and never changed.
	History *History `json:"history,omitempty"`
	// BackedUpUntil is a time such that every write acknowledged before it is stored, except for the writes that
	// BackupOptions.IdleInterval defers.
	BackedUpUntil       time.Time `json:"backedUpUntil,omitzero"`
	LastSnapshot        *Snapshot `json:"lastSnapshot,omitempty"`
	IncludesCredentials bool      `json:"includesCredentials,omitempty"`
	// CredentialsDigest is the v1alpha1.CredentialsDigest of the bundle that this agent has last stored.
	CredentialsDigest string `json:"credentialsDigest,omitempty"`
	// HandledRequest is the last request for which a snapshot was started and then stored. It survives restarts.
	HandledRequest string `json:"handledRequest,omitempty"`
}

// Result is the outcome of the prepare or seed command. It is the container's termination message, and a prepare agent
// also serves it. An agent that reports a Refusal exits with status 1.
type Result struct {
	// Done is false while a prepare agent is working; Progress then describes the current step.
	Done     bool     `json:"done"`
	Progress string   `json:"progress,omitempty"`
	Refusal  *Refusal `json:"refusal,omitempty"`

	// Owner and Cluster are the identity and the NAMESPACE/NAME that the backup recorded.
	Owner   string `json:"owner,omitempty"`
	Cluster string `json:"cluster,omitempty"`
	// Foreign is true if the backup was accepted only because of AllowForeign.
	Foreign bool `json:"foreign,omitempty"`
	// Revision is the restored revision of the source.
	Revision int64 `json:"revision,omitempty"`
	// HighestRevision is the highest revision anywhere in the backup.
	HighestRevision int64 `json:"highestRevision,omitempty"`
	// DataTime is when the restored data was current. A drill's RPO is StartTime minus DataTime.
	DataTime  time.Time `json:"dataTime,omitzero"`
	StartTime time.Time `json:"startTime,omitzero"`
	Seconds   float64   `json:"seconds,omitempty"`
	// Hash is the hash of the restored keys and values.
	Hash string `json:"hash,omitempty"`
	// ChecksumsOnly is true for a drill without a private key, which has restored nothing.
	ChecksumsOnly bool `json:"checksumsOnly,omitempty"`
	// VerifiedRevision is the revision at which the data matched a hash recorded during the backup, or 0.
	VerifiedRevision int64  `json:"verifiedRevision,omitempty"`
	Keys             int64  `json:"keys,omitempty"`
	SizeBytes        int64  `json:"sizeBytes,omitempty"`
	EtcdVersion      string `json:"etcdVersion,omitempty"`
	HasBundle        bool   `json:"hasBundle,omitempty"`
	// StoredBytes is a migration preflight's estimate of the target's database, with the history that is copied.
	StoredBytes int64 `json:"storedBytes,omitempty"`
	// KubernetesVersion and ServiceCIDRs are those of the tenant, if its credentials bundle records them.
	KubernetesVersion string `json:"kubernetesVersion,omitempty"`
	ServiceCIDRs      string `json:"serviceCIDRs,omitempty"`
	// KMSPlugins names the plugins that encrypted the restored objects, separated by spaces. KMSSamples is the input of
	// check-kms. It is too large for a termination message, so only a running agent reports it.
	KMSPlugins string `json:"kmsPlugins,omitempty"`
	KMSSamples string `json:"kmsSamples,omitempty"`
	// Moved is set if the backup records a migration of all its data.
	Moved Move `json:"moved,omitzero"`
	// HasCompactionKey spares seed the search for kube-apiserver's compact_rev_key, during which etcd is stopped.
	HasCompactionKey bool `json:"hasCompactionKey,omitempty"`
	// KeepRevision tells seed to start the cluster at Revision, with its history. A migrate agent sets it.
	KeepRevision bool `json:"keepRevision,omitempty"`

	// ClusterID (hexadecimal) and NewRevision describe the cluster that seed has built.
	ClusterID   string `json:"clusterID,omitempty"`
	NewRevision int64  `json:"newRevision,omitempty"`
	// VolumeChanged accompanies a Refusal from seed if the previous data is no longer in place, so that the seed must
	// be retried. Without it, the old member can start again.
	VolumeChanged bool `json:"volumeChanged,omitempty"`
	// KeptOldData is true if seed has kept the previous data next to the data directory.
	KeptOldData bool `json:"keptOldData,omitempty"`
	// RaftTerm and RaftIndex identify a surviving member's last log entry. The highest pair has the most recent data.
	RaftTerm  uint64 `json:"raftTerm,omitempty"`
	RaftIndex uint64 `json:"raftIndex,omitempty"`
}
