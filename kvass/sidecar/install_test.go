package sidecar

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// TestFilesOfTenantsThatAreGone hold keys: they are removed once Prometheus has read the configuration without them. The others are not written again.
func TestFilesOfTenantsThatAreGone(t *testing.T) {
	code := http.StatusOK
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }))
	defer server.Close()
	folder, tenants := t.TempDir(), t.TempDir()
	tenant := func(name string) string { return filepath.Join(tenants, name+".yml") }
	for _, name := range []string{"a", "b", "c"} {
		if err := os.WriteFile(tenant(name), fmt.Appendf(nil, "scrape_configs: [{job_name: %s-x, basic_auth: {username: u, password: of-%s}}]\n", name, name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	user := filepath.Join(t.TempDir(), "user.yml")
	if err := os.WriteFile(user, fmt.Appendf(nil, "scrape_config_files: [%q]\n", filepath.Join(tenants, "*.yml")), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := New(Options{Config: user, Folder: folder, Server: server.URL}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	s.reconcile(t.Context())
	before := written(t, folder)
	if len(before) != 3 {
		t.Fatalf("3 tenants have the files %v", before)
	}

	if err := os.Remove(tenant("a")); err != nil {
		t.Fatal(err)
	}
	code = http.StatusServiceUnavailable
	s.reconcile(t.Context())
	if got := written(t, folder); len(got) != 3 {
		t.Errorf("Prometheus has not read the new configuration, and of the last one there are %v", got)
	}
	code = http.StatusOK
	s.reconcile(t.Context())
	got := written(t, folder)
	if len(got) != 2 || got["a"] != nil || !os.SameFile(got["b"], before["b"]) || !os.SameFile(got["c"], before["c"]) {
		t.Errorf("got %v, want those of b and c as they were", got)
	}
}

// strict is a server that refuses job bb while a rule file is broken, without a network, so that time can pass at once.
type strict struct {
	*testing.T
	Options
	broken, away, dies, vmagent bool
	busy                        bool // with what it has on its disk: it answers that it is not ready

	asked           time.Time // to reload, if vmagent has not done that yet
	has             string    // job that vmagent knows
	reloads, errors int
}

func (s *strict) edit(job string) {
	s.Helper()
	if err := os.WriteFile(s.Config, fmt.Appendf(nil, "rule_files: [rules.yml]\nscrape_config_files: [tenant-*.yml]\nscrape_configs: [{job_name: %s}]\n", job), 0o600); err != nil {
		s.Fatal(err)
	}
}

// tenant comes, with a file of its own.
func (s *strict) tenant(name string) {
	s.Helper()
	if err := os.WriteFile(filepath.Join(filepath.Dir(s.Config), "tenant-"+name+".yml"), fmt.Appendf(nil, "scrape_configs: [{job_name: %s-x}]\n", name), 0o600); err != nil {
		s.Fatal(err)
	}
}

// start a sidecar beside it.
func (s *strict) start() *Sidecar {
	s.Helper()
	sidecar, err := New(s.Options, slog.New(slog.DiscardHandler))
	if err != nil {
		s.Fatal(err)
	}
	sidecar.server.http.Transport = s
	return sidecar
}

// used is the job of the configuration that it reads.
func (s *strict) used() string {
	s.Helper()
	raw, err := os.ReadFile(filepath.Join(s.Folder, config.Main))
	if err != nil {
		s.Fatal(err)
	}
	_, job, _ := strings.Cut(string(raw), "job_name: ")
	job, _, _ = strings.Cut(job, "}")
	return job
}

func (s *strict) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.away || s.dies && r.Method == http.MethodPost {
		return nil, syscall.ECONNREFUSED
	}
	code, text := http.StatusOK, ""
	switch {
	case s.busy:
		code = http.StatusServiceUnavailable
	case r.Method == http.MethodPost && s.vmagent:
		s.asked = time.Now()
	case r.Method == http.MethodPost && s.broken && s.used() == "bb":
		code = http.StatusInternalServerError
	case r.URL.Path == "/metrics" && s.vmagent:
		s.reload()
		text = fmt.Sprintf("vm_app_version{short_version=\"v1.84.0\"} 1\nvm_promscrape_config_reloads_total %d\nvm_promscrape_config_reloads_errors_total %d\n", s.reloads, s.errors)
	}
	return &http.Response{StatusCode: code, Body: io.NopCloser(strings.NewReader(text)), Request: r}, nil
}

// reload as vmagent does: some time after it was asked to, and without a word if nothing is new.
func (s *strict) reload() {
	if s.asked.IsZero() || time.Since(s.asked) < time.Second {
		return
	}
	s.asked = time.Time{}
	switch job := s.used(); {
	case s.broken && job == "bb":
		s.errors++
	case job != s.has:
		s.reloads, s.has = s.reloads+1, job
	}
}

// The cause of a rejection, such as a rule file, may have been fixed. Until then the last good configuration stays,
// also for a server that
// starts: by the other one it would end.
func TestRefusedConfigurationIsTriedAgain(t *testing.T) {
	for _, vmagent := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			server := &strict{T: t, Config: filepath.Join(t.TempDir(), "user.yml"), Folder: t.TempDir(), Server: "http://server", vmagent: vmagent}
			server.edit("a")
			s := server.start()
			s.reconcile(t.Context())
			good := s.State().Config.Hash
			server.edit("bb")
			for _, step := range []struct {
				after                      time.Duration
				broken, away, dies, starts bool   // the rule file, the server, that while it reads its configuration, the sidecar
				tenant                     string // that comes
				want                       string
			}{
				{away: true, want: "bb"},
				{after: time.Second, away: true, tenant: "t", want: "bb"},
				{after: time.Second, broken: true, want: "a"},
				{after: retryInterval, broken: true, want: "a"},
				{after: time.Second, broken: true, away: true, starts: true, want: "a"},
				{after: retryInterval, broken: true, away: true, want: "a"},
				{after: time.Second, broken: true, want: "a"},
				{after: retryInterval, broken: true, dies: true, want: "bb"},
				{after: time.Second, broken: true, away: true, starts: true, want: "a"},
				{after: time.Second, broken: true, away: true, tenant: "u", want: "a"},
				{after: time.Second, broken: true, want: "a"},
				{after: retryInterval - 10*time.Second, want: "a"}, // vmagent needs some to report that it has loaded the last good one
				{after: 10 * time.Second, want: "bb"},
				{after: time.Second, away: true, starts: true, want: "bb"},
			} {
				time.Sleep(step.after)
				server.broken, server.away, server.dies = step.broken, step.away, step.dies
				if step.tenant != "" {
					server.tenant(step.tenant)
				}
				if step.starts {
					s = server.start()
				}
				s.reconcile(t.Context())
				told := s.State().Config
				if got := server.used(); got != step.want || (told.Problem == "") != (got == "bb") || (told.Hash == good) != (got == "a") {
					t.Errorf("vmagent %t, %+v: job %s is used, and %+v is said", vmagent, step, got, told)
				}
			}
		})
	}
}

// TestServerThatDoesNotStart: the pod was replaced together with a configuration by which its Prometheus ends, so that nobody can refuse it. One that answers, if only that it is not
// ready, has other reasons.
func TestServerThatDoesNotStart(t *testing.T) {
	for _, starts := range []bool{false, true} { // the sidecar once more
		synctest.Test(t, func(t *testing.T) {
			server := &strict{T: t, Config: filepath.Join(t.TempDir(), "user.yml"), Folder: t.TempDir(), Server: "http://server"}
			server.edit("a")
			server.start().reconcile(t.Context())
			server.edit("bb")
			server.broken, server.busy = true, true
			s := server.start()
			pass := func(d time.Duration) {
				for range d / reconcileInterval {
					time.Sleep(reconcileInterval)
					s.reconcile(t.Context())
				}
			}
			expect := func(when, want string) {
				t.Helper()
				if got, told := server.used(), s.State().Config; got != want || told.Refused != (want == "a") {
					t.Errorf("%s: job %s is used, and %+v is said", when, got, told)
				}
			}
			pass(time.Hour)
			expect("it reads samples for an hour", "bb")
			server.busy, server.away = false, true
			pass(time.Minute)
			expect("it is away for a minute", "bb")
			if starts {
				s = server.start()
				expect("the sidecar is new", "bb")
			}
			pass(5 * time.Minute)
			expect("it does not run", "a")
			s = server.start()
			expect("the sidecar is new after that", "a")
			server.away = false
			pass(retryInterval + time.Minute)
			expect("it runs, and refuses", "a")
			server.broken = false
			pass(retryInterval + time.Minute)
			expect("all is well", "bb")
			server.edit("a")
			pass(time.Minute)
			server.edit("bb")
			server.away = true
			pass(time.Minute)
			expect("a good edit, and the server is away", "bb")
		})
	}
}

// TestJobsOfTheLastGoodConfiguration have their files of targets again when the server refuses another one.
func TestJobsOfTheLastGoodConfiguration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &strict{T: t, Config: filepath.Join(t.TempDir(), "user.yml"), Folder: t.TempDir(), Server: "http://server", broken: true}
		server.edit("a")
		s := server.start()
		order := &wire.Order{Epoch: 1, Generation: 1, Add: []wire.Target{{Key: 7, Job: "other", Labels: map[string]string{"__address__": "x:1"}}}}
		if _, problem := s.Order(order); problem != nil {
			t.Fatal(problem)
		}
		s.reconcile(t.Context())
		good := s.State().Config.Jobs
		server.edit("bb")
		s.reconcile(t.Context())
		if _, err := os.Stat(config.TargetsFile(server.Folder, "a")); err != nil || good == "" || s.State().Config.Jobs != good {
			t.Errorf("%v; jobs were %q, and are %q", err, good, s.State().Config.Jobs)
		}
	})
}

// written files, by the tenant whose secret they have.
func written(t *testing.T, folder string) map[string]os.FileInfo {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(folder, "scrape-*"))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]os.FileInfo{}
	for _, path := range paths {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(raw), "password: of-")
		all[rest[:1]], err = os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// TestShardThatWasAwayWaits: in a single view others may have its targets by now. Beside a server that has run on it does not wait, nor where two may scrape.
func TestShardThatWasAwayWaits(t *testing.T) {
	for _, alone := range []bool{true, false} {
		user := filepath.Join(t.TempDir(), "user.yml")
		edit := func(text string) {
			if err := os.WriteFile(user, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		edit("scrape_configs: [{job_name: a, static_configs: [{targets: [\"x:1\"]}]}]\n")
		running := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		o := Options{Config: user, Folder: t.TempDir(), Server: running.URL}
		start := func() *Sidecar {
			s, err := New(o, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		order := &wire.Order{Epoch: 1, Generation: 1, Alone: alone, Add: []wire.Target{{Key: 7, Job: "a", Labels: map[string]string{"__address__": "x:1"}}}}
		if _, problem := start().Order(order); problem != nil {
			t.Fatal(problem)
		}
		scrapes := func(s *Sidecar, want, waits bool) {
			t.Helper()
			raw, err := os.ReadFile(config.TargetsFile(o.Folder, "a"))
			if got := strings.Contains(string(raw), "x:1"); err != nil || got != want || s.State().Waits != waits || len(s.State().Targets) != 1 {
				t.Errorf("alone %t: it scrapes: %t, waits: %t, %v; its file is %s", alone, got, s.State().Waits, err, raw)
			}
		}
		scrapes(start(), true, false)
		running.Close()
		s := start()
		scrapes(s, !alone, alone)
		order.Generation, order.Base, order.Add = 2, 1, nil
		if _, problem := s.Order(order); problem != nil {
			t.Fatal(problem)
		}
		scrapes(s, true, false)
		edit("scrape_configs: [") // the last good one is in use
		scrapes(start(), !alone, alone)
	}
}

// TestRefusalOfAnOlderSidecar: it kept no jobs, and nothing but refusals.
func TestRefusalOfAnOlderSidecar(t *testing.T) {
	user, folder := filepath.Join(t.TempDir(), "prometheus.yml"), t.TempDir()
	main := filepath.Join(folder, config.Main)
	good := []byte("scrape_configs: [{job_name: a}]\n")
	write := func(path string, raw []byte) {
		t.Helper()
		if err := os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(user, append(slices.Clone(good), "rule_files: [broken.yml]\n"...))
	write(main, good)
	f, err := config.Read(user)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := json.Marshal(map[string]any{"hash": f.Hash, "text": f.Raw, "config": wire.Config{Hash: "good", Problem: "it refuses"}, "good": []config.Part{{Path: main, Raw: good}}})
	if err != nil {
		t.Fatal(err)
	}
	write(filepath.Join(folder, pendingConfigFile), raw)
	if _, err := New(Options{Config: user, Folder: folder, Server: "http://127.0.0.1:1"}, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	if now, err := os.ReadFile(main); err != nil || !bytes.Equal(now, good) {
		t.Errorf("Prometheus starts with what it has refused: %s, %v", now, err)
	}
}
