package agentapi

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/pflag"
)

// Routes of a mirror agent. Like a learner agent, it also serves StatusPath with a MirrorStatus. Both requests return
// at once, and are repeated until the status shows their result.
const (
	// MirrorPromotePath (POST) takes the query parameter "force".
	MirrorPromotePath = "/v1/promote"
	// MirrorCheckPath (POST) takes the query parameters "request" and "revision". Send it to the leader.
	MirrorCheckPath = "/v1/check"
)

// MirrorKeyPrefix holds the state of a mirror in its target. These keys are neither copied nor compared.
const MirrorKeyPrefix = "/metapilot.io/mirror/"

// MirrorHeadroom is how far above the source's revision a standby starts. The source needs decades to get there, so
// revisions never go backwards after a promotion, even if the source's last revision is unknown.
const MirrorHeadroom = 1_000_000_000_000

// Reasons of a mirror's Refusal, besides those that it shares with migrations.
const (
	// ReasonMirrorRevisionTooLow means that the target's revision is not far enough above the source's.
	ReasonMirrorRevisionTooLow = "TargetRevisionTooLow"
	// ReasonMirrorTargetUnreachable is the target's counterpart of ReasonSourceUnreachable.
	ReasonMirrorTargetUnreachable = "TargetUnreachable"
	// ReasonLearnerRejected means that the source does not accept the learner, or has removed it.
	ReasonLearnerRejected = "LearnerRejected"
)

// MirrorOptions are the flags of "etcd-agent mirror".
type MirrorOptions struct {
	Source, Target Etcd
	Server         Server
	// ID is the same for all replicas, and is recorded in the target.
	ID string
	// Prefixes select the keys. If empty, all keys are mirrored.
	Prefixes []string
	// Workers is the number of key ranges that are copied or compared at a time. 0 means 4.
	Workers int
	// CheckInterval is the time between consistency checks. If it is 0, checks run only on request.
	CheckInterval time.Duration
	// Repair copies again after a check has found differences.
	Repair bool
}

// Register adds the flags, with the current values as defaults.
func (o *MirrorOptions) Register(f *pflag.FlagSet) {
	o.Source.register(f, "source")
	o.Target.register(f, "target")
	o.Server.register(f)
	f.StringVar(&o.ID, "id", o.ID, "name of the mirror, which all its replicas share")
	f.StringSliceVar(&o.Prefixes, "key-prefixes", o.Prefixes, "prefixes to mirror in parallel; defaults to all keys")
	f.IntVar(&o.Workers, "workers", o.Workers, "number of key ranges to copy or compare at a time; defaults to 4")
	f.DurationVar(&o.CheckInterval, "check-interval", o.CheckInterval, "time between consistency checks; 0s disables them")
	f.BoolVar(&o.Repair, "repair", o.Repair, "overwrite or delete the target's keys that a check finds to differ")
}

// Args returns the container's arguments.
func (o MirrorOptions) Args() []string { return args("mirror", o.Register) }

// LearnerOptions are the flags of "etcd-agent learner", which runs beside a stock etcd.
type LearnerOptions struct {
	Source, Target Etcd
	Server         Server
	// Name, PeerURL, DataDir and MetricsURL are those of the learner's etcd.
	Name, PeerURL, DataDir, MetricsURL string
	// AdminUser manages the promoted target. A source with authentication must have it, with the root role.
	AdminUser string
	// Promote serves the database as a prepare agent does. The learner's etcd must be stopped.
	Promote bool
}

// Register adds the flags, with the current values as defaults.
func (o *LearnerOptions) Register(f *pflag.FlagSet) {
	o.Source.register(f, "source")
	o.Target.register(f, "target")
	o.Server.register(f)
	f.StringVar(&o.Name, "name", o.Name, "member name of the learner")
	f.StringVar(&o.PeerURL, "peer-url", o.PeerURL, "peer URL of the learner")
	f.StringVar(&o.DataDir, "data-dir", o.DataDir, "data directory of the learner")
	f.StringVar(&o.MetricsURL, "learner-metrics-url", o.MetricsURL, "base URL of the learner's metrics")
	f.StringVar(&o.AdminUser, "admin-user", o.AdminUser, "user that needs the root role if the source has authentication")
	f.BoolVar(&o.Promote, "promote", o.Promote, "serve the database of the stopped learner to the seed command")
}

// Args returns the container's arguments.
func (o LearnerOptions) Args() []string { return args("learner", o.Register) }

// MirrorStatus is the state of a mirror or learner agent. The zero value means that it is still starting.
type MirrorStatus struct {
	// Refusal is why this replica is not advancing. It keeps trying.
	Refusal *Refusal `json:"refusal,omitempty"`
	// Started is true once preflight has passed.
	Started bool `json:"started,omitempty"`
	// Leader is true for the replica that writes.
	Leader bool `json:"leader,omitempty"`
	// Complete is true if the standby holds what the source had at a checkpoint, and false during a copy.
	Complete bool `json:"complete,omitempty"`
	// NoCopy is true if the standby was read, and has no data of this mirror: it is new, or has lost them.
	NoCopy bool `json:"noCopy,omitempty"`
	// CopiedKeys counts the keys that this replica's latest copy has processed.
	CopiedKeys int64 `json:"copiedKeys,omitempty"`
	// Revision is the source's revision up to which the standby has every change.
	Revision        int64 `json:"revision,omitempty"`
	SourceRevision  int64 `json:"sourceRevision,omitempty"`
	SourceReachable bool  `json:"sourceReachable,omitempty"`
	// SyncedUntil is a time such that the standby has every write acknowledged before it.
	SyncedUntil time.Time `json:"syncedUntil,omitzero"`
	// TargetClusterID is the hexadecimal ID of the target, as of the last time that preflight found it empty.
	TargetClusterID string `json:"targetClusterID,omitempty"`
	// Check is the latest check of the current data, and RevisionCheck the latest at a revision.
	Check         *MirrorCheck `json:"check,omitempty"`
	RevisionCheck *MirrorCheck `json:"revisionCheck,omitempty"`
	// Promoted is true once no agent can write to the target. For a learner it means that the database is served.
	Promoted       bool  `json:"promoted,omitempty"`
	TargetRevision int64 `json:"targetRevision,omitempty"`
	// MemberID (hexadecimal) is the learner's. InitialCluster is set while its etcd has no data.
	MemberID       string `json:"memberID,omitempty"`
	InitialCluster string `json:"initialCluster,omitempty"`
}

// MirrorCheck is a comparison of every key, value and lease. If a check of the current data fails after one that has found
// differences, it has an Error, and keeps the Revision, Keys, Differences and Examples of that one.
type MirrorCheck struct {
	Time time.Time `json:"time"`
	// Request is the last request that was handled, and RequestedRevision the revision that was asked for.
	Request           string   `json:"request,omitempty"`
	RequestedRevision int64    `json:"requestedRevision,omitempty"`
	Revision          int64    `json:"revision,omitempty"`
	Keys              int64    `json:"keys,omitempty"`
	Differences       int64    `json:"differences,omitempty"`
	Examples          []string `json:"examples,omitempty"`
	Error             string   `json:"error,omitempty"`
}

// MirrorStatus returns the status of a mirror or learner agent.
func (c *Client) MirrorStatus(ctx context.Context) (status MirrorStatus, err error) {
	err = c.getJSON(ctx, StatusPath, &status)
	return status, err
}

// PromoteMirror makes a mirror agent fence all replicas and hand the target over. Force accepts an incomplete copy.
func (c *Client) PromoteMirror(ctx context.Context, force bool) error {
	_, err := c.read(ctx, http.MethodPost, MirrorPromotePath+"?force="+strconv.FormatBool(force))
	return err
}

// CheckMirror requests a check of the current data, unless request is empty, and one at a revision, unless that is 0.
func (c *Client) CheckMirror(ctx context.Context, request string, revision int64) error {
	query := url.Values{"request": {request}, "revision": {strconv.FormatInt(revision, 10)}}
	_, err := c.read(ctx, http.MethodPost, MirrorCheckPath+"?"+query.Encode())
	return err
}
