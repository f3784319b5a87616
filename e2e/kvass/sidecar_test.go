package kvass

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/load/exporter"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/kvass/wire"
)

// station is a Prometheus with a sidecar, both as processes.
type station struct {
	t                   *testing.T
	launch              func(*station) *program
	folder, config      string
	server, listen      string
	token               wire.Access
	prometheus, sidecar *program
	targets             *exporter.Server
	client              *wire.Client
}

const user = `
global: {scrape_interval: 1s}
scrape_configs:
- job_name: load
  metrics_path: /metrics
  params: {'match[]': [a]}
  static_configs: [{targets: [never:1]}]
  metric_relabel_configs: [{source_labels: [n], regex: "0", action: drop}]
`

// open a station; launch starts its server.
func open(t *testing.T, targets, series int, launch func(s *station) *program) *station {
	t.Helper()
	served, err := exporter.Start(t.Context(), targets, series)
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	s := &station{
		t: t, launch: launch, folder: filepath.Join(folder, "shard"), config: write(t, folder, "user.yml", user), targets: served,
		server: fmt.Sprintf("127.0.0.1:%d", freePort(t)), listen: fmt.Sprintf("127.0.0.1:%d", freePort(t)),
		token: wire.Access{TokenFile: write(t, folder, "token", "secret")},
	}
	h, err := s.token.Client()
	if err != nil {
		t.Fatal(err)
	}
	s.client = &wire.Client{URL: "http://" + s.listen, HTTP: h}
	s.startSidecar()
	s.state("listens", func(*wire.State) error { return nil })
	s.prometheus = launch(s)
	return s
}

func (s *station) startSidecar() {
	s.sidecar = start(s.t, "kvass", "sidecar", "--name", "s0", "--config.file", s.config, "--folder", s.folder, "--server", "http://"+s.server,
		"--web.listen-address", s.listen, "--access.token-file", s.token.TokenFile)
}

// prometheus of a release.
func prometheus(version string, args ...string) func(*station) *program {
	return func(s *station) *program {
		return run(s.t, built(s.t, component.Prometheus, version), append(args, "--config.file", filepath.Join(s.folder, "prometheus.yml"),
			"--web.listen-address", s.server, "--web.enable-lifecycle")...)
	}
}

func vmagent(s *station) *program {
	return run(s.t, built(s.t, component.VMAgent, "debian"), "-promscrape.config="+filepath.Join(s.folder, "prometheus.yml"), "-httpListenAddr="+s.server,
		"-remoteWrite.url=http://127.0.0.1:9/", "-remoteWrite.tmpDataPath="+s.t.TempDir(), "-promscrape.fileSDCheckInterval=1s")
}

// state of the shard, once nothing is wrong with it.
func (s *station) state(what string, check func(*wire.State) error) (last *wire.State) {
	s.t.Helper()
	eventually(s.t, time.Minute, func() error {
		state, err := s.client.State(s.t.Context())
		if err == nil {
			last, err = state, check(state)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		return nil
	})
	return last
}

// order the targets with the numbers from one to another.
func (s *station) order(o wire.Order, from, to int) {
	s.t.Helper()
	for i := from; i < to; i++ {
		labels := map[string]string{
			"__address__": s.targets.Address(i), "__scheme__": "http", "__metrics_path__": "/metrics", "__scrape_interval__": "1s", "__scrape_timeout__": "1s",
			"__param_match[]": "a", "job": "load", "instance": s.targets.Address(i),
		}
		o.Add = append(o.Add, wire.Target{Key: wire.KeyOf("load", labels), Job: "load", Labels: labels})
	}
	if _, err := s.client.Order(s.t.Context(), &o); err != nil {
		s.t.Fatal(err)
	}
}

// scraped says whether so many targets are up, each with its samples.
func scraped(targets, series int) func(*wire.State) error {
	return func(state *wire.State) error {
		if len(state.Targets) != targets || !state.Server.Ready {
			return fmt.Errorf("%d targets instead of %d, server %+v", len(state.Targets), targets, state.Server)
		}
		for _, one := range state.Targets {
			if one.Health != wire.Up || one.Scraped.Before(one.Since) || one.Samples != int64(series) || one.Kept != int64(series-1) {
				return fmt.Errorf("target %+v", one)
			}
		}
		return nil
	}
}

// settled says whether the server has read the configuration.
func settled(state *wire.State) error {
	if state.Server.Problem != "" || state.Config.Problem != "" || !state.Server.Ready {
		return fmt.Errorf("%+v %+v", state.Server, state.Config)
	}
	return nil
}

// goesOn waits until each of the first targets was scraped again, and fails if that is through another connection than before: then its scrape loop was
// started anew.
func (s *station) goesOn(targets int, same bool) {
	s.t.Helper()
	now := time.Now()
	eventually(s.t, time.Minute, func() error {
		for i := range targets {
			all := s.targets.Scrapes(i)
			if len(all) == 0 || all[len(all)-1].At.Before(now) {
				return fmt.Errorf("target %d is not scraped any more", i)
			}
			if same && all[0].Port != all[len(all)-1].Port {
				s.t.Fatalf("target %d is scraped anew", i)
			}
		}
		return nil
	})
}

func TestSidecar(t *testing.T) {
	for _, r := range releases {
		t.Run(r.version, func(t *testing.T) {
			s := open(t, 60, 10, prometheus(r.version, "--storage.tsdb.path", t.TempDir()))
			s.state("the configuration is read", settled)
			s.order(wire.Order{Epoch: 1, Generation: 1}, 0, 40)
			state := s.state("40 targets are scraped", scraped(40, 10))
			if state.Server.Kind != "prometheus" || state.Server.Head < 300 || state.Server.Memory < 1<<20 || state.Server.Version == "" {
				t.Errorf("the server is said to be %+v", state.Server)
			}
			s.order(wire.Order{Epoch: 1, Generation: 2, Base: 1}, 40, 60)
			s.state("60 targets are scraped", scraped(60, 10))
			s.goesOn(40, true)
			s.edits()
			s.kills()
		})
	}
}

// edits of the user's file: those that nobody can read, that Prometheus alone refuses, and good ones.
func (s *station) edits() {
	s.t.Helper()
	first := s.state("the configuration is used", settled).Config.Hash
	for what, text := range map[string]string{
		"user.yml:5: ":                          strings.Replace(user, "job_name: load", "job_name: [load", 1),
		"the server rejected the configuration": user + "teleport: {}\n",
		"user.yml:2: not a valid duration":      strings.Replace(user, "1s", "soon", 1),
	} {
		write(s.t, filepath.Dir(s.config), "user.yml", "%s", text)
		s.state("a broken edit is told", func(state *wire.State) error {
			if !strings.Contains(state.Config.Problem, what) || state.Config.Hash != first {
				return fmt.Errorf("%+v does not say %q", state.Config, what)
			}
			return nil
		})
		s.goesOn(60, true)
	}
	write(s.t, filepath.Dir(s.config), "user.yml", "%s", user)
	s.state("the broken edit is taken back", settled)
	write(s.t, filepath.Dir(s.config), "user.yml", "%s", user+"- job_name: other\n  static_configs: [{targets: [never:2]}]\n")
	s.state("a good edit is used", func(state *wire.State) error {
		if state.Config.Hash == first {
			return errors.New("the first configuration is still used")
		}
		return settled(state)
	})
	raw, err := os.ReadFile(filepath.Join(s.folder, "prometheus.yml"))
	if err != nil || !strings.Contains(string(raw), "job_name: other") {
		s.t.Errorf("Prometheus reads %s, %v", raw, err)
	}
	s.goesOn(60, true)
}

// kills of each program: what is left goes on, and what comes back, too.
func (s *station) kills() {
	s.t.Helper()
	s.sidecar.kill()
	s.goesOn(60, true)
	s.prometheus.kill()
	s.prometheus = s.launch(s)
	s.goesOn(60, false)
	s.startSidecar()
	state := s.state("60 targets are scraped after restarts", scraped(60, 10))
	if state.Epoch != 1 || state.Generation != 2 {
		s.t.Errorf("the sidecar forgot its order: %d.%d", state.Epoch, state.Generation)
	}
	if _, err := (&wire.Client{URL: s.client.URL, HTTP: http.DefaultClient}).State(s.t.Context()); !wire.Refused(err, wire.Unauthorized) {
		s.t.Errorf("without the token: %v", err)
	}
}

// TestServersWithoutQueries: an agent and vmagent follow orders, too, and say of targets what they know.
func TestServersWithoutQueries(t *testing.T) {
	for kind, c := range map[string]struct {
		launch  func(*station) *program
		samples int64
	}{
		"agent":   {prometheus("debian", "--enable-feature=agent", "--storage.agent.path", t.TempDir()), -1},
		"vmagent": {vmagent, 10},
	} {
		t.Run(kind, func(t *testing.T) {
			s := open(t, 5, 10, c.launch)
			s.state("the configuration is read", settled)
			s.order(wire.Order{Epoch: 1, Generation: 1}, 0, 5)
			state := s.state("5 targets are scraped", func(state *wire.State) error {
				for _, one := range state.Targets {
					if one.Health != wire.Up || one.Samples != c.samples || one.Kept != -1 {
						return fmt.Errorf("target %+v", one)
					}
				}
				return settled(state)
			})
			if state.Server.Kind != kind || state.Server.Memory < 1<<20 || len(state.Targets) != 5 {
				t.Errorf("got %+v", state)
			}
		})
	}
}
