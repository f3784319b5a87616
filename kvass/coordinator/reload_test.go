package coordinator

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// jobs that shards scrape, and how many targets of each.
func (w *world) jobs() map[string]int {
	w.lock.Lock()
	defer w.lock.Unlock()
	all := map[string]int{}
	for _, n := range w.all {
		for _, one := range n.held {
			all[one.Job]++
		}
	}
	return all
}

// read the configuration as it is now by shards' servers, or have it refused.
func (w *world) read(t *testing.T, refused bool, names ...string) {
	t.Helper()
	f, err := config.Read(filepath.Join(w.folder, "prometheus.yml"))
	if err != nil {
		t.Fatal(err)
	}
	w.now(func(n *node) {
		n.state.Config.Refused = refused
		if refused {
			n.state.Config.Problem = "rules.yml is broken"
		} else {
			n.state.Config = wire.Config{Hash: f.Hash, Jobs: f.Names}
		}
	}, names...)
}

// TestEditThatServersRefuse gives a job another name. As long as shards have the old one, that has to have its targets, whatever happens to coordinators.
func TestEditThatServersRefuse(t *testing.T) {
	renamed := strings.Replace(twenty(), "job_name: a", "job_name: bb", 1)
	for _, kept := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w := begin(t, "a", "b")
			if kept {
				w.kept = filepath.Join(w.folder, "kept")
			}
			w.now(connect)
			w.read(t, false)
			ctx, stop := context.WithCancel(t.Context())
			c, _ := w.coordinate(ctx, t)
			expect := func(when, job string, after time.Duration) {
				t.Helper()
				time.Sleep(after)
				if got := w.jobs(); got[job] != 20 || kept && len(got) > 1 { // else they may have some that they cannot scrape
					t.Errorf("kept %t, %s: targets by job are %v", kept, when, got)
				}
			}
			expect("at first", "a", time.Minute)
			w.configure(t, renamed)
			expect("shards do not have the edit yet", "a", 2*time.Minute)
			w.read(t, true)
			expect("they refuse it", "a", time.Hour)
			if notes := strings.Join(c.View().Notes, "\n"); !strings.Contains(notes, "rules.yml is broken") {
				t.Errorf("nobody is told: %s", notes)
			}
			stop()
			w.coordinate(t.Context(), t)
			expect("the coordinator has started anew", "a", time.Hour)
			w.read(t, false, "a")
			expect("the rules are mended, and one shard has read it", "bb", 15*time.Second)
		})
	}
}

// An edit applies at once if all jobs stay, or shards cannot validate it. A later rejection restores the last good configuration.
func TestEditsThatWaitForNobody(t *testing.T) {
	for name, step := range map[string]struct {
		text  string
		knows bool // what it has read
		want  map[string]int
	}{
		"a new job":                   {twenty() + "- {job_name: bb, static_configs: [{targets: [\"127.0.2.1:1\"]}]}\n", true, map[string]int{"a": 20, "bb": 1}},
		"an older sidecar":            {strings.Replace(twenty(), "job_name: a", "job_name: bb", 1), false, map[string]int{"bb": 20}},
		"a target less, refused late": {strings.Replace(twenty(), "    - 127.0.1.7:1\n", "", 1), true, map[string]int{"a": 19}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := begin(t, "a")
				w.now(connect)
				if step.knows {
					w.read(t, false)
				}
				w.coordinate(t.Context(), t)
				time.Sleep(time.Minute)
				w.configure(t, step.text)
				time.Sleep(10 * time.Second)
				if got := w.jobs(); !maps.Equal(got, step.want) {
					t.Errorf("targets by job are %v, want %v", got, step.want)
				}
				w.read(t, true)
				time.Sleep(time.Minute)
				if got := w.jobs(); !maps.Equal(got, map[string]int{"a": 20}) {
					t.Errorf("it is refused, and targets by job are %v", got)
				}
			})
		})
	}
}

// TestStartWithABrokenConfiguration: the last good one is in use, with its other files, also if these are gone.
func TestStartWithABrokenConfiguration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a")
		w.kept = filepath.Join(w.folder, "kept")
		w.now(connect)
		part := filepath.Join(w.folder, "part.yml")
		if err := os.WriteFile(part, []byte("scrape_configs: [{job_name: bb, static_configs: [{targets: [\"127.0.2.1:1\"]}]}]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		w.configure(t, twenty()+"scrape_config_files: [part.yml]\n")
		ctx, stop := context.WithCancel(t.Context())
		w.coordinate(ctx, t)
		time.Sleep(time.Minute)
		stop()
		w.configure(t, "nonsense\n")
		if err := os.Remove(part); err != nil {
			t.Fatal(err)
		}
		w.list("another")
		w.now(connect)
		c, _ := w.coordinate(t.Context(), t)
		time.Sleep(time.Minute)
		if got := w.jobs(); !maps.Equal(got, map[string]int{"a": 20, "bb": 1}) {
			t.Errorf("targets by job are %v", got)
		}
		if notes := fmt.Sprint(c.View().Notes); !strings.Contains(notes, "the last good configuration is in use: ") {
			t.Errorf("nobody is told: %s", notes)
		}
		if info, err := os.Stat(w.kept); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("secrets are kept in %v, %v", info, err)
		}

		c = New(Options{}, Deps{HTTP: http.DefaultClient, Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry()})
		if err := c.Follow(t.Context(), filepath.Join(w.folder, "prometheus.yml")); err == nil || !strings.Contains(err.Error(), "prometheus.yml:1") || !strings.Contains(err.Error(), "--config.last-good-file") {
			t.Errorf("without one that was kept: %v", err)
		}
	})
}

// TestEditThatSomeServersRefuse: who reads it first does not decide for all, nor does time while servers do not run with it.
func TestEditThatSomeServersRefuse(t *testing.T) {
	for name, happens := range map[string]func(*testing.T, *world){
		"one of three has read it, and then two refuse it": func(t *testing.T, w *world) {
			w.read(t, false, "c")
			time.Sleep(10 * time.Second)
			w.read(t, true, "a", "b")
		},
		"no server runs with it, and sidecars put the last good one back": func(t *testing.T, w *world) {
			w.now(func(n *node) { n.ended = true })
			time.Sleep(5*time.Minute + 10*time.Second)
			w.now(func(n *node) { n.ended = false })
			w.read(t, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := begin(t, "a", "b", "c")
				w.kept = filepath.Join(w.folder, "kept")
				w.now(connect)
				w.read(t, false)
				w.coordinate(t.Context(), t)
				time.Sleep(time.Minute)
				w.configure(t, strings.Replace(twenty(), "job_name: a", "job_name: bb", 1))
				time.Sleep(3 * time.Second)
				happens(t, w)
				time.Sleep(time.Hour)
				if got := w.jobs(); !maps.Equal(got, map[string]int{"a": 20}) {
					t.Errorf("most shards have job a alone, and targets by job are %v", got)
				}
			})
		})
	}
}
