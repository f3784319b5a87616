package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	shardCount = 4
	// shardWarmUp covers a pass of the workload-recommender, in which it loads its tenants' histories.
	shardWarmUp = 65 * time.Second
)

// heaps are live heaps in bytes, by program.
type heaps map[string]float64

func (h heaps) total() float64 { return h[operatorName] + h[scalerName] + h[recommenderName] }

type shardResult struct{ unsharded, defaultShard, labeledShard heaps }

// liveHeaps returns each program's live heap. It forces two garbage collections first, which empty sync.Pools too.
func liveHeaps(ctx context.Context, programs []*program) (heaps, error) {
	measured := heaps{}
	for _, p := range programs {
		for range 2 {
			if _, err := process.Get(ctx, http.DefaultClient, fmt.Sprintf("http://%s:%d/debug/pprof/heap?gc=1", p.host, pprofPort)); err != nil {
				return nil, err
			}
		}
		s, err := p.sample(ctx)
		if err != nil {
			return nil, err
		}
		measured[p.name] = s.liveHeap
	}
	return measured, nil
}

// measureShards restarts the controllers as two of four shards, the default one and shard 1, and returns their live
// heaps. Shards 2 and 3 are not run, because they would use the same as shard 1.
func (r *benchRun) measureShards(ctx context.Context) (defaultShard, labeledShard heaps, _ error) {
	log.Printf("dividing the tenants among %d shards", shardCount)
	for _, p := range r.programs {
		p.stop()
	}
	r.programs = nil
	err := errors.Join(r.metaCluster.DeleteAllOf(ctx, &coordinationv1.Lease{}, client.InNamespace(systemNamespace)), r.labelTenants(ctx))
	for _, selector := range []string{"!" + v1alpha1.ShardLabel, v1alpha1.ShardLabel + "=1"} {
		for _, name := range programNames {
			err = errors.Join(err, r.startProgram(name, "--watch-label-selector="+selector))
		}
	}
	if err != nil {
		return nil, nil, err
	}
	for i, p := range r.programs {
		shard := i / len(programNames) // It has every tenant whose index modulo shardCount equals shard.
		want := (r.tenants - shard + shardCount - 1) / shardCount
		err := wait.PollUntilContextTimeout(ctx, time.Second, r.stall, true, func(ctx context.Context) (bool, error) {
			s, err := p.sample(ctx) // It fails until the program listens.
			return err == nil && s.shardTenants == want, nil
		})
		if err != nil {
			return nil, nil, fmt.Errorf("waiting for a shard of the %s to have %d tenants: %w", p.name, want, err)
		}
	}
	if err := sleep.For(ctx, max(r.settle+r.idleWindow, shardWarmUp)); err != nil {
		return nil, nil, err
	}
	defaultShard, defaultErr := liveHeaps(ctx, r.programs[:len(programNames)])
	labeledShard, labeledErr := liveHeaps(ctx, r.programs[len(programNames):])
	return defaultShard, labeledShard, errors.Join(defaultErr, labeledErr)
}

// labelTenants ends all incidents, and assigns the tenants to the shards in turn. The default shard has no label.
func (r *benchRun) labelTenants(ctx context.Context) error {
	for i := range r.tenants {
		r.sim.tenants[i].unreachable.Store(false)
		r.sim.tenants[i].pressure.Store(nil)
		if i%shardCount == 0 {
			continue
		}
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:"%d"}}}`, v1alpha1.ShardLabel, i%shardCount)
		err := r.metaCluster.Patch(ctx, &v1alpha1.TenantCluster{ObjectMeta: tenantMeta(i)}, client.RawPatch(types.MergePatchType, patch))
		if err != nil {
			return err
		}
	}
	return nil
}

func shardRows(small, large result) []bench.Row {
	from, to := small.shards, large.shards
	all := []bench.Row{
		bench.AtMost("shard_heap_ratio", "ratio", to.labeledShard.total()/to.unsharded.total(), 0.35,
			fmt.Sprintf("live heap of the three programs, one of four shards over unsharded; %d simulated tenants", large.tenants)),
		bench.Plain("default_shard_heap_ratio", "ratio", to.defaultShard.total()/to.unsharded.total(), "the same for the default shard"),
	}
	if large.tenants > small.tenants {
		all = append(all, bench.Plain("shard_heap_growth_ratio", "ratio",
			(to.labeledShard.total()-from.labeledShard.total())/(to.unsharded.total()-from.unsharded.total()),
			fmt.Sprintf("shard_heap_ratio without fixed costs: growth from %d to %d tenants", small.tenants, large.tenants)))
	}
	for _, name := range programNames {
		all = append(all, bench.Plain(metricName(name, "shard_heap_ratio"), "ratio", to.labeledShard[name]/to.unsharded[name],
			fmt.Sprintf("%.1f MiB of %.1f MiB", to.labeledShard[name]/mib, to.unsharded[name]/mib)))
	}
	return all
}
