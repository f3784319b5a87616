package coordinator

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
)

const (
	// reread is how often the user's configuration is looked at: a file in a ConfigMap changes without a word.
	reread = 2 * time.Second
	// late is after how long an edit is taken for good of which no shard has said anything: a ConfigMap takes up to two minutes to reach them, and a sidecar gives one up
	// after five with which its server does not run.
	late = 10 * time.Minute
)

// activeConfig is the configuration in use.
type activeConfig struct {
	*config.File                    // without generated files
	all          *jobfiles.Snapshot // with them
	problem      string             // why the file is not in use as it is now
	refused      bool               // by shards, and no earlier one is known: there are jobs that only they know
}

// configVersions has the current and the last good version of the user's configuration.
type configVersions struct {
	path    string
	loader  *config.Loader // skips generated files
	catalog jobfiles.Catalog
	now     *config.File // as it could be read last
	good    *config.File // the last one that a shard's server has read, or that none has refused
	since   time.Time    // when now became another one than that

	saveFailed time.Time // When saving good failed; zero if it is saved.
}

// Follow loads the configuration, and reloads it in the background. While it is invalid or shards reject it, the last
// good one stays in use, and generated files are still updated. Follow fails if it is invalid and none was saved.
func (c *Coordinator) Follow(ctx context.Context, path string) error {
	e := &configVersions{path: path}
	e.loader = e.catalog.Exclude(*c.Loader)
	e.good = c.loadLastGood(ctx, e.loader, path)
	if err := e.read(); err != nil && e.good == nil {
		return fmt.Errorf("%w; fix the file: there is no saved configuration to fall back to "+
			"(set --config.last-good-file or --config.last-good-secret to save one)", err)
	}
	if e.good == nil {
		c.markGood(e)
	}
	all := e.catalog.Load(e.good)
	if err := c.Discovery.Apply(all.Jobs); err != nil {
		return err
	}
	c.config.Store(&activeConfig{File: e.good, all: all})
	c.reload(e)
	go func() {
		tick := time.NewTicker(reread)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				c.reload(e)
				if !e.saveFailed.IsZero() && time.Since(e.saveFailed) >= saveRetry {
					c.save(e)
				}
			}
		}
	}()
	return nil
}

// read the file if it has changed.
func (e *configVersions) read() error {
	if e.now != nil && e.now.Same() {
		return nil
	}
	now, err := e.loader.Read(e.path)
	if err != nil {
		return err
	}
	if e.now == nil || e.now.Hash == e.good.Hash || !bytes.Equal(e.now.Raw, now.Raw) { // Otherwise only included files have changed.
		e.since = time.Now()
	}
	e.now = now
	return nil
}

// reload applies the current or the last good configuration, together with the current generated files.
func (c *Coordinator) reload(e *configVersions) {
	before := c.config.Load()
	next, prefix := &activeConfig{File: before.File}, "the last good configuration is in use: "
	err := e.read()
	if err == nil {
		v := c.collectVerdict(e)
		if e.isConfirmed(&v) {
			c.markGood(e)
		}
		next.File, err = e.choose(&v), v.problem
		if next.refused = err != nil && next.Hash == e.now.Hash; next.refused {
			prefix = "no last good configuration is available, so shards keep their current targets: "
		}
	}
	if next.Hash == before.Hash {
		next.File = before.File
	}
	next.all = e.catalog.Load(next.File)
	if err != nil {
		next.problem = prefix + err.Error()
	}
	if next.problem != "" && next.problem != before.problem {
		c.Log.Error("Failed to apply the configuration", "error", next.problem)
	}
	c.config.Store(next) // First, so that no target is assigned without its job's file.
	if next.all != before.all {
		c.applyJobs(next.all, before.all)
	}
}

// applyJobs passes changed jobs to service discovery.
func (c *Coordinator) applyJobs(next, before *jobfiles.Snapshot) {
	if len(next.Errors) > 0 && !slices.Equal(next.Errors, before.Errors) {
		c.Log.Error("Failed to apply files of generated jobs", "files", len(next.Errors), "error", next.Errors[0])
	}
	if err := c.Discovery.Apply(next.Jobs); err != nil {
		c.Log.Error("Failed to configure service discovery", "error", err)
		return
	}
	c.Log.Info("Configuration reloaded", "jobs", len(next.Jobs))
}

// isConfirmed reports whether the current version can become the last good one.
func (e *configVersions) isConfirmed(v *verdict) bool {
	return e.now.Hash != e.good.Hash && v.problem == nil && (2*v.read > v.heard || time.Since(e.since) >= late)
}

// choose returns the version to use. An edit that removes jobs waits until a shard has loaded it, because shards that
// reject it still need the targets of those jobs.
func (e *configVersions) choose(v *verdict) *config.File {
	if v.problem != nil || v.taken == 0 && v.open && e.removesJobs() {
		return e.good
	}
	return e.now
}

// verdict of shards' servers on the file as it is.
type verdict struct {
	taken   int   // by so many, as far as jobs go
	read    int   // by so many, with all that belongs to it
	heard   int   // so many have ever said something
	open    bool  // some will say more
	problem error // why more have refused what they were given; nil if they have not
}

func (c *Coordinator) collectVerdict(e *configVersions) (v verdict) {
	list := c.list.Load()
	if list == nil {
		return verdict{open: true}
	}
	var problem error
	refused := 0
	for _, shard := range list.shards {
		for _, url := range shard.Replicas {
			state := c.peers.at(url).last().state
			if state != nil {
				v.heard++
			}
			switch {
			case state == nil:
				v.open = true
			case state.Config.Refused:
				refused++
				problem = fmt.Errorf("shard %s: %s", shard.Name, state.Config.Problem)
			case state.Config.Jobs == e.now.Names:
				v.taken++
				if state.Config.Hash == e.now.Hash && state.Server.Problem == "" {
					v.read++
				}
			case state.Config.Jobs == e.good.Names:
				v.open = true
			}
		}
	}
	if refused > v.taken {
		v.problem = problem
	}
	return v
}

// removesJobs reports whether the current version lacks a job of the last good one.
func (e *configVersions) removesJobs() bool {
	has := make(map[string]bool, len(e.now.Jobs))
	for _, job := range e.now.Jobs {
		has[job.JobName] = true
	}
	for _, job := range e.good.Jobs {
		if !has[job.JobName] {
			return true
		}
	}
	return false
}

// markGood makes the current version the last good one, and saves it.
func (c *Coordinator) markGood(e *configVersions) {
	e.good = e.now
	c.save(e)
}

// saveRetry is the time after which a failed save is repeated.
const saveRetry = time.Minute

func (c *Coordinator) save(e *configVersions) {
	if e.saveFailed = (time.Time{}); !c.saveLastGood(e.good) {
		e.saveFailed = time.Now()
	}
}
