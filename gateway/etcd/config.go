package etcd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/google/renameio/v2"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/sleep"
)

const reloadInterval = time.Second

// state is the content of state.json, which keeps the configuration across restarts.
type state struct {
	Config etcdgatewayapi.Config `json:"config"`
	// Lifted has the IDs of the fences (pauses of writes for a migration) that expired before they were committed.
	Lifted []string `json:"lifted,omitempty"`
	// Outcomes has the fences that have ended, by ID.
	Outcomes outcomes `json:"outcomes,omitempty"`
}

func (g *gateway) statePath() string { return filepath.Join(g.StateDir, "state.json") }

func (g *gateway) readState() (*state, error) {
	if g.StateDir == "" {
		return nil, nil
	}
	data, err := os.ReadFile(g.statePath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	saved := &state{}
	if err == nil {
		err = errors.Join(json.Unmarshal(data, saved), saved.Config.Validate())
	}
	if err != nil {
		return nil, fmt.Errorf("reading %s, which may hold a fence or a route: %w", g.statePath(), err)
	}
	return saved, nil
}

func (g *gateway) writeState(s state) error {
	if g.StateDir == "" {
		return nil
	}
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return renameio.WriteFile(g.statePath(), data, 0o600, renameio.WithTempDir(g.StateDir))
}

// loadConfig applies the saved state, and then the file if that is newer. It reports whether there was saved state.
func (g *gateway) loadConfig() (restarted bool, err error) {
	if err := etcdgatewayapi.ValidateEndpoints(g.Endpoints); err != nil {
		return false, err
	}
	saved, err := g.readState()
	if err != nil {
		return false, err
	}
	g.router = routing.NewRouter(saved != nil)
	if saved != nil {
		if err := g.apply(*saved); err != nil {
			return true, err
		}
	}
	data, err := g.readConfigFile()
	if err = g.tryApply(data, err); err != nil && saved == nil {
		return false, fmt.Errorf("loading the configuration: %w", err)
	}
	return saved != nil, nil
}

func (g *gateway) readConfigFile() ([]byte, error) {
	if g.ConfigFile == "" {
		return []byte("{}"), nil
	}
	f, err := os.Open(g.ConfigFile)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, etcdgatewayapi.MaxConfigBytes+1))
}

// followConfigFile polls the file. It applies a change after two identical reads, so as to skip a half-written file.
func (g *gateway) followConfigFile() {
	var previous, lastTried []byte
	for first := true; g.ConfigFile != ""; {
		if sleep.For(g.draining, reloadInterval) != nil {
			return
		}
		data, err := g.readConfigFile()
		if bytes.Equal(data, previous) && (first || !bytes.Equal(data, lastTried)) {
			lastTried, first = data, false
			_ = g.tryApply(data, err) // tryApply logs the error and keeps it for the status.
		}
		previous = data
	}
}

// tryApply applies a configuration, unless it could not be read, is invalid, or is older than the current one.
func (g *gateway) tryApply(data []byte, err error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	var c etcdgatewayapi.Config
	if err == nil {
		c, err = etcdgatewayapi.Parse(data)
	}
	switch {
	case err != nil:
	case c.Version < g.config.Version:
		return nil
	case g.clusters == nil || !reflect.DeepEqual(c, g.config):
		err = g.apply(state{Config: c, Outcomes: g.outcomes})
	}
	g.configError = err
	if err != nil && g.clusters != nil {
		slog.Error("Keeping the previous configuration", "error", err)
	}
	return err
}

func (g *gateway) apply(next state) error {
	c, ended := next.Config, next.Outcomes.forRouting(next.Config.Routing)
	if g.draining.Err() != nil && g.clusters == nil {
		return errors.New("the gateway has stopped")
	}
	backends, err := g.backendsOf(c)
	if err != nil {
		return err
	}
	clusters := map[string]*backend.Cluster{}
	for _, b := range backends {
		clusters[b.Name] = g.clusterFor(b)
	}
	err = g.router.Configure(ended.applyTo(c.Routing), clusters, next.Lifted, func(lifted []string) error {
		return g.writeState(state{c, lifted, ended})
	})
	if err != nil {
		return fmt.Errorf("saving the configuration: %w", err)
	}
	for _, b := range backends {
		clusters[b.Name].SetEndpoints(b.Endpoints)
	}
	for name, old := range g.clusters {
		if clusters[name] != old {
			old.SetEndpoints(nil)
		}
	}
	g.limiter.Configure(c.EtcdQoS)
	g.config, g.clusters, g.outcomes = c, clusters, ended
	select {
	case g.configured <- struct{}{}:
	default:
	}
	slog.Info("Applied the configuration", "version", c.Version, "rules", len(etcdgatewayapi.Expand(c.EtcdQoS).Rules),
		"observeOnly", c.ObserveOnly, "routes", len(c.Routing.Routes), "fences", len(c.Routing.Fences))
	return nil
}

// backendsOf returns the default backend and the configured ones, or an error if they need a flag that is not set.
func (g *gateway) backendsOf(c etcdgatewayapi.Config) ([]etcdgatewayapi.Backend, error) {
	home := etcdgatewayapi.Backend{Name: etcdgatewayapi.DefaultBackend, Endpoints: c.Endpoints}
	if len(home.Endpoints) == 0 {
		home.Endpoints = g.Endpoints
	}
	needsCredentials := slices.ContainsFunc(c.Routing.Backends, func(b etcdgatewayapi.Backend) bool { return b.OwnCredentials })
	switch {
	case len(home.Endpoints) == 0:
		return nil, errors.New("etcd's endpoints are unknown; set --endpoints")
	case len(c.Routing.Fences) > 0 && g.StateDir == "":
		return nil, errors.New("a fence would not survive a restart; set --state-dir")
	case needsCredentials && g.BackendCredentialsDir == "":
		return nil, errors.New("a backend has its own credentials; set --backend-credentials-dir")
	}
	return append([]etcdgatewayapi.Backend{home}, c.Routing.Backends...), nil
}

// clusterFor reuses a backend's cluster, or creates one if the backend is new or its OwnCredentials has changed.
func (g *gateway) clusterFor(b etcdgatewayapi.Backend) *backend.Cluster {
	changed := slices.ContainsFunc(g.config.Routing.Backends, func(old etcdgatewayapi.Backend) bool {
		return old.Name == b.Name && old.OwnCredentials != b.OwnCredentials
	})
	switch {
	case g.clusters[b.Name] != nil && !changed:
		return g.clusters[b.Name]
	case b.OwnCredentials:
		return backend.New(&certs.Files{Prefix: filepath.Join(g.BackendCredentialsDir, b.Name) + "."})
	}
	return backend.New(g.etcdFiles)
}

func (g *gateway) disconnect() {
	g.drain()
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, cluster := range g.clusters {
		cluster.SetEndpoints(nil)
	}
	g.clusters = nil
}

func (g *gateway) status() etcdgatewayapi.Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	s := etcdgatewayapi.Status{Config: g.config, Fences: g.router.Fences(), Unreachable: map[string]string{}}
	s.Fences = append(s.Fences, g.outcomes.statuses()...)
	if g.configError != nil {
		s.Error = g.configError.Error()
	}
	for name, cluster := range g.clusters {
		if healthy, problems := cluster.Health(); healthy == 0 {
			s.Unreachable[name] = problems
		}
	}
	if serving, err := g.serving.Load(); err == nil {
		s.Credentials = serving.Digest
	}
	return s
}
