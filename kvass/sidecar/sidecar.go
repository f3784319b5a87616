// Package sidecar turns an unmodified Prometheus, Prometheus Agent or vmagent, called the server here, into a shard.
//
// The sidecar writes the rewritten configuration and the assigned targets to the directory that the server reads, and
// reports the server's state to the coordinator. Only changed jobs need a reload; targets use file_sd_configs. The
// sidecar is not a proxy, so scraping continues while it is down.
package sidecar

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/google/renameio/v2"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
	"github.com/metapilot/metapilot/kvass/wire"
)

// Options configure a Sidecar.
type Options struct {
	Name   string // of the shard
	Config string // the user's file
	// Folder is the output directory. Start Prometheus with --config.file=<Folder>/prometheus.yml.
	Folder string
	Server string // URL of Prometheus
	Data   string // TSDB directory; set only if a Thanos sidecar uploads its blocks
	// Loader reads Config. It is a pointer so that Options stay comparable; nil has the defaults.
	Loader *config.Loader
}

// Sidecar manages one server. It implements wire.Shard.
type Sidecar struct {
	Options
	log     *slog.Logger
	server  *server
	started time.Time

	lock               sync.Mutex
	assignment         *assignment
	targetKeys         map[targetID]wire.Key
	leaving            leavingTargets
	awaitingOrder      bool            // nothing is scraped until an order arrives
	config             wire.Config     // status of the configuration in use
	jobs               map[string]bool // its jobs; see setsInstanceByJob
	parts              []string        // its files; nil after a rollback
	file               *config.File    // the last parsed user file, or nil; used only by the goroutine of Run
	pending            pendingConfig
	rolledBackAt       time.Time
	refusedConnections int   // since pending was written
	reloadErr          error // nil once the server has loaded the written files
	targetFilesErr     error // nil if the target files match the assignment
	snapshot           serverSnapshot

	generatedJobs    map[string]bool // like jobs, for the generated files
	generatedProblem string

	// The rest belongs to the goroutine of Run.
	index       jobfiles.Index
	loader      *config.Loader // skips generated files
	generated   *generatedFiles
	settings    *settings
	installed   *config.File // the configuration that was written last
	active      *config.File // the last accepted configuration; nil if that was before a restart
	sampleLimit uint         // in the written configuration
	nextReload  time.Time
}

// New returns a sidecar that resumes the saved assignment.
func New(o Options, log *slog.Logger) (*Sidecar, error) {
	server, err := newServer(o.Server)
	if err != nil {
		return nil, err
	}
	folder, err := filepath.Abs(o.Folder)
	if err != nil {
		return nil, err
	}
	o.Folder, o.Loader = folder, cmp.Or(o.Loader, &config.Loader{})
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}
	saved, err := loadJSON[assignment](filepath.Join(folder, orderFile))
	if err != nil {
		return nil, err
	}
	s := &Sidecar{
		Options: o, log: log, server: server, started: time.Now().UTC(), assignment: saved, leaving: leavingTargets{}, reloadErr: errNotLoaded,
		snapshot: serverSnapshot{server: wire.Server{Head: -1}}, rolledBackAt: time.Now(),
	}
	if err := s.loadState(); err != nil {
		return nil, err
	}
	s.awaitingOrder = saved.Alone && len(saved.Targets) > 0 && !s.server.isReady()
	s.loader = s.index.Exclude(*s.Loader)
	s.applyUserConfig(s.loader.Read(o.Config))
	if s.targetKeys == nil { // The user's file was not installed.
		s.useConfigOnDisk()
	}
	s.syncGenerated()
	return s, nil
}

// loadState reads what an earlier run has saved about the configuration.
func (s *Sidecar) loadState() (err error) {
	s.settings, err = loadJSON[settings](filepath.Join(s.Folder, settingsFile))
	if err != nil {
		return err
	}
	s.generated, err = newGeneratedFiles(s.Folder, s.write)
	if err != nil {
		return err
	}
	last, err := loadJSON[pendingConfig](filepath.Join(s.Folder, pendingConfigFile))
	if err != nil {
		return err
	}
	return s.resumePending(last)
}

// orderTimeout is how long a restarted shard waits for a new assignment, if overlapping scrapes are forbidden (Alone).
const orderTimeout = 2 * time.Minute

var errNotLoaded = errors.New("the server has not loaded the configuration yet")

// The state files in the output directory.
const (
	orderFile         = "order.json"
	pendingConfigFile = "refused.json"
)

// The pause after a poll of the server is pollPauseFactor times its duration, from pollInterval to maxPollInterval.
const (
	reconcileInterval = 2 * time.Second
	pollInterval      = 2 * time.Second
	maxPollInterval   = 10 * time.Second
	pollPauseFactor   = 50
)

// Run reconciles the configuration and polls the server until ctx is canceled. It leaves the files in place.
func (s *Sidecar) Run(ctx context.Context) {
	reconcileTicker := time.NewTicker(reconcileInterval)
	defer reconcileTicker.Stop()
	poll := time.NewTimer(0)
	defer poll.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-reconcileTicker.C:
			if time.Since(s.started) > orderTimeout {
				s.lock.Lock()
				s.resume()
				s.lock.Unlock()
			}
			s.reconcile(ctx)
		case <-poll.C:
			start := time.Now()
			s.poll(ctx)
			poll.Reset(min(max(pollInterval, pollPauseFactor*time.Since(start)), maxPollInterval))
		}
	}
}

// Order applies and saves the coordinator's update of the assignment, and writes the target files for the server.
func (s *Sidecar) Order(o *wire.Order) (*wire.State, *wire.Problem) {
	s.lock.Lock()
	defer s.lock.Unlock()
	next, problem := s.assignment.apply(o, time.Now().UTC())
	if problem != nil {
		return nil, problem
	}
	if next != s.assignment {
		if err := s.save(orderFile, next); err != nil {
			return nil, &wire.Problem{Reason: wire.Failed, Message: err.Error(), Epoch: s.assignment.Epoch, Generation: s.assignment.Generation}
		}
		s.log.Info("Applying target assignment", "epoch", o.Epoch, "generation", o.Generation,
			"added", len(o.Add), "removed", len(o.Remove), "targets", len(next.Targets))
		s.leaving.recordRemovals(s.targetKeys, s.assignment, next, time.Now())
		s.assignment = next
		s.syncTargetFiles()
	}
	s.resume()
	return s.state(), nil
}

// resume starts scraping if the shard was waiting for an order.
func (s *Sidecar) resume() {
	if s.awaitingOrder {
		s.awaitingOrder = false
		s.syncTargetFiles()
	}
}

func (s *Sidecar) save(name string, value any) error {
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return s.write(filepath.Join(s.Folder, name), raw)
}

// write replaces a file atomically. Only the owner may read it, because it can contain secrets.
func (s *Sidecar) write(path string, raw []byte) error {
	return renameio.WriteFile(path, raw, 0o600, renameio.WithTempDir(s.Folder))
}

// State returns the shard's current state.
func (s *Sidecar) State() *wire.State {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.state()
}

func (s *Sidecar) state() *wire.State {
	state := &wire.State{
		Shard: s.Name, Started: s.started, Epoch: s.assignment.Epoch, Generation: s.assignment.Generation, Config: s.config,
		Server: s.snapshot.server, Targets: s.leaving.appendTo(s.snapshot.statuses(s.assignment, s.targetKeys)),
		Waits: s.awaitingOrder, AcceptsFiles: true, SampleLimit: s.assignment.SampleLimit,
	}
	state.Config.Problem = cmp.Or(state.Config.Problem, s.generatedProblem)
	if errors.Is(s.reloadErr, errRefused) {
		state.Config.Problem = cmp.Or(state.Config.Problem, s.reloadErr.Error())
	}
	if len(s.assignment.Targets) == 0 {
		// If the assignment was lost, the server may have had targets until the sidecar started.
		state.Idle = cmp.Or(s.assignment.Emptied, s.started)
	}
	if err := errors.Join(s.targetFilesErr, s.reloadErr); err != nil && state.Server.Problem == "" {
		state.Server.Problem = err.Error()
	}
	return state
}
