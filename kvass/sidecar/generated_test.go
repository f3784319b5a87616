package sidecar

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	promconfig "github.com/prometheus/prometheus/config"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// testShard is a sidecar whose server loads the configuration with Prometheus's library.
type testShard struct {
	*testing.T
	Options
	sidecar  *Sidecar
	loaded   []string // job:sample_limit
	reloads  int
	badRules bool // Reloads fail after the jobs have been applied.
}

const includeTenants = "scrape_config_files: ['*.yml']\n"

func newTestShard(t *testing.T) *testShard {
	s := &testShard{T: t, Config: filepath.Join(t.TempDir(), "main"), Folder: t.TempDir(), Server: "http://127.0.0.1:1"}
	s.write("main", includeTenants)
	s.restart()
	s.expect("")
	return s
}

func (s *testShard) write(name, text string) {
	if err := os.WriteFile(filepath.Join(filepath.Dir(s.Config), name), []byte(text), 0o600); err != nil {
		s.Fatal(err)
	}
}

func (s *testShard) restart() {
	var err error
	s.sidecar, err = New(s.Options, slog.New(slog.DiscardHandler))
	if err != nil {
		s.Fatal(err)
	}
	s.sidecar.server.http.Transport, s.sidecar.snapshot.server.Ready = s, true
}

func (s *testShard) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if r.Method == http.MethodPost && (s.load() != nil || s.badRules) {
		w.WriteHeader(http.StatusInternalServerError)
	}
	return w.Result(), nil
}

func (s *testShard) load() error {
	s.reloads++
	c, err := promconfig.LoadFile(filepath.Join(s.Folder, config.Main), false, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	jobs, err := c.GetScrapeConfigs()
	if err != nil {
		return err
	}
	s.loaded = nil
	for _, job := range jobs {
		s.loaded = append(s.loaded, fmt.Sprintf("%s:%d", job.JobName, job.SampleLimit))
	}
	slices.Sort(s.loaded)
	return nil
}

// assign replaces the targets by one for each tenant.
func (s *testShard) assign(o wire.Order, tenants ...string) {
	o.Epoch, o.Generation = 1, s.sidecar.State().Generation+1
	for _, name := range tenants {
		t := wire.Target{Key: wire.KeyOf(name, nil), Job: name + "/x", Labels: map[string]string{"__address__": "127.0.0.1:1"}}
		if o.Files[name] != "" {
			t.File = name
		}
		o.Add = append(o.Add, t)
	}
	if _, problem := s.sidecar.Order(&o); problem != nil {
		s.Fatal(problem)
	}
}

func (s *testShard) expect(want string) {
	s.Helper()
	s.sidecar.reconcile(s.Context())
	if got := strings.Join(s.loaded, " "); got != want {
		s.Fatalf("the server has the jobs %q, want %q; %+v", got, want, s.sidecar.State().Config)
	}
}

func tenantFile(name, fields string) string {
	return fmt.Sprintf("scrape_configs: [{job_name: %s/x, bearer_token: secret-of-%[1]s, %s}]", name, fields)
}

func TestShardHoldsOnlyTheJobsOfItsTargets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestShard(t)
		s.write("local.yml", tenantFile("local", ""))
		s.assign(wire.Order{Files: map[string]string{"sent": tenantFile("sent", "")}}, "local", "sent")
		s.expect("local/x:0 sent/x:0")

		reloads := s.reloads
		s.write("other.yml", tenantFile("other", ""))
		s.expect("local/x:0 sent/x:0")
		if s.reloads != reloads {
			t.Error("a tenant of another shard caused a reload")
		}
		s.restart()
		time.Sleep(time.Hour)
		s.expect("local/x:0 sent/x:0")

		s.assign(wire.Order{}, "local")
		s.expect("local/x:0 sent/x:0") // until the series are marked stale
		time.Sleep(time.Minute)
		s.expect("local/x:0")
		paths, _ := filepath.Glob(filepath.Join(s.Folder, "*"))
		for _, path := range paths {
			raw, err := os.ReadFile(path)
			if err != nil || bytes.Count(raw, []byte("secret-of-")) != bytes.Count(raw, []byte("secret-of-local")) {
				t.Errorf("%s has the credentials of another tenant: %s, %v", path, raw, err)
			}
		}
	})
}

func TestNewTenantsAreLoadedDespiteErrors(t *testing.T) {
	for name, breakIt := range map[string]func(*testShard){
		"invalid main file":     func(s *testShard) { s.write("main", "global: [") },
		"invalid at start":      func(s *testShard) { s.write("main", "global: ["); s.restart() },
		"rejected main file":    func(s *testShard) { s.write("main", includeTenants+"teleport: {}") },
		"invalid included file": func(s *testShard) { s.write("user.yml", "scrape_configs: [") },
		"invalid rule file":     func(s *testShard) { s.badRules = true },
		"invalid tenant":        func(s *testShard) { s.write("a.yml", "scrape_configs: [") },
		"rejected tenant":       func(s *testShard) { s.write("a.yml", tenantFile("a", "teleport: true")) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newTestShard(t)
			s.write("a.yml", tenantFile("a", ""))
			s.assign(wire.Order{}, "a")
			s.expect("a/x:0")
			breakIt(s)
			s.write("b.yml", tenantFile("b", ""))
			s.assign(wire.Order{Files: map[string]string{"c": tenantFile("c", "")}}, "a", "b", "c")
			s.expect("a/x:0 b/x:0 c/x:0")
			reloads := s.reloads
			s.expect("a/x:0 b/x:0 c/x:0")
			if problem := s.sidecar.State().Config.Problem; problem == "" || s.reloads != reloads {
				t.Errorf("got the problem %q and %d more reloads", problem, s.reloads-reloads)
			}
			if err := s.load(); err != nil {
				t.Errorf("the server could not restart: %v", err)
			}
		})
	}
}

func TestDefaultSampleLimit(t *testing.T) {
	const jobs = includeTenants + "scrape_configs:\n- &plain {job_name: plain}\n- {<<: *plain, job_name: own, sample_limit: 900}\n" +
		"- {job_name: unlimited, <<: {sample_limit: 0}}\n"
	s := newTestShard(t)
	s.write("main", jobs)
	s.expect("own:900 plain:0 unlimited:0")
	s.assign(wire.Order{SampleLimit: 50, Files: map[string]string{"a": tenantFile("a", "")}}, "a")
	s.expect("a/x:50 own:900 plain:50 unlimited:0")
	s.write("main", jobs+"global: {sample_limit: 70}")
	s.sidecar.reconcile(t.Context()) // Generated files follow once the edit is accepted.
	s.expect("a/x:70 own:900 plain:70 unlimited:70")
}
