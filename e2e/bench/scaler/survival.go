package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/rival"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
)

// stablePeriod is how long a tenant must go without a kill to have survived a storm.
const stablePeriod = time.Minute

// stormResult is the effect of one storm on a tenant.
type stormResult struct {
	kills     int
	down      time.Duration // total time in which requests failed
	survived  bool
	etcd, api []float64 // seconds from each kill to a larger limit
}

func (o stormResult) String() string {
	verdict := "survived"
	if !o.survived {
		verdict = "not survived"
	}
	return fmt.Sprintf("%s; %d kills, unavailable for %.0f s, larger limits of etcd after %.1f s, of the API server after %.1f s", verdict, o.kills, o.down.Seconds(), o.etcd, o.api)
}

// measureSurvival runs the same storms against Metapilot and VPA, both with their defaults.
func (b *benchmark) measureSurvival(ctx context.Context) ([]bench.Row, error) {
	ours, err := b.runStorms(ctx, "ours", "{}")
	if err != nil {
		return nil, err
	}
	var theirs []stormResult
	if b.o.vpa {
		theirs, err = b.runVPAStorms(ctx)
	}
	return rowsOf(ours, theirs, b.o), err
}

func rowsOf(ours, theirs []stormResult, o options) []bench.Row {
	how := fmt.Sprintf("mean of %d list storms, each until nothing of etcd and the API server was killed for %s, %s at most", o.storms, stablePeriod, o.limit)
	rows := []bench.Row{bench.Plain("storms_survived_percent", "%", survived(ours), "of the same; VPA v1.8.1 in mode "+o.vpaMode+" with its defaults, but minReplicas 1, for an etcd of one member")}
	if len(theirs) == 0 {
		return append(rows, bench.Plain("storm_kills", "", mean(ours, exits), how), bench.Plain("storm_unavailable_seconds", "s", mean(ours, outage), how))
	}
	rows[0] = rows[0].Beside("vpa", survived(theirs))
	return append(rows,
		bench.Less("storm_kills", "", mean(ours, exits), "vpa", mean(theirs, exits), how),
		bench.Less("storm_unavailable_seconds", "s", mean(ours, outage), "vpa", mean(theirs, outage), "the same; no answer to a small request"),
		compare("storm_etcd_kill_to_larger_limit_p50_seconds", ours, theirs, func(o stormResult) []float64 { return o.etcd }),
		compare("storm_apiserver_kill_to_larger_limit_p50_seconds", ours, theirs, func(o stormResult) []float64 { return o.api }))
}

func exits(o stormResult) float64 { return float64(o.kills) }

func outage(o stormResult) float64 { return o.down.Seconds() }

// compare returns a row with the medians of both autoscalers.
func compare(metric string, ours, theirs []stormResult, of func(stormResult) []float64) bench.Row {
	a, b := gather(ours, of), gather(theirs, of)
	if len(a) == 0 || len(b) == 0 {
		return bench.Row{Metric: metric, Unit: "s", Aim: "< vpa", How: fmt.Sprintf("%d kills of ours, %d of VPA's: nothing to compare", len(a), len(b))}
	}
	how := fmt.Sprintf("%d kills of ours, %d of VPA's; a kill without recovery counts with the time waited", len(a), len(b))
	return bench.Less(metric, "s", bench.Median(a), "vpa", bench.Median(b), how)
}

func gather(all []stormResult, of func(stormResult) []float64) (some []float64) {
	for _, o := range all {
		some = append(some, of(o)...)
	}
	return some
}

func survived(all []stormResult) float64 {
	return 100 * mean(all, func(o stormResult) float64 {
		if o.survived {
			return 1
		}
		return 0
	})
}

func mean(all []stormResult, of func(stormResult) float64) (sum float64) {
	for _, o := range all {
		sum += of(o)
	}
	return sum / float64(max(len(all), 1))
}

// runVPAStorms runs the storms with VPA in place of Metapilot.
func (b *benchmark) runVPAStorms(ctx context.Context) (done []stormResult, err error) {
	defer func() { err = errors.Join(err, rival.Remove(context.WithoutCancel(ctx), b.Cluster)) }()
	if err := rival.Install(ctx, b.Cluster, progress.New(os.Stdout)); err != nil {
		return nil, err
	}
	return b.runStorms(ctx, "vpa", "")
}

func (b *benchmark) runStorms(ctx context.Context, side, policy string) (done []stormResult, err error) {
	for i := range b.o.storms {
		o, err := b.runStorm(ctx, fmt.Sprintf("%s-%d", side, i+1), policy)
		if err != nil {
			return nil, err
		}
		fmt.Printf("%s, storm %d of %d: %s\n", side, i+1, b.o.storms, o)
		done = append(done, o)
	}
	return done, nil
}

// runStorm runs one storm against a new tenant. An empty policy selects VPA.
func (b *benchmark) runStorm(ctx context.Context, name, policy string) (o stormResult, err error) {
	t, err := b.newTenant(ctx, name, policy)
	if err != nil {
		return o, err
	}
	if err := load.Fill(ctx, t.config, load.Etcd, stormObjects, objectBytes); err != nil {
		return o, err
	}
	resumeOperator := func() error { return nil }
	if policy == "" {
		if resumeOperator, err = t.handOverToVPA(ctx); err != nil {
			return o, err
		}
	}
	o, err = t.storm(ctx)
	// The operator must be running again to remove the TenantCluster's finalizer.
	return o, errors.Join(err, resumeOperator(), t.remove(ctx))
}

// handOverToVPA attaches VPA to the tenant, and stops the master-operator, which would revert VPA's sizes. With
// in-place updates, VPA can hit kubernetes/kubernetes#138760: it resizes containers that are down, their cgroups keep
// the old limit, and they are OOM-killed forever (kubernetes/autoscaler#9829).
func (t *tenant) handOverToVPA(ctx context.Context) (resumeOperator func() error, err error) {
	for kind, name := range map[string]string{"StatefulSet": "etcd", "Deployment": "kube-apiserver"} {
		if err := rival.Attach(ctx, t.b.Cluster, rival.Mode(t.b.o.vpaMode), t.namespace, kind, name); err != nil {
			return nil, err
		}
	}
	scale := func(n string) error {
		_, err := t.b.Kubectl(context.WithoutCancel(ctx), "--namespace", "metapilot-system", "scale", "deployment/master-operator", "--replicas="+n)
		return err
	}
	return func() error { return scale("1") }, scale("0")
}

// storm lists all Events until the tenant is stable or the time is up. That kills etcd first, then the API server.
func (t *tenant) storm(ctx context.Context) (o stormResult, err error) {
	etcd, endEtcd := t.watch(ctx, "etcd")
	api, endAPI := t.watch(ctx, "kube-apiserver")
	p := probe(ctx, t.config)
	stormCtx, cancel := context.WithTimeout(ctx, t.b.o.limit)
	defer cancel()
	lists, err := load.Storm(stormCtx, t.config, load.Etcd, stormClients)
	if err != nil {
		return o, err
	}
	start := time.Now()
	for stormCtx.Err() == nil && !o.survived {
		time.Sleep(time.Second)
		o.survived = lists.Answered.Load() > 0 && time.Since(start) > stablePeriod && etcd.isStable() && api.isStable()
	}
	cancel()
	p.end()
	o.down = p.down
	killedEtcd, killedAPI := endEtcd(), endAPI()
	for _, k := range append(killedEtcd, killedAPI...) {
		o.kills += k.exits
	}
	o.etcd, o.api = recoverySeconds(killedEtcd), recoverySeconds(killedAPI)
	return o, nil
}
