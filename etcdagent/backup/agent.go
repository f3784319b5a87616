// Package backup continuously backs up an etcd cluster.
//
// A backup consists of chains: a full snapshot, followed by deltas that hold the changes from a watch. A timeline is a
// run of revisions without a gap, and the head is the object that records the backup's current state.
//
// The agent works in sessions. A session reads the store, connects to one member, checks that both agree, and then
// writes until anything fails. All progress is in the store, so a failure and a restart are handled alike.
package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/format/timeutil"
)

const (
	minRetryDelay = 100 * time.Millisecond
	maxRetryDelay = 2 * time.Second
	// maxSnapshotDelay limits the backoff of failed snapshots, which are costly for etcd.
	maxSnapshotDelay = 2 * time.Minute
	// mismatchDelay is the time until a snapshot that contradicted the backup is tried again.
	mismatchDelay    = time.Hour
	maxRequestLength = 1024
)

// Options configure an Agent.
type Options = agentapi.BackupOptions

// Status is the state of an Agent.
type Status = agentapi.BackupStatus

// Agent backs up one cluster to one store.
type Agent struct {
	options  Options
	schedule cron.Schedule
	log      *slog.Logger
	metrics  *metrics
	writerID string

	// The fields below outlast a session, but only the running session uses them.
	nextEndpoint  int
	otherWriter   otherWriter
	snapshotDelay time.Duration
	snapshotAfter time.Time
	hashedAt      time.Time
	bundle        storedBundle
	audits        audits
	// chainBytes is the size of the changes that this process has stored since the last snapshot, before compression.
	chainBytes atomic.Int64
	digestLog  digestLog

	mu              sync.Mutex
	status          Status
	snapshotRefusal *agentapi.Refusal
	request         string
}

// New validates the options.
func New(o Options, log *slog.Logger) (*Agent, error) {
	if problem := checkOptions(o); problem != "" {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "%s", problem)
	}
	if o.ClusterID != "" {
		id, err := strconv.ParseUint(o.ClusterID, 16, 64)
		if err != nil {
			return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "--cluster-id %q is not hexadecimal", o.ClusterID)
		}
		o.ClusterID = strconv.FormatUint(id, 16)
	}
	schedule, err := parseSchedule(o.Schedule)
	if err != nil {
		return nil, err
	}
	a := &Agent{options: o, schedule: schedule, log: log, writerID: rand.Text(), hashedAt: time.Now()}
	a.metrics = newMetrics(o.Cluster, a.Status)
	return a, nil
}

func checkOptions(o Options) string {
	switch {
	case o.Owner == "":
		return "--owner is required"
	case len(o.Endpoints) == 0:
		return "--endpoints is required"
	case min(o.DeltaInterval, o.IdleInterval, o.HashInterval, o.MaxAge) < 0:
		return "--delta-interval, --idle-interval, --hash-interval and --max-age must not be negative"
	case min(o.Chains, o.Daily, o.Weekly) < 0:
		return "--chains, --daily and --weekly must not be negative"
	}
	return ""
}

// parseSchedule returns nil for an empty schedule: snapshots are then taken only when needed or requested.
func parseSchedule(text string) (cron.Schedule, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return nil, nil
	}
	schedule, err := cron.ParseStandard("CRON_TZ=UTC " + text)
	if err != nil {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "invalid schedule %q: %v", text, err)
	}
	if schedule.Next(time.Now()).IsZero() {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "the schedule %q never occurs", text)
	}
	return schedule, nil
}

// Run serves and backs up until the context ends. Failures to back up are retried, and reported in the status.
func (a *Agent) Run(ctx context.Context) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+agentapi.StatusPath, func(w http.ResponseWriter, _ *http.Request) {
		server.WriteJSON(w, a.Status())
	})
	mux.HandleFunc("POST "+agentapi.SnapshotPath, func(w http.ResponseWriter, r *http.Request) {
		request := r.URL.Query().Get("request")
		if request == "" || len(request) > maxRequestLength {
			http.Error(w, "the parameter request must have 1 to 1024 characters", http.StatusBadRequest)
			return
		}
		a.RequestSnapshot(request)
		w.WriteHeader(http.StatusAccepted)
	})
	return server.Run(ctx, a.options.Server, mux, a.metrics.registry, a.runSessions)
}

func (a *Agent) runSessions(ctx context.Context) error {
	defer func() { a.digestLog.digests.close() }()
	delay := minRetryDelay
	for {
		start := time.Now()
		err := a.runSession(ctx)
		if ctx.Err() != nil {
			return nil
		}
		a.reportFailure(blob.ClassifyNoSpace(err))
		delay = min(2*delay, maxRetryDelay)
		if time.Since(start) > 2*maxRetryDelay {
			delay = minRetryDelay
		}
		if replica.Sleep(ctx, delay) != nil {
			return nil
		}
	}
}

// Status returns the agent's status, which covers only data that is durably stored.
func (a *Agent) Status() Status {
	a.mu.Lock()
	defer a.mu.Unlock()
	status := a.status
	if history := status.History; history != nil && len(history.Chains) > 0 {
		status.OldestRevision = history.Chains[0].Revision
	}
	status.Refusal = cmp.Or(status.Refusal, a.snapshotRefusal)
	return status
}

// RequestSnapshot schedules a snapshot. request identifies it, and is ignored if it equals the last handled one.
func (a *Agent) RequestSnapshot(request string) {
	a.locked(func() { a.request = request })
}

func (a *Agent) pendingRequest() (request string) {
	a.locked(func() { request = a.request })
	return request
}

func (a *Agent) locked(run func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	run()
}

func (a *Agent) reportFailure(err error) {
	refusal := agentapi.AsRefusal(err)
	if refusal == nil || errors.Is(err, errRestart) {
		return
	}
	a.metrics.failures.WithLabelValues(refusal.Reason).Inc()
	a.locked(func() {
		if last := a.status.Refusal; last == nil || last.Reason != refusal.Reason {
			a.log.Error("backup interrupted; retrying", "reason", refusal.Reason, "error", refusal.Message)
		}
		a.status.Refusal = refusal
	})
}

// reportHead updates the status from a head that has been stored, and from the manifest of its snapshot.
func (a *Agent) reportHead(head format.Head, latest format.Manifest) {
	a.locked(func() {
		a.status.ClusterID, a.status.HandledRequest = latest.ClusterID, head.Request
		a.status.IncludesCredentials = head.Credentials
		a.status.Revision = max(head.Revision, latest.Revision)
		// BackedUpUntil may already be later than the head, because it also covers deferred uploads.
		a.status.BackedUpUntil = timeutil.Later(a.status.BackedUpUntil, timeutil.Later(head.Until, latest.Until))
		a.status.LastSnapshot = &agentapi.Snapshot{Time: latest.Time, Revision: latest.Revision, SizeBytes: latest.SizeBytes}
	})
}

func (a *Agent) reportProgress() {
	a.locked(func() {
		if a.status.Refusal != nil {
			a.log.Info("backup resumed")
		}
		a.status.Refusal = nil
	})
}

// scratchFile returns an open temporary file that is already unlinked, so that a killed agent leaves nothing behind.
func (a *Agent) scratchFile() (*os.File, error) {
	file, err := os.CreateTemp(a.options.ScratchDir, "etcd-agent-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}
