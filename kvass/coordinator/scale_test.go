package coordinator

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
)

// scaled is a provider that remembers what it was asked for.
type scaled struct{ to []int }

func (s *scaled) List(context.Context) ([]shards.Shard, error) { return nil, nil }
func (s *scaled) Scale(_ context.Context, n int) error {
	s.to = append(s.to, n)
	return nil
}

// TestMissingReplicasAreRequested, though there are as many shards as there should be; not where their number is the user's.
func TestMissingReplicasAreRequested(t *testing.T) {
	for name, tc := range map[string]struct {
		most    int
		partial bool
		want    []int
	}{
		"all are there":       {most: 4},
		"one lacks a replica": {most: 4, partial: true, want: []int{2}},
		"the user's number":   {partial: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				provider := &scaled{}
				c := New(Options{Policy: assign.Policy{Max: tc.most}}, Deps{Shards: provider, Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry()})
				c.scale(t.Context(), &observation{shardList: &shardList{shards: []shards.Shard{{Name: "a"}, {Name: "b", Partial: tc.partial}}}}, 2)
				synctest.Wait()
				if !slices.Equal(provider.to, tc.want) {
					t.Errorf("scaled to %v, not %v", provider.to, tc.want)
				}
			})
		})
	}
}
