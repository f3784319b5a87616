package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

const (
	aimDecideNanoseconds = 50_000
	aimP50Seconds        = 1.5
	aimP99Seconds        = 4
)

// A list storm has this many objects of this size, and this many clients that list them repeatedly.
const (
	stormObjects = 1000
	objectBytes  = 50_000
	stormClients = 8
)

// measureDecide benchmarks one decision about a component that was just OOM-killed, and one about an idle component.
func (b *benchmark) measureDecide(context.Context) ([]bench.Row, error) {
	o, p := observedAfterKill(), plan.Defaults()
	decide := func(b *testing.B) {
		for b.Loop() {
			plan.Decide(&o, &p)
		}
	}
	killed := testing.Benchmark(decide)
	o.Kills = nil
	idle := testing.Benchmark(decide)
	return []bench.Row{
		bench.AtMost("decide_ns", "ns", float64(killed.NsPerOp()), aimDecideNanoseconds, "one component with 3 pods and 60 samples each, just killed"),
		bench.Plain("decide_rest_ns", "ns", float64(idle.NsPerOp()), "the same at rest"),
		bench.Plain("decide_allocs", "", float64(killed.AllocsPerOp()), fmt.Sprintf("%d at rest", idle.AllocsPerOp())),
	}, nil
}

// observedAfterKill returns a component with three pods, one of which was OOM-killed.
func observedAfterKill() model.Observed {
	now := time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)
	size := model.Size{Requests: model.Amounts{CPU: 100, Memory: 256 << 20}, Limits: model.Amounts{Memory: 512 << 20}}
	o := model.Observed{Now: now, Component: "etcd", Quorum: true, Size: size, Nodes: []model.Node{
		{Name: "node-1", Allocatable: model.Amounts{CPU: 16_000, Memory: 64 << 30}, Free: model.Amounts{CPU: 8_000, Memory: 32 << 30}},
	}}
	for i := range 3 {
		pod := model.Pod{Name: fmt.Sprintf("etcd-%d", i), Node: "node-1", Size: size, Actual: size, Running: true, Ready: true}
		for j := range 60 {
			pod.Usage = append(pod.Usage, model.Sample{At: now.Add(time.Duration(j-60) * 15 * time.Second), CPU: 50, Memory: int64(200+j%7) << 20})
		}
		o.Pods = append(o.Pods, pod)
	}
	o.Kills = []model.Kill{{Pod: "etcd-1", Container: "one", At: now.Add(-time.Second), Limit: 512 << 20}}
	return o
}

// measureRecovery measures the time from an OOM kill to a larger limit. A small growth factor provokes many kills, and
// does not affect that time.
func (b *benchmark) measureRecovery(ctx context.Context) ([]bench.Row, error) {
	var rows []bench.Row
	for _, target := range []load.Target{load.Etcd, load.APIServer} {
		seconds, err := b.collectRecoveries(ctx, target)
		if err != nil {
			return nil, err
		}
		name := map[load.Target]string{load.Etcd: "etcd", load.APIServer: "apiserver"}[target]
		how := fmt.Sprintf("%d OOM kills at factor 110; from the kill until a process runs with a larger cgroup limit", len(seconds))
		rows = append(rows,
			bench.AtMost(name+"_oom_to_running_p50_seconds", "s", bench.Percentile(seconds, 50), aimP50Seconds, how),
			bench.AtMost(name+"_oom_to_running_p99_seconds", "s", bench.Percentile(seconds, 99), aimP99Seconds, "the same kills; with 20 of them, the slowest"))
	}
	return rows, nil
}

// manyKillsPolicy adds only 10% after a kill, and disables scaling by utilization.
const manyKillsPolicy = `{defaults: {estimators: {oom: {factorsPercent: [110]}, utilization: {enabled: false}}}}`

// collectRecoveries runs storms against new tenants until it has seen enough recoveries.
func (b *benchmark) collectRecoveries(ctx context.Context, target load.Target) (seconds []float64, err error) {
	for attempt := 1; len(seconds) < b.o.kills; attempt++ {
		t, err := b.newTenant(ctx, fmt.Sprintf("reaction-%d", attempt), manyKillsPolicy)
		if err != nil {
			return nil, err
		}
		recoveries, err := t.collectRecoveries(ctx, target, b.o.kills-len(seconds))
		if err != nil {
			return nil, err
		}
		if len(recoveries) == 0 {
			return nil, fmt.Errorf("a storm has not killed %s at all", target)
		}
		seconds = append(seconds, recoveries...)
		fmt.Printf("%s: %d of %d recoveries: %.2f s\n", target, len(seconds), b.o.kills, recoveries)
		if err := t.remove(ctx); err != nil {
			return nil, err
		}
	}
	return seconds, nil
}

// collectRecoveries runs a storm until it has seen enough recoveries, or the kills stop.
func (t *tenant) collectRecoveries(ctx context.Context, target load.Target, enough int) (seconds []float64, err error) {
	w, end := t.watch(ctx, string(target))
	if err := load.Fill(ctx, t.config, target, stormObjects, objectBytes); err != nil {
		return nil, err
	}
	stormCtx, cancel := context.WithTimeout(ctx, t.b.o.limit)
	defer cancel()
	if _, err := load.Storm(stormCtx, t.config, target, 2*stormClients); err != nil {
		return nil, err
	}
	for lastKill := time.Now(); stormCtx.Err() == nil && !w.hasRecovered(enough) && time.Since(lastKill) < stablePeriod; {
		time.Sleep(time.Second)
		if all := w.seen(); len(all) > 0 {
			lastKill = all[len(all)-1].at
		}
	}
	cancel()
	return recoverySeconds(end()), nil
}

// shortWindowsPolicy boosts a busy API server within a minute. Without abovePercent, a boost would also need a busy
// node.
const shortWindowsPolicy = `{defaults: {sources: {cpu: {abovePercent: 80, for: 15s}}, cooldown: {up: 15s}}}`

// measureResize provokes an in-place CPU resize, and counts restarts and failed requests.
func (b *benchmark) measureResize(ctx context.Context) ([]bench.Row, error) {
	t, err := b.newTenant(ctx, "growth", shortWindowsPolicy)
	if err != nil {
		return nil, err
	}
	before, err := t.restartCounts(ctx)
	if err != nil {
		return nil, err
	}
	p := probe(ctx, t.config)
	if err := load.Fill(ctx, t.config, load.APIServer, 100, 10_000); err != nil {
		return nil, err
	}
	stormCtx, cancel := context.WithTimeout(ctx, b.o.limit)
	defer cancel()
	if _, err := load.Storm(stormCtx, t.config, load.APIServer, 1); err != nil {
		return nil, err
	}
	grown := t.awaitGrowth(stormCtx)
	cancel()
	failed, sent := p.end()
	after, err := t.restartCounts(ctx)
	if err != nil {
		return nil, err
	}
	if grown == "" {
		return nil, fmt.Errorf("the API server's CPU request did not grow within %s", b.o.limit)
	}
	how := fmt.Sprintf("CPU request grown to %s; %d requests of a constant prober", grown, sent)
	return []bench.Row{
		bench.AtMost("inplace_restarts", "", float64(restarts(before, after)), 0, how),
		bench.AtMost("inplace_failed_requests", "", float64(failed), 0, "of the prober, without retries"),
	}, t.remove(ctx)
}

// restartCounts returns the restart count of each pod.
func (t *tenant) restartCounts(ctx context.Context) (map[types.UID]int32, error) {
	pods, err := t.listPods(ctx, nil)
	if err != nil {
		return nil, err
	}
	all := map[types.UID]int32{}
	for _, p := range pods {
		for _, s := range p.Status.ContainerStatuses {
			all[p.UID] += s.RestartCount
		}
	}
	return all, nil
}

// restarts counts container restarts and replaced pods.
func restarts(before, after map[types.UID]int32) (n int32) {
	for uid, count := range after {
		if earlier, existed := before[uid]; existed {
			n += count - earlier
		} else {
			n++
		}
	}
	return n
}

// awaitGrowth waits until an API server runs with more than its initial 100m of CPU, and returns that request. It
// returns "" if the context ends first.
func (t *tenant) awaitGrowth(ctx context.Context) string {
	for ctx.Err() == nil {
		time.Sleep(time.Second)
		pods, err := t.listPods(ctx, client.MatchingLabels{v1alpha1.ComponentLabel: "kube-apiserver"})
		if err != nil {
			continue
		}
		for _, p := range pods {
			for _, s := range p.Status.ContainerStatuses {
				if s.Resources != nil && s.Resources.Requests.Cpu().MilliValue() > 100 {
					return s.Resources.Requests.Cpu().String()
				}
			}
		}
	}
	return ""
}
