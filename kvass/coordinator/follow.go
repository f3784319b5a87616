package coordinator

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/metapilot/metapilot/kvass/config"
)

const (
	// reread is how often the user's configuration is looked at: a file in a ConfigMap changes without a word.
	reread = 2 * time.Second
	// late is after how long an edit is taken for good of which no shard has said anything: a ConfigMap takes up to two minutes to reach them, and a sidecar gives one up
	// after five with which its server does not run.
	late = 10 * time.Minute
)

// configured is the configuration in use, and what people should know of it.
type configured struct {
	*config.File
	problem string // why the file is not in use as it is now
	refused bool   // by shards, and no earlier one is known: there are jobs that only they know
}

// edited is the user's configuration as it is, and as it was before the last edits.
type edited struct {
	path   string
	loader *config.Loader
	now    *config.File // as it could be read last
	good   *config.File // the last one that a shard's server has read, or that none has refused
	since  time.Time    // when now became another one than that

	saveFailed time.Time // When saving good failed; zero if it is saved.
}

// Follow the user's configuration. While it is broken, or shards refuse it, the last good one stays in use. If none is kept from before, a broken one is an error at the start.
func (c *Coordinator) Follow(ctx context.Context, path string) error {
	e := &edited{path: path, loader: c.Loader, good: c.loadLastGood(ctx, path)}
	if err := e.read(); err != nil && e.good == nil {
		return fmt.Errorf("%w; fix the file: there is no saved configuration to fall back to "+
			"(set --config.last-good-file or --config.last-good-secret to save one)", err)
	}
	if e.good == nil {
		c.trust(e)
	}
	if err := c.Discovery.Apply(e.good.Jobs); err != nil {
		return err
	}
	c.told.Store(&configured{File: e.good})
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
func (e *edited) read() error {
	if e.now != nil && e.now.Same() {
		return nil
	}
	now, err := e.loader.Read(e.path)
	if err != nil {
		return err
	}
	if e.now == nil || e.now.Hash == e.good.Hash || !bytes.Equal(e.now.Raw, now.Raw) { // else files of tenants have come and gone
		e.since = time.Now()
	}
	e.now = now
	return nil
}

// reload the file, and use it or the last good one.
func (c *Coordinator) reload(e *edited) {
	before := c.told.Load()
	next, said := &configured{File: before.File}, "the last good configuration is in use: "
	err := e.read()
	if err == nil {
		v := c.judge(e)
		if e.proves(&v) {
			c.trust(e)
		}
		next.File, err = e.choose(&v), v.problem
		if next.refused = err != nil && next.Hash == e.now.Hash; next.refused {
			said = "no last good configuration is available, so shards keep their current targets: "
		}
	}
	if next.Hash != before.Hash {
		if failed := c.Discovery.Apply(next.Jobs); failed != nil {
			next.File, err = before.File, failed
		} else {
			c.Log.Info("Configuration reloaded", "file", e.path, "jobs", len(next.Jobs))
		}
	}
	if err != nil {
		next.problem = said + err.Error()
	}
	if err != nil && next.problem != before.problem {
		c.Log.Error("Failed to apply the configuration", "error", next.problem)
	}
	c.told.Store(next)
}

// proves says whether the file is good: then it is what later edits are compared with.
func (e *edited) proves(v *verdict) bool {
	return e.now.Hash != e.good.Hash && v.problem == nil && (2*v.read > v.heard || time.Since(e.since) >= late)
}

// choose between the file as it is and the last good one. A shard whose server refuses an edit has the jobs of before, and they need their targets. So where jobs go, shards have the first
// word: what is new could not be scraped before either.
func (e *edited) choose(v *verdict) *config.File {
	if v.problem != nil || v.taken == 0 && v.open && e.loses() {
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

func (c *Coordinator) judge(e *edited) (v verdict) {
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

// loses says whether a job of the last good configuration is gone.
func (e *edited) loses() bool {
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

// trust the file as it is, also after a restart.
func (c *Coordinator) trust(e *edited) {
	e.good = e.now
	c.save(e)
}

// saveRetry is the time after which a failed save is repeated.
const saveRetry = time.Minute

func (c *Coordinator) save(e *edited) {
	if e.saveFailed = (time.Time{}); !c.saveLastGood(e.good) {
		e.saveFailed = time.Now()
	}
}
