package kvass

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/sidecar"
	"github.com/metapilot/metapilot/kvass/wire"
)

// release of Prometheus that tests run: the oldest and the newest that kvass knows.
type release struct {
	version string // of the component
	refuses []string
}

var releases = []release{
	{"debian", []string{ // 2.42: what came later
		"discoveries.yml", "generated.yml", "histograms.yml", "limits.yml", "lists.yml", "parts.yml", "remote_write.yml", "unknown.yml", "utf8.yml",
	}},
	{"v3.16.0", []string{"unknown.yml"}},
}

// built is the file of a program of Prometheus.
func built(t *testing.T, name, version string) string {
	t.Helper()
	store, err := component.NewStore()
	if err != nil {
		t.Fatal(err)
	}
	c, err := component.Find(name, version)
	if err != nil {
		t.Fatal(err)
	}
	b, err := store.Build(t.Context(), c, filepath.Join(t.TempDir(), "build.log"))
	if err != nil {
		t.Fatal(err)
	}
	return b.Path(name)
}

// TestPrometheusFindsTheSame: promtool accepts each file of the corpus as a shard gets it if it accepts the user's, and finds the same targets with the same
// labels.
func TestPrometheusFindsTheSame(t *testing.T) {
	files, err := filepath.Glob("../../kvass/config/testdata/corpus/*.yml")
	if err != nil || len(files) < 20 {
		t.Fatalf("there are %d files, %v", len(files), err)
	}
	for _, r := range releases {
		t.Run(r.version, func(t *testing.T) {
			p := promtool{built(t, component.Promtool, r.version)}
			server := fmt.Sprintf("127.0.0.1:%d", freePort(t))
			run(t, built(t, component.Prometheus, r.version), "--config.file", write(t, t.TempDir(), "prometheus.yml", ""),
				"--storage.tsdb.path", t.TempDir(), "--web.listen-address", server)
			var refused []string
			for _, file := range files {
				if _, err := p.run(t, "check", "config", file); err != nil {
					refused = append(refused, filepath.Base(file))
					continue
				}
				t.Run(filepath.Base(file), func(t *testing.T) { p.compare(t, file, "http://"+server) })
			}
			if !slices.Equal(refused, r.refuses) {
				t.Errorf("promtool refuses %v as the user wrote them, not %v", refused, r.refuses)
			}
		})
	}
}

// compare what promtool says of a user's file with what it says of the one that a shard gets, with the targets that were found.
func (p promtool) compare(t *testing.T, file, server string) {
	read, err := config.Read(file)
	if err != nil {
		t.Fatal(err)
	}
	order := &wire.Order{Epoch: 1, Generation: 1}
	found := map[string][]map[string]string{}
	for _, job := range read.Jobs {
		all, err := p.discover(t, file, job.JobName)
		if err != nil {
			t.Logf("job %q has a discovery that is not here: %v", job.JobName, err)
			continue
		}
		found[job.JobName] = all
		for _, labels := range all {
			order.Add = append(order.Add, wire.Target{Key: wire.KeyOf(job.JobName, labels), Job: job.JobName, Labels: labels})
		}
	}
	folder := t.TempDir()
	shard(t, sidecar.Options{Name: "s", Config: file, Folder: folder, Server: server}, order)
	rewritten := filepath.Join(folder, config.Main)
	if out, err := p.run(t, "check", "config", rewritten); err != nil {
		t.Fatalf("promtool refuses what a shard gets: %v\n%s", err, out)
	}
	for job, want := range found {
		got, err := p.discover(t, rewritten, job)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("job %q has\n%v\nand on a shard\n%v, %v", job, want, got, err)
		}
	}
}

// shard follows an order, once it knows its server.
func shard(t *testing.T, o sidecar.Options, order *wire.Order) {
	t.Helper()
	s, err := sidecar.New(o, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { s.Run(ctx); close(done) }()
	defer func() { cancel(); <-done }()
	eventually(t, time.Minute, func() error {
		if server := s.State().Server; !server.Ready {
			return errors.New(server.Problem)
		}
		return nil
	})
	if _, problem := s.Order(order); problem != nil {
		t.Fatal(problem)
	}
}

// promtool is its file.
type promtool struct{ path string }

func (p promtool) run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var problems strings.Builder
	cmd := exec.CommandContext(t.Context(), p.path, args...)
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, problems.String())
	}
	return string(out), err
}

// discover the labels of a job's targets, sorted.
func (p promtool) discover(t *testing.T, file, job string) ([]map[string]string, error) {
	out, err := p.run(t, "check", "service-discovery", "--timeout=1s", file, job)
	if err != nil {
		return nil, err
	}
	var found []struct {
		Labels map[string]string `json:"labels"`
	}
	if err := json.Unmarshal([]byte(out), &found); err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	var all []map[string]string
	for _, one := range found {
		if len(one.Labels) > 0 { // the others were dropped
			all = append(all, one.Labels)
		}
	}
	slices.SortFunc(all, func(a, b map[string]string) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return all, nil
}
