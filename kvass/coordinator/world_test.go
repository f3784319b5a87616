package coordinator

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/renameio/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/coordinator/lead"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/wire"
)

// world of shards without sockets, so that hours pass at once in the bubble of a test.
type world struct {
	folder string
	lock   sync.Mutex
	all    map[string]*node // by name
	listed []string
	view   assign.StorageMode
	late   time.Duration // until an answer is there
	kept   string        // file of coordinators for the last good configuration
}

// node is a Prometheus with its sidecar.
type node struct {
	cut      bool              // nobody reaches it
	stranger bool              // it knows another token
	churns   bool              // its memory has twice the series of its targets, all the time
	ended    bool              // its server does not run
	older    bool              // its sidecar reports neither the jobs of targets nor their lasting series
	files    map[string]string // all that it was sent
	state    wire.State
	held     map[wire.Key]given
}

// given target, and since when.
type given struct {
	wire.Target
	since time.Time
}

// begin with shards, and with 20 targets that refuse probes at once.
func begin(t *testing.T, names ...string) *world {
	w := &world{folder: t.TempDir(), all: map[string]*node{}, view: assign.Dedup}
	w.list(names...)
	w.configure(t, twenty())
	return w
}

// twenty targets.
func twenty() string {
	text := "global: {scrape_interval: 10s}\nscrape_configs:\n- job_name: a\n  static_configs:\n  - targets:\n"
	for i := range 20 {
		text += fmt.Sprintf("    - 127.0.1.%d:1\n", i) // each has a host of its own: probes of one wait for a lock, and no time passes then
	}
	return text
}

func (w *world) configure(t *testing.T, text string) {
	t.Helper()
	// A coordinator that polls at the same instant must not read a truncated file.
	if err := renameio.WriteFile(filepath.Join(w.folder, "prometheus.yml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// list the shards that there are from now on. New ones have nothing, and nobody reaches them.
func (w *world) list(names ...string) {
	w.lock.Lock()
	defer w.lock.Unlock()
	w.listed = names
	maps.DeleteFunc(w.all, func(name string, _ *node) bool { return !slices.Contains(names, name) })
	for _, name := range names {
		if w.all[name] == nil {
			w.all[name] = &node{cut: true, held: map[wire.Key]given{}, files: map[string]string{}}
		}
	}
}

// now something else is so of these shards, or of all.
func (w *world) now(change func(*node), names ...string) {
	w.lock.Lock()
	defer w.lock.Unlock()
	for name, n := range w.all {
		if len(names) == 0 || slices.Contains(names, name) {
			change(n)
		}
	}
}

func (w *world) List(context.Context) ([]shards.Shard, error) {
	w.lock.Lock()
	defer w.lock.Unlock()
	var all []shards.Shard
	for _, name := range w.listed {
		all = append(all, shards.Shard{Name: name, Replicas: []string{"http://" + name}})
	}
	return all, nil
}

func (w *world) Scale(context.Context, int) error { return nil }

// wait for an answer that is late, unless nobody does any more.
func (w *world) wait(ctx context.Context) {
	if w.late > 0 {
		select {
		case <-time.After(w.late):
		case <-ctx.Done():
		}
	}
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	defer w.wait(r.Context()) // when the lock is free again
	w.lock.Lock()
	defer w.lock.Unlock()
	n := w.all[r.URL.Host]
	if n == nil || n.cut {
		return nil, errors.New("no route to host")
	}
	answer := httptest.NewRecorder()
	if n.stranger {
		answer.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(answer, `{"reason": %q, "message": "another token"}`, wire.Unauthorized)
	} else {
		wire.Handler(n).ServeHTTP(answer, r)
	}
	return answer.Result(), nil
}

// State of a Prometheus that has scraped all that it has, 100 series each.
func (n *node) State() *wire.State {
	s := n.state
	s.Server = wire.Server{Kind: "prometheus", Ready: !n.ended, Head: int64(len(n.held)) * (100 + estimate.ScrapeSeries)}
	s.Server.Started, s.AcceptsFiles = n.state.Server.Started, !n.older
	if n.churns {
		s.Server.Head *= 2
	}
	for _, key := range slices.Sorted(maps.Keys(n.held)) {
		one := n.held[key]
		status := wire.Status{Key: key, Series: wire.SeriesOf(one.Job, one.Labels), Health: wire.Up, Since: one.since, Scraped: time.Now(), Samples: 100, Kept: 100}
		if !n.older {
			status.Job, status.Lasting, status.FileHash = one.Job, one.Lasting, one.FileHash
		}
		s.Targets = append(s.Targets, status)
	}
	return &s
}

func (n *node) Order(o *wire.Order) (*wire.State, *wire.Problem) {
	n.state.Epoch, n.state.Generation = o.Epoch, o.Generation
	maps.Copy(n.files, o.Files)
	for _, key := range o.Remove {
		delete(n.held, key)
	}
	for _, target := range o.Add {
		n.held[target.Key] = given{target, time.Now()}
	}
	return n.State(), nil
}

// scraped are these addresses, by shard.
func (w *world) scraped() map[string][]string {
	w.lock.Lock()
	defer w.lock.Unlock()
	all := map[string][]string{}
	for name, n := range w.all {
		for _, one := range n.held {
			all[name] = append(all[name], one.Labels["__address__"])
		}
		slices.Sort(all[name])
	}
	return all
}

// coordinate until the context ends. Ended is how often a term has.
func (w *world) coordinate(ctx context.Context, t *testing.T) (c *Coordinator, ended func() int) {
	t.Helper()
	log, registry := slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	found, err := discovery.New(ctx, log, registry, discovery.RemovalDelay{})
	if err != nil {
		t.Fatal(err)
	}
	policy := assign.Defaults()
	policy.Max = 0 // the number of shards is the world's
	c = New(Options{
		Policy: policy, View: w.view, Cap: assign.Load{Series: 1e6}, Look: 5 * time.Second, Patience: time.Minute, Doubt: 5 * time.Minute, Kept: w.kept,
	}, Deps{
		Discovery: found, Estimator: estimate.New(ctx, log, estimate.Options{AtOnce: 1, Default: assign.Load{Series: 100}}),
		Log: log, Registry: registry, HTTP: &http.Client{Transport: w}, Shards: w,
	})
	if err := c.Follow(ctx, filepath.Join(w.folder, "prometheus.yml")); err != nil {
		t.Fatal(err)
	}
	go found.Run(ctx)
	go c.Run(ctx)
	var lock sync.Mutex
	n := 0
	go func() {
		for ctx.Err() == nil {
			if err := (lead.File{Path: filepath.Join(w.folder, "leader")}).Run(ctx, c.Lead); err != nil {
				t.Error(err)
			}
			lock.Lock()
			n++
			lock.Unlock()
		}
	}()
	return c, func() int {
		lock.Lock()
		defer lock.Unlock()
		return n
	}
}

// lost shards, as the page shows them.
func lost(v *View) (names []string) {
	for i := range v.Shards {
		if v.Shards[i].Lost {
			names = append(names, v.Shards[i].Name)
		}
	}
	return names
}
