package main

import (
	"context"
	"fmt"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/internal/stormrig"
	"github.com/metapilot/metapilot/e2e/load"
)

const (
	stormLength = 15 * time.Second
	// bystanderTimeout limits a bystander's request, and is also the latency that a failed request counts with.
	bystanderTimeout = 5 * time.Second
)

// stormResult is the effect of one storm on a tenant. The bystander is a client that sends small requests meanwhile.
type stormResult struct {
	kills          int
	p99            float64 // of the bystander, in milliseconds
	served, failed int64
}

// stormRows runs each storm against tenants of the default size, which no ClusterScaler enlarges.
func stormRows(ctx context.Context) ([]bench.Row, error) {
	rig, err := stormrig.Open(ctx, "bench-overload")
	if err != nil {
		return []bench.Row{{Metric: "storms_with_oom_kill", Unit: "storms", Aim: "<= 0", How: "not measured: " + err.Error()}}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Minute)
	defer cancel()
	if err := rig.Reset(ctx); err != nil {
		return nil, err
	}
	idle, protected, err := runStorms(ctx, &stormTenant{rig: rig, name: "protected"}, "apiGateway: {}")
	if err != nil {
		return nil, err
	}
	bareIdle, bare, err := runStorms(ctx, &stormTenant{rig: rig, name: "unprotected"})
	if err != nil {
		return nil, err
	}
	kills, storms := sumKills(protected)
	bareKills, bareStorms := sumKills(bare)
	how := fmt.Sprintf("%d storms of %s, on a tenant with apiGateway: {}", len(protected), stormLength)
	rows := []bench.Row{
		bench.AtMost("storms_with_oom_kill", "storms", storms, 0, how).Beside("unprotected", bareStorms),
		bench.AtMost("protected_storm_oom_kills", "kills", kills, 0, how).Beside("unprotected", bareKills),
	}
	for i, r := range protected {
		how := fmt.Sprintf("p99 of a GET: %.1f ms, and %.1f ms idle; %d of the storm's requests served and %d not; %d OOM kills "+
			"without the gateway", r.p99, idle, r.served, r.failed, bare[i].kills)
		rows = append(rows, bench.AtMost("bystander_p99_ratio_"+load.Patterns[i].Name, "ratio", r.p99/idle, 2, how).
			Beside("unprotected", bare[i].p99/bareIdle))
	}
	return rows, nil
}

func sumKills(results []stormResult) (kills, storms float64) {
	for _, r := range results {
		kills, storms = kills+float64(r.kills), storms+float64(min(r.kills, 1))
	}
	return kills, storms
}

// runStorms returns the bystander's idle p99, and a result for each pattern.
func runStorms(ctx context.Context, t *stormTenant, fields ...string) (idle float64, results []stormResult, err error) {
	defer t.delete(context.WithoutCancel(ctx))
	if err := t.create(ctx, fields...); err != nil {
		return 0, nil, err
	}
	idle = t.bystanderP99(ctx)
	for _, pattern := range load.Patterns {
		r, err := t.runStorm(ctx, pattern)
		if err != nil {
			return 0, nil, fmt.Errorf("storm %s on tenant %s: %w", pattern.Name, t.name, err)
		}
		fmt.Printf("%s, %s: %+v; idle p99 %.1f\n", t.name, pattern.Name, r, idle)
		results = append(results, r)
	}
	return idle, results, nil
}

func (t *stormTenant) runStorm(ctx context.Context, pattern load.Pattern) (r stormResult, err error) {
	stormCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	counts, err := pattern.Start(stormCtx, t.users...)
	if err != nil {
		return r, err
	}
	r.p99 = t.bystanderP99(ctx)
	r.served, r.failed = counts.Answered.Load(), counts.Failed.Load()
	cancel()
	r.kills, err = t.settle(ctx)
	return r, err
}

func (t *stormTenant) bystanderP99(ctx context.Context) float64 {
	var latencies []float64
	for end := time.Now().Add(stormLength); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		bounded, cancel := context.WithTimeout(ctx, bystanderTimeout)
		latency, err := t.admin.get(bounded, smallObject)
		cancel()
		if err != nil {
			latency = float64(bystanderTimeout.Milliseconds())
		}
		latencies = append(latencies, latency)
	}
	return bench.Percentile(latencies, 99)
}
