package agentapi

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// Storage is the location of backups: Dir or Bucket.
type Storage struct {
	Dir                      string
	Bucket, Endpoint, Region string
	// Addressing is Path or VirtualHosted. If it is empty, the endpoint's name decides.
	Addressing string
	// CredentialsDir has AccessKeyIDFile and SecretAccessKeyFile, and optionally SessionTokenFile and CAFile.
	CredentialsDir string
	Prefix         string
	// KeyFile has age identities, one per line. A backup agent needs only a recipient.
	KeyFile string
	// KMSKeyID makes the bucket encrypt new objects with SSE-KMS. Only a backup agent has a flag for it.
	KMSKeyID string
	// BeforeSnapshot hides the snapshots from this ID on, so that their revisions are replayed. It has no flag.
	BeforeSnapshot string
}

// Register adds the flags, with the current values as defaults.
func (s *Storage) Register(f *pflag.FlagSet) {
	f.StringVar(&s.Dir, "dir", s.Dir, "directory that holds the backups")
	f.StringVar(&s.Bucket, "s3-bucket", s.Bucket, "bucket that holds the backups")
	f.StringVar(&s.Endpoint, "s3-endpoint", s.Endpoint, "URL of the S3 service; defaults to Amazon S3")
	f.StringVar(&s.Region, "s3-region", s.Region, "region of the bucket")
	f.StringVar(&s.Addressing, "s3-addressing", s.Addressing, "Path or VirtualHosted; by default the endpoint's name decides")
	f.StringVar(&s.CredentialsDir, "s3-credentials-dir", s.CredentialsDir,
		"directory with the files accessKeyID, secretAccessKey and optionally ca.crt; defaults to the AWS_* variables")
	f.StringVar(&s.Prefix, "prefix", s.Prefix, "folder in the bucket or directory")
	f.StringVar(&s.KeyFile, "key-file", s.KeyFile,
		"file with age identities; the first encrypts, all decrypt. A recipient (public key) only encrypts")
}

// Server configures the listeners. An empty address disables its listener.
type Server struct {
	Listen, MetricsListen string
	// TLSDir has CAFile, CertFile (for ServerName) and KeyFile. Clients need a certificate from that CA.
	TLSDir string
}

// DefaultServer listens on the standard ports.
func DefaultServer(tlsDir string) Server {
	return Server{Listen: fmt.Sprint(":", Port), MetricsListen: fmt.Sprint(":", MetricsPort), TLSDir: tlsDir}
}

func (s *Server) register(f *pflag.FlagSet) {
	f.StringVar(&s.Listen, "listen", s.Listen, "address of the API, which uses mutual TLS")
	f.StringVar(&s.MetricsListen, "metrics-listen", s.MetricsListen, "address of /metrics and /healthz")
	f.StringVar(&s.TLSDir, "tls-dir", s.TLSDir, "directory with ca.crt, tls.crt and tls.key for the API")
}

// BackupOptions are the flags of "etcd-agent backup".
type BackupOptions struct {
	Storage Storage
	Server  Server
	// Owner is the EtcdCluster's identity, and Cluster its NAMESPACE/NAME.
	Owner, Cluster string
	// ClusterID is the hexadecimal cluster ID that etcd must have. If empty, a new cluster ID is accepted only with a
	// revision above the backup's.
	ClusterID string
	// MinRevision is a revision that etcd must have reached. The stored backup is a lower bound too.
	MinRevision int64
	Endpoints   []string
	// EtcdCredentialsDir has any of CAFile, CertFile, KeyFile, UsernameFile and PasswordFile.
	EtcdCredentialsDir string
	// BundleFile is stored whenever it changes, if it exists and Storage.KeyFile is set.
	BundleFile string
	// ScratchDir is writable, with space for four times the database: a snapshot, and the chain to compare it with.
	ScratchDir string
	Schedule   string
	// DeltaInterval 0 disables deltas, and HashInterval 0 the hashes between snapshots.
	DeltaInterval, HashInterval time.Duration
	// IdleInterval is how long an upload may be deferred while only Leases, Events and the tenant's canary change.
	IdleInterval time.Duration
	// Chains 0 and MaxAge 0 mean no limit.
	Chains int
	MaxAge time.Duration
	// Daily and Weekly are the numbers of past days and weeks of which one snapshot is kept.
	Daily, Weekly int
	// Moved is set once the data has been migrated. It is recorded in the backup, where restores check it.
	Moved Move
}

// Register adds the flags, with the current values as defaults.
func (o *BackupOptions) Register(f *pflag.FlagSet) {
	o.Storage.Register(f)
	o.Server.register(f)
	f.StringVar(&o.Owner, "owner", o.Owner, "identity of the cluster, recorded in the backup")
	f.StringVar(&o.Cluster, "cluster", o.Cluster, "NAMESPACE/NAME of the cluster, recorded in the backup")
	f.StringVar(&o.ClusterID, "cluster-id", o.ClusterID, "hexadecimal cluster ID that etcd must have")
	f.Int64Var(&o.MinRevision, "min-revision", o.MinRevision, "revision that etcd must have reached")
	f.StringSliceVar(&o.Endpoints, "endpoints", o.Endpoints, "client URLs of the members")
	f.StringVar(&o.EtcdCredentialsDir, "etcd-credentials-dir", o.EtcdCredentialsDir,
		"directory with any of ca.crt, tls.crt, tls.key, username and password")
	f.StringVar(&o.BundleFile, "bundle-file", o.BundleFile, "credentials bundle to store; ignored without --key-file")
	f.StringVar(&o.ScratchDir, "scratch-dir", o.ScratchDir, "writable directory with space for four times the database")
	f.StringVar(&o.Schedule, "schedule", o.Schedule, "cron schedule of full snapshots, in UTC")
	f.DurationVar(&o.DeltaInterval, "delta-interval", o.DeltaInterval, "time between uploads of changes; 0s disables them")
	f.DurationVar(&o.IdleInterval, "idle-interval", o.IdleInterval,
		"time between uploads while only Leases, Events and the tenant's canary change; 0s means --delta-interval")
	f.StringVar(&o.Storage.KMSKeyID, "s3-kms-key-id", o.Storage.KMSKeyID, "key with which the bucket encrypts objects (SSE-KMS)")
	f.StringVar(&o.Moved.Cluster, "moved-to", o.Moved.Cluster, "NAMESPACE/NAME of the cluster to which all data was migrated")
	f.StringVar(&o.Moved.Backup, "moved-to-backup", o.Moved.Backup, "name and location of that cluster's backup")
	f.IntVar(&o.Daily, "daily", o.Daily, "number of past days of which one snapshot is kept")
	f.IntVar(&o.Weekly, "weekly", o.Weekly, "number of past weeks of which one snapshot is kept")
	f.DurationVar(&o.HashInterval, "hash-interval", o.HashInterval,
		"time between calls of etcd's HashKV, which blocks the member's writes; 0s hashes only snapshots, offline")
	f.IntVar(&o.Chains, "chains", o.Chains, "number of chains to keep; 0 keeps all")
	f.DurationVar(&o.MaxAge, "max-age", o.MaxAge, "remove chains whose last change is older; 0s disables this")
}

// Args returns the container's arguments.
func (o BackupOptions) Args() []string { return args("backup", o.Register) }

// PrepareOptions are the flags of "etcd-agent prepare".
type PrepareOptions struct {
	Storage Storage
	Server  Server
	// Owner must be the backup's owner. If it is empty, Cluster must be the backup's NAMESPACE/NAME instead. If both
	// are empty, any backup is accepted.
	Owner, Cluster string
	AllowForeign   bool
	// Revision or Time select a point; by default it is the latest.
	Revision int64
	Time     time.Time
	// ScratchDir is writable, with space for the restored database.
	ScratchDir string
	// Drill exits with the result instead of serving it.
	Drill bool
	// CompareSince makes a drill compare each later snapshot with the previous chain, unless the backup agent has.
	CompareSince time.Time
	// AllowMoved accepts the latest revision of a cluster whose data was migrated.
	AllowMoved bool
	// AwaitUpload takes a snapshot of etcdctl and a credentials bundle from a client, instead of reading Storage.
	AwaitUpload bool
	// CredentialsOnly reads nothing but the credentials bundle.
	CredentialsOnly bool
	// ResultFile defaults to /dev/termination-log, if that exists.
	ResultFile string
}

// Register adds the flags, with the current values as defaults.
func (o *PrepareOptions) Register(f *pflag.FlagSet) {
	o.Storage.Register(f)
	o.Server.register(f)
	f.StringVar(&o.Owner, "owner", o.Owner, "identity that the backup must have")
	f.StringVar(&o.Cluster, "cluster", o.Cluster, "NAMESPACE/NAME that the backup must have, if --owner is empty")
	f.BoolVar(&o.AllowForeign, "allow-foreign", o.AllowForeign, "accept the backup of another cluster")
	f.Int64Var(&o.Revision, "revision", o.Revision, "revision to restore; defaults to the latest")
	f.TimeVar(&o.Time, "time", o.Time, []string{time.RFC3339Nano}, "restore the last revision at or before this time")
	f.StringVar(&o.ScratchDir, "scratch-dir", o.ScratchDir, "writable directory with space for the database")
	f.BoolVar(&o.Drill, "drill", o.Drill, "exit with the result instead of serving it")
	f.TimeVar(&o.CompareSince, "compare-since", o.CompareSince, []string{time.RFC3339Nano},
		"with --drill, compare the snapshots after this time with the chains before them, where the agent has not")
	f.BoolVar(&o.AllowMoved, "allow-moved", o.AllowMoved, "accept the latest revision of a cluster whose data was migrated")
	f.BoolVar(&o.AwaitUpload, "await-upload", o.AwaitUpload, "restore a snapshot that a client uploads, instead of a backup")
	f.BoolVar(&o.CredentialsOnly, "credentials-only", o.CredentialsOnly, "read only the credentials bundle")
	f.StringVar(&o.ResultFile, "result-file", o.ResultFile, resultFileUsage)
}

// Args returns the container's arguments.
func (o PrepareOptions) Args() []string { return args("prepare", o.Register) }

const resultFileUsage = "file for the JSON result; defaults to /dev/termination-log, if that exists"

// Sources of a seed.
const (
	FromPrepare  = "prepare"
	FromSurvivor = "survivor"
	FromEmpty    = "empty"
)

// SeedOptions are the flags of "etcd-agent seed".
type SeedOptions struct {
	// From is FromPrepare, FromSurvivor or FromEmpty.
	From string
	// PrepareURL is https://HOST:PORT of the prepare agent, and TLSDir has the client's CAFile, CertFile and KeyFile.
	PrepareURL, TLSDir string
	// RestoreID is unique for the restore, such as its UID. It determines the cluster ID, and a second run with the
	// same ID only repeats the result.
	RestoreID string
	// DataDir is etcd's data directory. Its parent must be on the same volume, and writable.
	DataDir string
	// Name and PeerURL are those of the one member.
	Name, PeerURL string
	// MinRevision is the highest revision that the caller has seen.
	MinRevision int64
	// Kubernetes is true if kube-apiservers use the cluster.
	Kubernetes bool
	// DryRun recovers a survivor's data in ScratchDir, and does not write to its volume. etcd may be running.
	DryRun     bool
	ScratchDir string
	ResultFile string
}

// Register adds the flags, with the current values as defaults.
func (o *SeedOptions) Register(f *pflag.FlagSet) {
	f.StringVar(&o.From, "from", o.From, "source of the data: prepare, survivor or empty")
	f.StringVar(&o.PrepareURL, "prepare-url", o.PrepareURL, "https://HOST:PORT of the prepare agent")
	f.StringVar(&o.TLSDir, "tls-dir", o.TLSDir, "directory with ca.crt, tls.crt and tls.key for the prepare agent")
	f.StringVar(&o.RestoreID, "restore-id", o.RestoreID, "unique ID of the restore; a second run repeats the result")
	f.StringVar(&o.DataDir, "data-dir", o.DataDir, "etcd's data directory")
	f.StringVar(&o.Name, "name", o.Name, "name of the member")
	f.StringVar(&o.PeerURL, "peer-url", o.PeerURL, "peer URL of the member")
	f.Int64Var(&o.MinRevision, "min-revision", o.MinRevision, "highest revision that the cluster is known to have had")
	f.BoolVar(&o.Kubernetes, "kubernetes", o.Kubernetes, "add the key that running kube-apiservers need, also to empty data")
	f.BoolVar(&o.DryRun, "dry-run", o.DryRun, "recover a copy of a survivor's data, and change nothing")
	f.StringVar(&o.ScratchDir, "scratch-dir", o.ScratchDir, "writable directory with space for the database, for a dry run")
	f.StringVar(&o.ResultFile, "result-file", o.ResultFile, resultFileUsage)
}

// Args returns the container's arguments.
func (o SeedOptions) Args() []string { return args("seed", o.Register) }

// args renders the flags with non-zero values. All defaults are zero, so the result parses to the same options.
func args(command string, register func(*pflag.FlagSet)) []string {
	flags := pflag.NewFlagSet(command, pflag.ContinueOnError)
	register(flags)
	all := []string{command}
	flags.VisitAll(func(f *pflag.Flag) {
		value := f.Value.String()
		if list, ok := f.Value.(pflag.SliceValue); ok {
			value = strings.Join(list.GetSlice(), ",")
		}
		zero := map[string]string{"bool": "false", "int": "0", "int64": "0", "duration": "0s"}[f.Value.Type()]
		if value != zero {
			all = append(all, "--"+f.Name+"="+value)
		}
	})
	return all
}
