package coordinator

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/coordinator/lead"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/wire"
)

// A slow shard takes longer to report its state than the coordinator's poll interval.
type slow struct {
	asked   atomic.Int64
	ordered chan *wire.Order
}

func (s *slow) State() *wire.State {
	s.asked.Add(1)
	time.Sleep(50 * time.Millisecond)
	return &wire.State{Server: wire.Server{Kind: "agent", Ready: true}}
}

func (s *slow) Order(o *wire.Order) (*wire.State, *wire.Problem) {
	select {
	case s.ordered <- o:
	default:
	}
	return s.State(), nil
}

// TestSlowShardsGetOrders: questions without a pause left no time for them.
func TestSlowShardsGetOrders(t *testing.T) {
	shard := &slow{ordered: make(chan *wire.Order, 1)}
	server := httptest.NewServer(wire.Handler(shard))
	defer server.Close()
	file := func(name, text string) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	log, registry := slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	found, err := discovery.New(t.Context(), log, registry, discovery.RemovalDelay{})
	if err != nil {
		t.Fatal(err)
	}
	c := New(Options{Policy: assign.Defaults(), View: assign.Dedup, Look: time.Millisecond, Patience: time.Minute}, Deps{
		Discovery: found, Estimator: estimate.New(t.Context(), log, estimate.Options{AtOnce: 1}), Log: log, Registry: registry, HTTP: &http.Client{},
		Shards: shards.Static{Path: file("shards.yml", `shards: [{name: a, replicas: ["`+server.URL+`"]}]`)},
	})
	if err := c.Follow(t.Context(), file("prometheus.yml", `scrape_configs: [{job_name: a, static_configs: [{targets: ["127.0.0.1:9"]}]}]`)); err != nil {
		t.Fatal(err)
	}
	go found.Run(t.Context())
	go c.Run(t.Context())
	go func() { _ = lead.File{Path: filepath.Join(t.TempDir(), "leader")}.Run(t.Context(), c.Lead) }()
	for len(c.View().On) == 0 || !c.View().Leads {
		time.Sleep(time.Millisecond)
	}
	for planned := shard.asked.Load(); shard.asked.Load() < planned+10; time.Sleep(time.Millisecond) {
		select {
		case o := <-shard.ordered:
			if len(o.Add) != 1 {
				t.Errorf("got the order %+v, want one target", o)
			}
			return
		default:
		}
	}
	t.Error("the shard was asked ten times since there is a plan, and got no order")
}

// counted are no shards, and how often they were listed.
type counted struct {
	shards.Provider
	listed atomic.Int64
}

func (c *counted) List(context.Context) ([]shards.Shard, error) {
	c.listed.Add(1)
	return nil, nil
}

// Polling continues even if a pass starts at the instant at which a poll ends, as it does in virtual time.
func TestShardsArePolledRepeatedly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, registry, list := slog.New(slog.DiscardHandler), prometheus.NewRegistry(), &counted{}
		found, err := discovery.New(t.Context(), log, registry, discovery.RemovalDelay{})
		if err != nil {
			t.Fatal(err)
		}
		c := New(Options{Look: time.Second}, Deps{
			Discovery: found, Estimator: estimate.New(t.Context(), log, estimate.Options{}), Log: log, Registry: registry, Shards: list,
		})
		go c.Run(t.Context())
		time.Sleep(time.Minute)
		if n := list.listed.Load(); n < 50 {
			t.Errorf("in a minute the shards were looked at %d times, want once a second", n)
		}
		if c.View().Waits == "" {
			t.Error("it plans without a configuration")
		}
	})
}
