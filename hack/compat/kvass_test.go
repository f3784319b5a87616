package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/sidecar"
	"github.com/metapilot/metapilot/kvass/wire"
)

const (
	goodConfig    = "scrape_configs: [{job_name: nodes, static_configs: [{targets: ['192.0.2.1:9100']}]}]\n"
	refusedConfig = goodConfig + "rule_files: [refused.yml]\n"
	brokenConfig  = "scrape_configs: ["
	// placeholder stands for the working folder in the fixtures, which hold absolute paths.
	placeholder = "@FOLDER@"
)

var (
	// kvassState are the files that the sidecar and the coordinator read after a restart.
	kvassState = []string{"shard/order.json", "shard/refused.json", "kept.json"}
	quiet      = slog.New(slog.DiscardHandler)
)

func startSidecar(folder, server string) (*sidecar.Sidecar, error) {
	return sidecar.New(sidecar.Options{
		Name: "shard-0", Config: filepath.Join(folder, "prometheus.yml"), Folder: filepath.Join(folder, "shard"), Server: server,
	}, quiet)
}

// startCoordinator loads the configuration, or the kept one if that is broken, and returns the names of its jobs.
func startCoordinator(t *testing.T, folder string) (jobs []string) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	registry := prometheus.NewRegistry()
	d, err := discovery.New(ctx, quiet, registry, discovery.RemovalDelay{})
	must(t, err)
	c := coordinator.New(coordinator.Options{Kept: filepath.Join(folder, "kept.json")},
		coordinator.Deps{Discovery: d, HTTP: http.DefaultClient, Log: quiet, Registry: registry})
	if err := c.Follow(ctx, filepath.Join(folder, "prometheus.yml")); err != nil {
		t.Log("starting the coordinator:", err)
	}
	for _, job := range d.Set().Jobs {
		jobs = append(jobs, job.Name)
	}
	return jobs
}

// recordKvass lets a sidecar follow an order, and then get a configuration that its server refuses.
func recordKvass(t *testing.T, r release) {
	folder := t.TempDir()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if text, err := os.ReadFile(filepath.Join(folder, "shard", "prometheus.yml")); err != nil || bytes.Contains(text, []byte("refused.yml")) {
			http.Error(w, "bad rule file", http.StatusInternalServerError)
		}
	}))
	defer server.Close()
	writeFile(t, filepath.Join(folder, "prometheus.yml"), []byte(goodConfig))
	startCoordinator(t, folder)
	s, err := startSidecar(folder, server.URL)
	must(t, err)
	target := wire.Target{Key: 11, Lasting: 12, Job: "nodes", Labels: map[string]string{"__address__": "192.0.2.1:9100", "zone": "a"}}
	if _, problem := s.Order(&wire.Order{Epoch: 3, Leader: "coordinator-0", Generation: 7, Alone: true, Add: []wire.Target{target}}); problem != nil {
		t.Fatal(problem)
	}
	writeFile(t, filepath.Join(folder, "prometheus.yml"), []byte(refusedConfig))
	go s.Run(t.Context())
	for !s.State().Config.Refused {
		time.Sleep(100 * time.Millisecond)
	}
	for _, name := range kvassState {
		raw, err := os.ReadFile(filepath.Join(folder, name))
		must(t, err)
		r.write(t, "kvass/"+name, relocated(t, raw, folder))
	}
}

// relocated replaces the folder by the placeholder, also inside the base64 of stored configuration files.
func relocated(t *testing.T, state []byte, folder string) []byte {
	var stored struct {
		Good []struct{ Raw json.RawMessage }
	}
	must(t, json.Unmarshal(state, &stored))
	for _, part := range stored.Good {
		var text []byte
		must(t, json.Unmarshal(part.Raw, &text))
		state = replaced(t, state, string(part.Raw), compact(bytes.ReplaceAll(text, []byte(folder), []byte(placeholder))))
	}
	return bytes.ReplaceAll(state, []byte(folder), []byte(placeholder))
}

func kvassFacts(t *testing.T, r release) []string {
	return restartedFacts(t, r, func(_ string, state []byte) []byte { return state })
}

// restartedFacts restarts both programs on the stored state, with a configuration that cannot be parsed.
func restartedFacts(t *testing.T, r release, edit func(name string, state []byte) []byte) []string {
	folder := t.TempDir()
	for _, name := range kvassState {
		state := edit(name, r.read(t, "kvass/"+name))
		writeFile(t, filepath.Join(folder, name), bytes.ReplaceAll(state, []byte(placeholder), []byte(folder)))
	}
	writeFile(t, filepath.Join(folder, "prometheus.yml"), []byte(brokenConfig))
	facts := jsonFacts(t, "coordinator.jobs", startCoordinator(t, folder))
	server := httptest.NewServer(http.NotFoundHandler())
	server.Close() // the sidecar starts before its server
	s, err := startSidecar(folder, server.URL)
	if err != nil {
		t.Log("starting the sidecar:", err)
		return facts
	}
	state := s.State()
	_, sameLeader := s.Order(&wire.Order{Epoch: 3, Leader: "coordinator-0", Generation: 7})
	restored, err := os.ReadFile(filepath.Join(folder, "shard", "prometheus.yml"))
	if err != nil {
		t.Log("reading the last good configuration:", err)
	}
	return append(facts, jsonFacts(t, "sidecar", map[string]any{
		"epoch": state.Epoch, "generation": state.Generation, "waits": state.Waits, "targets": state.Targets,
		"refused": state.Config.Refused, "configHash": state.Config.Hash, "knowsLeader": sameLeader == nil, "restored": string(restored),
	})...)
}

func TestKvassBreaksAreReported(t *testing.T) {
	r := newest(t)
	released := lines(r.read(t, "kvass.txt"))
	for _, tc := range []struct{ file, field, want string }{
		{"shard/order.json", "targets", "sidecar.targets[0]"},
		{"shard/order.json", "leader", "sidecar.knowsLeader"},
		{"shard/order.json", "alone", "sidecar.waits"},
		{"shard/refused.json", "good", "sidecar.restored"},
		{"kept.json", "raw", "coordinator.jobs[0]"},
	} {
		mustReport(t, lost(released, restartedFacts(t, r, func(name string, state []byte) []byte {
			if name != tc.file {
				return state
			}
			return replaced(t, state, `"`+tc.field+`":`, `"dropped":`)
		})), tc.want)
	}
}
