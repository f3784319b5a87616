package mirror

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	defaultWorkers = 4
	retryInterval  = time.Second
	// refusalHold is how long a session must run before the previous session's error is cleared from the status.
	refusalHold = 3 * time.Second
)

// Agent is one replica of a mirror.
type Agent struct {
	options        agentapi.MirrorOptions
	log            *slog.Logger
	replica        string // random ID of this process in the leader election
	source, target *replica.Cluster
	// workers limits the key ranges in progress, and with them the memory.
	workers    chan struct{}
	copiedKeys atomic.Int64
	// recopy makes the next leadership term copy all prefixes again.
	recopy         atomic.Bool
	nextCompaction nextCompaction

	mu       sync.Mutex
	status   agentapi.MirrorStatus
	requests requests
	// interrupt ends the current session, which began at sessionStart.
	interrupt    context.CancelFunc
	sessionStart time.Time
}

// requests holds the promotion and the consistency checks that the operator has requested.
type requests struct {
	promote, force bool
	check          string
	checkRevision  int64
}

// New validates the options.
func New(o agentapi.MirrorOptions, log *slog.Logger) (*Agent, error) {
	if o.ID == "" || len(o.Source.Endpoints) == 0 || len(o.Target.Endpoints) == 0 || o.Workers < 0 {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"--id, --source-endpoints and --target-endpoints are required, and --workers must not be negative")
	}
	o.Prefixes = slices.Sorted(slices.Values(o.Prefixes))
	if len(o.Prefixes) == 0 {
		o.Prefixes = []string{""}
	}
	for i, prefix := range o.Prefixes[1:] {
		if strings.HasPrefix(prefix, o.Prefixes[i]) {
			return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "the prefixes %q and %q overlap", o.Prefixes[i], prefix)
		}
	}
	return &Agent{
		options: o, log: log, replica: rand.Text(), source: sourceCluster(o.Source), target: targetCluster(o.Target),
		workers: make(chan struct{}, cmp.Or(o.Workers, defaultWorkers)), interrupt: func() {},
	}, nil
}

func sourceCluster(e agentapi.Etcd) *replica.Cluster {
	return &replica.Cluster{Etcd: e, Name: "the source", UnreachableReason: agentapi.ReasonSourceUnreachable}
}

func targetCluster(e agentapi.Etcd) *replica.Cluster {
	return &replica.Cluster{Etcd: e, Name: "the target", UnreachableReason: agentapi.ReasonMirrorTargetUnreachable}
}

// Run mirrors, or waits on standby while another replica is the leader, until the context ends.
func (a *Agent) Run(ctx context.Context) error {
	return server.Run(ctx, a.options.Server, a.routes(), prometheus.NewRegistry(), func(ctx context.Context) error {
		for ctx.Err() == nil {
			a.runSession(ctx)
		}
		return nil
	})
}

func (a *Agent) runSession(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a.mu.Lock()
	a.interrupt, a.sessionStart = cancel, time.Now()
	a.mu.Unlock()
	err := a.session(ctx)
	a.update(func(s *agentapi.MirrorStatus) { s.Leader = false })
	switch {
	case err == nil, ctx.Err() != nil: // The session ended normally, or was interrupted.
	case errors.Is(err, errFenced), errors.Is(err, errRepair): // Another replica leads, or a new copy is needed.
		a.log.Info("starting over", "cause", err.Error())
	default:
		a.update(func(s *agentapi.MirrorStatus) { setRefusal(s, err, a.log) })
		_ = replica.Sleep(ctx, retryInterval) // An interruption only shortens it.
	}
}

func setRefusal(s *agentapi.MirrorStatus, err error, log *slog.Logger) {
	refusal := agentapi.AsRefusal(err)
	if refusal != nil && (s.Refusal == nil || s.Refusal.Reason != refusal.Reason) {
		log.Error("the mirror is not advancing", "reason", refusal.Reason, "error", refusal.Message)
	}
	s.Refusal = refusal
	if refusal != nil && refusal.Reason == agentapi.ReasonSourceUnreachable {
		s.SourceReachable = false
	}
}

// Status returns the replica's state.
func (a *Agent) Status() agentapi.MirrorStatus {
	a.mu.Lock()
	defer a.mu.Unlock()
	status := a.status
	status.CopiedKeys = a.copiedKeys.Load()
	return status
}

// Promote starts the promotion. Without force it does nothing while the copy is incomplete.
func (a *Agent) Promote(force bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests.force = force
	if a.status.Started && (a.status.Complete || force) && !a.requests.promote {
		a.requests.promote = true
		a.interrupt()
	}
}

// Check requests consistency checks: of the current data if request is not empty, and at revision if that is not 0.
func (a *Agent) Check(request string, revision int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests.check, a.requests.checkRevision = request, revision
}

func (a *Agent) requested() requests {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.requests
}

func (a *Agent) update(change func(*agentapi.MirrorStatus)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(&a.status)
}

// publish copies the state that was read from the target into the agent's status.
func (a *Agent) publish(s state) {
	lowest, highest := s.revisions()
	a.update(func(status *agentapi.MirrorStatus) {
		status.Started, status.Complete, status.Revision = s.epoch > 0, s.complete(), lowest
		status.NoCopy = s.epoch == 0
		status.SourceRevision = max(status.SourceRevision, s.progress.SourceRevision, highest)
		status.SyncedUntil, status.Check, status.RevisionCheck = s.progress.SyncedUntil, s.progress.Check, s.progress.RevisionCheck
		if s.owner.Phase == promoted {
			status.Promoted, status.TargetRevision, status.Refusal = true, s.epoch, nil
			status.SourceRevision, status.SourceReachable = max(s.progress.SourceRevision, highest), s.progress.SourceReachable
		}
	})
}

// reportHealthy records that both clusters have responded.
func (a *Agent) reportHealthy(sourceRevision int64) {
	a.update(func(s *agentapi.MirrorStatus) {
		s.SourceReachable, s.SourceRevision = true, max(s.SourceRevision, sourceRevision)
		if time.Since(a.sessionStart) > refusalHold {
			s.Refusal = nil
		}
	})
}

func (a *Agent) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+agentapi.StatusPath, func(w http.ResponseWriter, _ *http.Request) { server.WriteJSON(w, a.Status()) })
	mux.HandleFunc("POST "+agentapi.MirrorPromotePath, func(_ http.ResponseWriter, r *http.Request) {
		a.Promote(r.FormValue("force") == "true")
	})
	mux.HandleFunc("POST "+agentapi.MirrorCheckPath, func(w http.ResponseWriter, r *http.Request) {
		revision, err := strconv.ParseInt(cmp.Or(r.FormValue("revision"), "0"), 10, 64)
		if err != nil || revision < 0 {
			http.Error(w, "revision must be a number that is not negative", http.StatusBadRequest)
			return
		}
		a.Check(r.FormValue("request"), revision)
	})
	return mux
}
