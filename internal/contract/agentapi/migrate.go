package agentapi

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/pflag"
)

// A migration moves all keys, or those with a prefix, from a source to a target. The agent moves data and never talks
// to the gateway. Its state is one key in the target, so it can be killed at any time. The operator takes these steps:
//
//  1. Run "migrate --preflight" to its end. It writes nothing, and its termination message is a Result.
//  2. Run "migrate" with restartPolicy Always, until step 9.
//  3. With Seed, wait for MigrateAwaitingSeed. Then stop the target, run "seed --from=prepare" with this agent as
//     --prepare-url, and start the target, as a restore does. The agent notices the seeded target by itself.
//     Never seed twice: an agent that restarts while the target is down reports MigrateAwaitingSeed again.
//  4. Add the target as a backend of the gateway. Wait for MigrateReady with a small Lag.
//  5. Pause writes with an etcdgatewayapi.Fence that has a new ID and a deadline. Wait until all replicas report Drained.
//  6. Set the fence's PauseReads, and wait for all replicas. Then call Client.Seal with the fence's ID.
//  7. Set Committed, with the route for the Seal. Once all replicas report Committed and not Lifted, set Switch.
//  8. The commit point is the outcome Switched. Record it with the Seal, and replace the fence with its route.
//  9. Compare Client.Objects with the API server's lists. Then delete the agent, which renews leases while it runs.
//  10. After the soak, for a prefix, run "cleanup" to its end.
//
// If a step fails before Switch is set, or the outcome is Aborted, remove the fence and return to step 4. Whenever the
// agent reports a Seal for a fence that was given up, call Client.Unseal with that fence.
//
// A cold migration stops the writes before step 2, with a fence or by stopping the clients. Without a gateway, steps 5
// to 8 are only Client.Seal with any ID. A migration from the v2 store is always cold.
//
// A rollback before the commit point removes the fence and the agent: the source has not changed, and "cleanup
// --discard" empties the target. After the commit point, a rollback is another migration, with a new ID, Source and
// Target exchanged, Overwrite, and no Seed.

// Routes of a migrate agent. It also serves StatusPath with a MigrateStatus, and ResultPath and SnapshotPath for seed.
const (
	// SealPath and UnsealPath (POST) take the query parameter "fence".
	SealPath   = "/v1/seal"
	UnsealPath = "/v1/unseal"
	// ObjectsPath (GET) takes the query parameter "prefix".
	ObjectsPath = "/v1/objects"
)

// MigrationKeyPrefix holds the agents' state in a target. These keys are neither copied nor compared.
const MigrationKeyPrefix = "/metapilot.io/migrations/"

// Reasons of a migration's Refusal. It also uses ReasonInvalidConfig, ReasonEtcdUnreachable, ReasonAccessDenied,
// ReasonClusterMismatch, ReasonEtcdCorrupt and ReasonNoSpace (for scratch space).
const (
	ReasonTargetNotEmpty    = "TargetNotEmpty"
	ReasonVersionMismatch   = "VersionMismatch"
	ReasonInsufficientQuota = "InsufficientQuota"
	// ReasonAuthMismatch means that the source has authentication and the target would not. Users are not copied.
	ReasonAuthMismatch = "AuthMismatch"
	// ReasonRevisionGap means that a target without Seed is too far below the source's revision to be raised by writes.
	ReasonRevisionGap = "RevisionGapTooLarge"
	// ReasonContentMismatch means that the target differs from the source. The agent repairs it.
	ReasonContentMismatch = "ContentMismatch"
	// ReasonNotReady means that the agent cannot seal the target yet. The caller should retry.
	ReasonNotReady = "NotReady"
	// ReasonSealed means that the target is sealed for another fence.
	ReasonSealed = "SealedForAnotherFence"
	// ReasonNotSealed means that cleanup has no proof that the keys have moved.
	ReasonNotSealed = "NotSealed"
	// ReasonSourceWritten means that a key was written to the source after the seal, so the target does not have it.
	ReasonSourceWritten = "SourceWritten"
	// ReasonTargetInUse means that clients have written to the target, so it is not discarded.
	ReasonTargetInUse = "TargetInUse"
)

// Etcd has the endpoints and credentials of an etcd cluster. The endpoints must be members, never a gateway.
type Etcd struct {
	Endpoints []string
	// CredentialsDir has any of CAFile, CertFile, KeyFile, UsernameFile and PasswordFile.
	CredentialsDir string
}

func (e *Etcd) register(f *pflag.FlagSet, role string) {
	f.StringSliceVar(&e.Endpoints, role+"-endpoints", e.Endpoints, "client URLs of the "+role+"'s members")
	f.StringVar(&e.CredentialsDir, role+"-credentials-dir", e.CredentialsDir,
		"directory with any of ca.crt, tls.crt, tls.key, username and password for the "+role)
}

// Migration has the options that the "migrate" and "cleanup" commands share.
type Migration struct {
	// ID is unique for the migration, such as its UID.
	ID             string
	Source, Target Etcd
	// Prefix selects the keys, such as "/registry/pods/". Empty is all keys.
	Prefix string
	// ResultFile defaults to /dev/termination-log, if that exists.
	ResultFile string
}

func (m *Migration) register(f *pflag.FlagSet) {
	f.StringVar(&m.ID, "id", m.ID, "unique ID of the migration")
	m.Source.register(f, "source")
	m.Target.register(f, "target")
	f.StringVar(&m.Prefix, "key-prefix", m.Prefix, "prefix of the keys that move; defaults to all keys")
	f.StringVar(&m.ResultFile, "result-file", m.ResultFile, resultFileUsage)
}

// MigrateOptions are the flags of "etcd-agent migrate".
type MigrateOptions struct {
	Migration
	Server Server
	// Seed is for a managed target, whose volume is built from a snapshot. With all keys, the target then has the
	// source's revisions, and watches resume. Without Seed, keys are copied through the API, and clients list again.
	Seed bool
	// ScratchDir is needed with Seed. It is writable, with space for two snapshots.
	ScratchDir string
	// FromV2 reads the source's v2 store.
	FromV2 bool
	// Overwrite accepts a target that has keys with the prefix, and makes them equal to the source's.
	Overwrite bool
	// TargetQuotaBytes is used if the target does not report its quota, as etcd before 3.6. 0 means 2 GiB.
	TargetQuotaBytes int64
	// Preflight only checks. The Result has the source's Revision and EtcdVersion, and the Keys and SizeBytes to move.
	Preflight bool
}

// Register adds the flags, with the current values as defaults.
func (o *MigrateOptions) Register(f *pflag.FlagSet) {
	o.register(f)
	o.Server.register(f)
	f.BoolVar(&o.Seed, "seed", o.Seed, "serve a database for the seed command, instead of copying through the API")
	f.StringVar(&o.ScratchDir, "scratch-dir", o.ScratchDir, "writable directory with space for two snapshots")
	f.BoolVar(&o.FromV2, "from-v2", o.FromV2, "read the source's v2 store")
	f.BoolVar(&o.Overwrite, "overwrite", o.Overwrite, "replace the keys that the target has, as a rollback does")
	f.Int64Var(&o.TargetQuotaBytes, "target-quota-bytes", o.TargetQuotaBytes,
		"quota of a target that does not report it; defaults to 2 GiB")
	f.BoolVar(&o.Preflight, "preflight", o.Preflight, "check the source and the target, and change nothing")
}

// Args returns the container's arguments.
func (o MigrateOptions) Args() []string { return args("migrate", o.Register) }

// CleanupOptions are the flags of "etcd-agent cleanup", which deletes a prefix that has moved from the source. It
// refuses unless the target has the migration's seal and the source's keys are unchanged since. It can be repeated.
// The Result has the deleted Keys, and the source's SizeBytes afterwards.
type CleanupOptions struct {
	Migration
	// Defragment also compacts the source, and defragments its members one at a time, the leader last.
	Defragment bool
	// Discard is for a migration that was given up, and deletes the copy from the target instead. It needs no Source.
	// It does nothing to a target that the migration has not claimed, and refuses one that has served clients' writes.
	Discard bool
}

// Register adds the flags, with the current values as defaults.
func (o *CleanupOptions) Register(f *pflag.FlagSet) {
	o.register(f)
	f.BoolVar(&o.Defragment, "defragment", o.Defragment, "compact the source and defragment its members afterwards")
	f.BoolVar(&o.Discard, "discard", o.Discard, "delete the copy from the target of a migration that was given up")
}

// Args returns the container's arguments.
func (o CleanupOptions) Args() []string { return args("cleanup", o.Register) }

// MigratePhase is what a migrate agent is doing. After a restart or an error it passes through the phases again.
type MigratePhase string

// Phases of a migrate agent.
const (
	MigrateConnecting   MigratePhase = "Connecting"
	MigrateSnapshotting MigratePhase = "Snapshotting"
	// In MigrateAwaitingSeed, the agent serves the database until the target has started from it.
	MigrateAwaitingSeed MigratePhase = "AwaitingSeed"
	MigrateCopying      MigratePhase = "Copying"
	MigrateVerifying    MigratePhase = "Verifying"
	// In MigrateReady, the agent has verified the target and replays the source's changes.
	MigrateReady  MigratePhase = "Ready"
	MigrateSealed MigratePhase = "Sealed"
)

// MigrateStatus is the state of a migrate agent.
type MigrateStatus struct {
	Phase MigratePhase `json:"phase"`
	// Refusal is why the migration is not advancing, or why a seal has failed. The agent keeps trying.
	Refusal *Refusal `json:"refusal,omitempty"`
	// Exact is true while the target has the source's revisions. If it becomes false, because the source has compacted
	// changes before they were replayed or the target has changed, Notice has the cause and the migration goes on.
	Exact  bool   `json:"exact,omitempty"`
	Notice string `json:"notice,omitempty"`
	// SourceRevision is the source's current revision, and AppliedRevision the last one that the target has.
	SourceRevision  int64 `json:"sourceRevision,omitempty"`
	AppliedRevision int64 `json:"appliedRevision,omitempty"`
	// ProcessedBytes counts what the current snapshot, copy or verification has read.
	ProcessedBytes int64         `json:"processedBytes,omitempty"`
	Verification   *Verification `json:"verification,omitempty"`
	Seal           *Seal         `json:"seal,omitempty"`
}

// Lag returns the number of the source's revisions that are not replayed yet.
func (s MigrateStatus) Lag() int64 { return max(0, s.SourceRevision-s.AppliedRevision) }

// Verification is a comparison of every key, value and lease, and with Exact of revisions and versions too.
type Verification struct {
	SourceRevision int64 `json:"sourceRevision"`
	TargetRevision int64 `json:"targetRevision"`
	Keys           int64 `json:"keys"`
	SizeBytes      int64 `json:"sizeBytes"`
	// Hash is the SHA-256 of the keys and values that both have.
	Hash string `json:"hash"`
}

// Seal states that the target at TargetRevision equals the source at SourceRevision, and that no agent writes to it.
type Seal struct {
	Fence          string `json:"fence"`
	SourceRevision int64  `json:"sourceRevision"`
	TargetRevision int64  `json:"targetRevision"`
	// MinRevision belongs in the gateway's route. It is 0 if watches can resume.
	MinRevision int64 `json:"minRevision,omitempty"`
}

// ObjectSet is an order-independent checksum of the names and UIDs of a set of Kubernetes objects.
type ObjectSet struct {
	Count int64 `json:"count"`
	// Opaque counts the objects whose UID is unknown, because they are encrypted.
	Opaque int64  `json:"opaque,omitempty"`
	Names  uint64 `json:"names,string"`
	UIDs   uint64 `json:"uids,string"`
}

// Add adds an object. The namespace of a cluster-scoped object is empty.
func (s *ObjectSet) Add(namespace, name, uid string) {
	hash := func(text string) uint64 {
		sum := sha256.Sum256([]byte(text))
		return binary.BigEndian.Uint64(sum[:])
	}
	s.Count++
	s.Names += hash(namespace + "/" + name)
	s.UIDs += hash(namespace + "/" + name + "/" + uid)
	if uid == "" {
		s.Opaque++
	}
}

// Matches reports whether both sets have the same names, and the same UIDs if all are known.
func (s ObjectSet) Matches(other ObjectSet) bool {
	return s.Count == other.Count && s.Names == other.Names && (s.Opaque+other.Opaque > 0 || s.UIDs == other.UIDs)
}

// MigrateStatus returns the status of a migrate agent.
func (c *Client) MigrateStatus(ctx context.Context) (status MigrateStatus, err error) {
	err = c.getJSON(ctx, StatusPath, &status)
	return status, err
}

// Seal replays the last changes and ends the agent's writes. No client may write to the source or read from it
// meanwhile. Repeating it with the same fence returns the same Seal. An error from the agent is a Refusal.
func (c *Client) Seal(ctx context.Context, fence string) (Seal, error) {
	body, err := c.read(ctx, http.MethodPost, SealPath+"?fence="+url.QueryEscape(fence))
	if err != nil {
		return Seal{}, err
	}
	var status MigrateStatus
	if err := json.Unmarshal(body, &status); err != nil {
		return Seal{}, err
	}
	switch {
	case status.Refusal != nil:
		return Seal{}, status.Refusal
	case status.Seal == nil:
		return Seal{}, Refuse(ReasonFailed, "the agent's response has no seal")
	}
	return *status.Seal, nil
}

// Unseal resumes the replay if the target is sealed for this fence, and otherwise does nothing. The caller guarantees
// that no client has been routed to the target, because the agent overwrites its keys.
func (c *Client) Unseal(ctx context.Context, fence string) error {
	_, err := c.read(ctx, http.MethodPost, UnsealPath+"?fence="+url.QueryEscape(fence))
	return err
}

// objectsTimeout allows the agent to read all objects of one resource.
const objectsTimeout = 2 * time.Minute

// Objects returns the objects of one resource, such as "/registry/pods/", that the source had at the seal. They must
// match the API server's list with resourceVersion Seal.TargetRevision and resourceVersionMatch Exact. Both revisions
// are readable only until the next compaction.
func (c *Client) Objects(ctx context.Context, prefix string) (ObjectSet, error) {
	ctx, cancel := context.WithTimeout(ctx, objectsTimeout)
	defer cancel()
	body, err := c.send(ctx, http.MethodGet, ObjectsPath+"?prefix="+url.QueryEscape(prefix), nil)
	if err != nil {
		return ObjectSet{}, err
	}
	defer body.Close()
	var response ObjectsResponse
	if err := json.NewDecoder(body).Decode(&response); err != nil {
		return ObjectSet{}, err
	}
	if response.Refusal != nil {
		return ObjectSet{}, response.Refusal
	}
	return response.Objects, nil
}

// ObjectsResponse is the body of ObjectsPath. Its headers are sent before the agent starts to read.
type ObjectsResponse struct {
	Objects ObjectSet `json:"objects"`
	Refusal *Refusal  `json:"refusal,omitempty"`
}
