// Package sidecar makes one unmodified Prometheus, agent or vmagent a shard: it gives it the user's configuration with the targets that the coordinator
// ordered, and tells what comes of them.
//
//	the user's file  -> rewritten configuration -> /-/reload     only when the user edits it
//	order            -> one file of targets for each job          which Prometheus follows by itself
//	                 -> the generated jobs of these targets       reloaded when they change
//	state            <- /api/v1/targets, a query, /metrics
//
// It owns the folder that Prometheus reads. It never scrapes, never stands between Prometheus and its targets, and what it wrote goes on without it.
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

// Options of a sidecar.
type Options struct {
	Name   string // of the shard
	Config string // the user's file
	// Folder that Prometheus reads: it is started with --config.file=<Folder>/prometheus.yml.
	Folder string
	Server string // URL of Prometheus
	Data   string // folder of Prometheus's blocks, if Thanos's sidecar uploads them; empty if nobody does
	// Loader reads Config. It is a pointer so that Options stay comparable; nil has the defaults.
	Loader *config.Loader
}

// Sidecar of one server.
type Sidecar struct {
	Options
	log     *slog.Logger
	server  *server
	started time.Time

	lock       sync.Mutex
	assignment *assignment
	places     map[place]wire.Key // of the targets in their files
	left       leaving
	waits      bool            // for an order, before anything is scraped
	config     wire.Config     // that is in use
	jobs       map[string]bool // of it, and whether they name their instances themselves
	parts      []string        // paths of the files that were written for it; nil if an older one is in use
	file       *config.File    // as it was read last; nil if it cannot be read. It belongs to the goroutine of Run
	trial      trial           // of what was written last
	refused    time.Time       // when that was given up last
	missed     int             // how often there was no server to read it
	unread     error           // why the server has not read what was written; nil if it has
	stale      error           // why files of targets are not as ordered; nil if they are
	seen       reading

	generatedJobs    map[string]bool // like jobs, for the generated files
	generatedProblem string

	// The rest belongs to the goroutine of Run.
	index       jobfiles.Index
	loader      *config.Loader // skips generated files
	generated   *generatedFiles
	settings    *settings
	installed   *config.File // written last
	active      *config.File // written last and no longer on trial; nil if that was before a restart
	sampleLimit uint         // in the written configuration
	nextReload  time.Time
}

// New sidecar that goes on with the order that was followed last.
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
	h, err := load[assignment](filepath.Join(folder, orderFile))
	if err != nil {
		return nil, err
	}
	s := &Sidecar{
		Options: o, log: log, server: server, started: time.Now().UTC(), assignment: h, left: leaving{}, unread: errUnread,
		seen: reading{server: wire.Server{Head: -1}}, refused: time.Now(),
	}
	if err := s.loadState(); err != nil {
		return nil, err
	}
	s.waits = h.Alone && len(h.Targets) > 0 && !s.server.runs()
	s.loader = s.index.Exclude(*s.Loader)
	s.adopt(s.loader.Read(o.Config))
	if s.places == nil { // the last good one is in use
		s.reuse()
	}
	s.syncGenerated()
	return s, nil
}

// loadState reads what an earlier run has saved about the configuration.
func (s *Sidecar) loadState() (err error) {
	if s.settings, err = load[settings](filepath.Join(s.Folder, settingsFile)); err != nil {
		return err
	}
	if s.generated, err = newGeneratedFiles(s.Folder, s.write); err != nil {
		return err
	}
	last, err := load[trial](filepath.Join(s.Folder, triedFile))
	if err != nil {
		return err
	}
	return s.recall(last)
}

// unled is how long a shard that must not share targets waits for an order: without a coordinator it goes on with what it had.
const unled = 2 * time.Minute

// errUnread is what a server is told to do, and has not answered.
var errUnread = errors.New("the server has not loaded the configuration yet")

// orderFile is the order that was followed last, and triedFile the last good configuration, until the server has read a later one.
const (
	orderFile = "order.json"
	triedFile = "refused.json"
)

// How often the user's file is looked at, and the server: looking takes one part in busy of the time, within bounds. Moves wait for what is seen, and on a machine
// that is busy with other things a look takes long for no fault of its own.
const (
	editInterval = 2 * time.Second
	pollInterval = 2 * time.Second
	longestRest  = 10 * time.Second
	busy         = 50
)

// Run until the context ends. What Prometheus reads stays as it is then.
func (s *Sidecar) Run(ctx context.Context) {
	edits := time.NewTicker(editInterval)
	defer edits.Stop()
	poll := time.NewTimer(0)
	defer poll.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-edits.C:
			if time.Since(s.started) > unled {
				s.lock.Lock()
				s.resume()
				s.lock.Unlock()
			}
			s.reconcile(ctx)
		case <-poll.C:
			begun := time.Now()
			s.poll(ctx)
			poll.Reset(min(max(pollInterval, busy*time.Since(begun)), longestRest))
		}
	}
}

// Order is followed at once: Prometheus sees the changed files by itself.
func (s *Sidecar) Order(o *wire.Order) (*wire.State, *wire.Problem) {
	s.lock.Lock()
	defer s.lock.Unlock()
	next, problem := s.assignment.follow(o, time.Now().UTC())
	if problem != nil {
		return nil, problem
	}
	if next != s.assignment {
		if err := s.save(orderFile, next); err != nil {
			return nil, &wire.Problem{Reason: wire.Failed, Message: err.Error(), Epoch: s.assignment.Epoch, Generation: s.assignment.Generation}
		}
		s.log.Info("Applying target assignment", "epoch", o.Epoch, "generation", o.Generation,
			"added", len(o.Add), "removed", len(o.Remove), "targets", len(next.Targets))
		s.left.note(s.places, s.assignment, next, time.Now())
		s.assignment = next
		s.place()
	}
	s.resume()
	return s.state(), nil
}

// resume scraping, if that had to wait.
func (s *Sidecar) resume() {
	if s.waits {
		s.waits = false
		s.place()
	}
}

func (s *Sidecar) save(name string, kept any) error {
	raw, err := json.Marshal(kept)
	if err != nil {
		return err
	}
	return s.write(filepath.Join(s.Folder, name), raw)
}

// write a file that is there whole or not at all. Labels and configurations may hold secrets.
func (s *Sidecar) write(path string, raw []byte) error {
	return renameio.WriteFile(path, raw, 0o600, renameio.WithTempDir(s.Folder))
}

// State of the shard.
func (s *Sidecar) State() *wire.State {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.state()
}

func (s *Sidecar) state() *wire.State {
	state := &wire.State{
		Shard: s.Name, Started: s.started, Epoch: s.assignment.Epoch, Generation: s.assignment.Generation, Config: s.config, Server: s.seen.server,
		Targets: s.left.join(s.seen.statuses(s.assignment, s.places)), Waits: s.waits,
		AcceptsFiles: true, SampleLimit: s.assignment.SampleLimit,
	}
	state.Config.Problem = cmp.Or(state.Config.Problem, s.generatedProblem)
	if errors.Is(s.unread, errRefused) {
		state.Config.Problem = cmp.Or(state.Config.Problem, s.unread.Error())
	}
	if len(s.assignment.Targets) == 0 {
		if state.Idle = s.assignment.Emptied; state.Idle.IsZero() { // its order was lost, and what the server has may be of it
			state.Idle = s.started
		}
	}
	if err := errors.Join(s.stale, s.unread); err != nil && state.Server.Problem == "" {
		state.Server.Problem = err.Error()
	}
	return state
}
