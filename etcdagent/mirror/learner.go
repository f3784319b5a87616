package mirror

import (
	"context"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.etcd.io/etcd/server/v3/storage/datadir"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// The learner's progress is read from these metrics. Metrics need no login, and a learner cannot log users in alone.
const (
	revisionMetric = "etcd_debugging_mvcc_current_revision"
	appliedMetric  = "etcd_server_proposals_applied_total"
)

// Learner is the agent that runs next to an etcd learner member of the source cluster.
type Learner struct {
	options        agentapi.LearnerOptions
	log            *slog.Logger
	source, target *replica.Cluster
	// lag compares raft indexes rather than revisions, because they also count changes to users and leases.
	lag lagTracker

	mu     sync.Mutex
	status agentapi.MirrorStatus
	result agentapi.Result
}

// NewLearner validates the options.
func NewLearner(o agentapi.LearnerOptions, log *slog.Logger) (*Learner, error) {
	if len(o.Source.Endpoints) == 0 || len(o.Target.Endpoints) == 0 || o.Name == "" || o.PeerURL == "" || o.DataDir == "" {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig,
			"--source-endpoints, --target-endpoints, --name, --peer-url and --data-dir are required")
	}
	return &Learner{options: o, log: log, source: sourceCluster(o.Source), target: targetCluster(o.Target)}, nil
}

// Run follows the learner, or serves its database, until the context ends.
func (l *Learner) Run(ctx context.Context) error {
	work := l.follow
	if l.options.Promote {
		work = l.serveDatabase
	}
	return server.Run(ctx, l.options.Server, l.routes(), prometheus.NewRegistry(), func(ctx context.Context) error {
		for {
			if err := work(ctx); ctx.Err() == nil {
				l.update(func(s *agentapi.MirrorStatus) { setRefusal(s, err, l.log) })
			}
			if replica.Sleep(ctx, retryInterval) != nil {
				return nil
			}
		}
	})
}

// Status returns the learner's state. Complete means only that the learner has data. Whether it has ever caught up is
// tracked by the operator, which outlives this process.
func (l *Learner) Status() agentapi.MirrorStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.status
}

func (l *Learner) update(change func(*agentapi.MirrorStatus)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.status)
}

// follow keeps the learner in the source's member list and measures its lag, until the source fails.
func (l *Learner) follow(ctx context.Context) error {
	l.readLearner(ctx)
	from, err := l.source.Connect(ctx)
	if err != nil {
		return err
	}
	defer from.Close()
	return replica.Every(ctx, retryInterval, func(ctx context.Context) error {
		if err := l.join(ctx, from); err != nil {
			return err
		}
		mark, err := from.Mark(ctx) // the source's current revision, with the time of reading
		if err != nil {
			return err
		}
		status, err := from.Status(ctx)
		if err != nil {
			return err
		}
		l.lag.observe(mark.Time, int64(status.RaftAppliedIndex), l.readLearner(ctx))
		l.update(func(s *agentapi.MirrorStatus) {
			s.SourceReachable, s.SourceRevision, s.Refusal = true, max(mark.Revision, s.Revision), nil
			s.SyncedUntil = l.lag.syncedUntil
		})
		return nil
	})
}

// readLearner reports the learner's revision, and returns its applied index, which is 0 while its etcd is not running.
func (l *Learner) readLearner(ctx context.Context) int64 {
	values, err := scrape(ctx, l.options.MetricsURL, "", revisionMetric, appliedMetric)
	if err != nil {
		values = []int64{0, 0}
	}
	hasData := l.hasData()
	l.update(func(s *agentapi.MirrorStatus) {
		s.Leader, s.Started, s.Complete, s.Revision = true, s.Started || hasData, hasData, values[0]
		s.NoCopy = !hasData
	})
	return values[1]
}

func (l *Learner) hasData() bool {
	_, err := os.Stat(datadir.ToWALDir(l.options.DataDir))
	return !os.IsNotExist(err) // An unreadable volume must not get the learner replaced.
}

func (l *Learner) databasePath() string { return datadir.ToBackendFileName(l.options.DataDir) }

// serveDatabase makes the learner's database available for download, and returns an error unless the target is empty.
// The database stays available after such an error, because the restore that downloads it stops the target.
func (l *Learner) serveDatabase(ctx context.Context) error {
	if !l.Status().Promoted {
		if err := l.describeDatabase(ctx); err != nil {
			return err
		}
	}
	target, err := l.target.Connect(ctx)
	if err != nil {
		return err
	}
	defer target.Close()
	empty, err := checkEmpty(ctx, target)
	l.update(func(s *agentapi.MirrorStatus) { s.TargetClusterID = empty.ClusterID })
	return err
}

func (l *Learner) describeDatabase(ctx context.Context) error {
	file, err := os.Stat(l.databasePath())
	var revision int64
	if err == nil {
		revision, err = database.Revision(l.databasePath())
	}
	if err != nil {
		return agentapi.Refuse(agentapi.ReasonNoSurvivorData, "cannot read the learner's database: %v; restore a backup", err)
	}
	mark := readSourceMark(ctx, l.source)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.result = agentapi.Result{Done: true, Revision: revision, SizeBytes: file.Size(), StartTime: time.Now().UTC()}
	l.status = agentapi.MirrorStatus{
		Started: true, Leader: true, Complete: true, Promoted: true, Revision: revision,
		SourceRevision: max(mark.Revision, revision), SourceReachable: mark.Revision >= revision,
	}
	return nil
}

func (l *Learner) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+agentapi.StatusPath, func(w http.ResponseWriter, _ *http.Request) { server.WriteJSON(w, l.Status()) })
	mux.HandleFunc("GET "+agentapi.ResultPath, func(w http.ResponseWriter, _ *http.Request) {
		l.mu.Lock()
		result := l.result
		l.mu.Unlock()
		server.WriteJSON(w, result)
	})
	mux.HandleFunc("GET "+agentapi.SnapshotPath, func(w http.ResponseWriter, r *http.Request) {
		if !l.Status().Promoted {
			http.Error(w, "the learner is not being promoted", http.StatusNotFound)
			return
		}
		http.ServeFile(w, r, l.databasePath())
	})
	return mux
}
