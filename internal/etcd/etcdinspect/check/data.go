package check

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Data is what has been collected about a cluster. A part that could not be collected has the cause in its Error.
type Data struct {
	Now        time.Time
	Thresholds v1alpha1.EtcdThresholds
	Cluster    Cluster
	// Members has one entry for each endpoint, and one for each member that no endpoint reaches.
	Members []Member
	// MemberListError is why it is unknown whether Members is complete.
	MemberListError string
	Hashes          Hashes
	Keyspace        Keyspace
	Writes          Writes
	Backups         []Backup
	BackupsError    string
	Certificates    []Certificate
	// CertificateErrors describes the certificates that could not be read.
	CertificateErrors []string
}

// Cluster is what the EtcdCluster reports.
type Cluster struct {
	Namespace, Name string
	Imported        bool
	// Tenant is set for a tenant's main etcd, and Dedicated then has the resources that are stored elsewhere.
	Tenant    string
	Dedicated []v1alpha1.DedicatedResource
	// Stalled is the message of its Stalled condition.
	Stalled string
}

// Member is the state of one member.
type Member struct {
	Name string
	// Error is why the member did not report its status. Only Name, ID, Learner and Unlisted are valid then.
	Error string
	// Unlisted is true for a member of an imported cluster that none of the endpoints reaches.
	Unlisted        bool
	ID, ClusterID   uint64
	Learner, Leader bool
	// ReadError is why a voting member did not serve a linearizable read.
	ReadError                  string
	Version                    string
	Revision                   int64
	RaftIndex, AppliedIndex    uint64
	DBSize, DBSizeInUse, Quota int64
	// Idle is true if the revision and the applied index were the same in two readings.
	Idle bool
	// Alarms are the alarms of all members, as far as this member knows.
	Alarms []Alarm
	// Metrics is the latest scrape, unless MetricsError is set.
	Metrics      Metrics
	MetricsError string
	// Earlier has earlier scrapes of the same process, oldest first, if any.
	Earlier []Metrics
	// SlowWatchers is the lower of the values at the start and at the end of the inspection.
	SlowWatchers float64
}

// Alarm is an active alarm.
type Alarm struct {
	MemberID uint64
	Type     string
}

// Metrics is one scrape of a member.
type Metrics struct {
	Time time.Time
	// Values has the gauges and counters by name.
	Values map[string]float64
	// Histograms has the histograms by name, and then by peer ID or else by "".
	Histograms map[string]map[string]Histogram
}

// The metrics that checks use. All exist in etcd 3.4 and later.
const (
	WALFsyncMetric      = "etcd_disk_wal_fsync_duration_seconds"
	CommitMetric        = "etcd_disk_backend_commit_duration_seconds"
	PeerRoundTripMetric = "etcd_network_peer_round_trip_time_seconds"
	LeaderChangesMetric = "etcd_server_leader_changes_seen_total"
	QuotaMetric         = "etcd_server_quota_backend_bytes"
	SlowWatchersMetric  = "etcd_debugging_mvcc_slow_watcher_total"
	StartTimeMetric     = "process_start_time_seconds"
)

// Histogram is a Prometheus histogram of seconds.
type Histogram struct {
	Count uint64
	// Buckets has the number of observations up to each bound.
	Buckets map[float64]uint64
}

// Hashes are the results of HashKV at one revision and one compaction revision.
type Hashes struct {
	Error    string
	Revision int64
	ByMember map[string]uint32
}

// Keyspace summarizes a scan of all keys. With an Error it covers the keys up to that point.
type Keyspace struct {
	Error     string
	Resources map[string]Usage
	// Largest has the largest values, in descending order.
	Largest []Object
	// NoisiestObject is the key prefix that the most Events share, which names the object that they are about.
	NoisiestObject       string
	NoisiestObjectEvents int64
}

// Usage is the amount of data of one resource.
type Usage struct{ Keys, Bytes int64 }

// Object is a key and the size of its value.
type Object struct {
	Key   string
	Bytes int64
}

// Writes is a sample of the write rate.
type Writes struct {
	Error     string
	PerSecond map[string]float64
}

// Backup is the state of an EtcdBackup.
type Backup struct {
	Name      string
	Created   time.Time
	Suspended bool
	Ready     bool
	// DeltaInterval is 0 without deltas.
	DeltaInterval time.Duration
	// BackedUpUntil is zero if nothing is stored.
	BackedUpUntil time.Time
	// SnapshotDue is when the schedule calls for the snapshot after the last one.
	SnapshotDue time.Time
	DrillFailed bool
	DrillError  string
	// Lost is true if the latest chain cannot be restored. The times then describe what was lost.
	Lost bool
}

// Certificate is the validity of a certificate.
type Certificate struct {
	Name                string
	NotBefore, NotAfter time.Time
}
