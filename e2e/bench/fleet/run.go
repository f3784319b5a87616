package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/internal/controlplane"
	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/internal/sleep"
)

// sizeResult holds the results for one fleet size. A sweep is one reconcile of every tenant.
type sizeResult struct {
	tenants          int
	firstSweep       time.Duration // from the scaler's start until every tenant has a status
	sweeps           []float64     // seconds from a policy change until every tenant is reconciled
	rss, peak        float64       // MiB
	cores            float64
	oomLatencies     []float64          // seconds from each OOM kill until spec.sizing changes
	idleRequests     map[string]float64 // idle requests per second, by verb and resource
	unpaginatedLists map[string]int
	usageLists       int // requests to the metrics API
	idleDuration     time.Duration
	scrapes          float64 // successful scrapes of components
}

// run measures one fleet size.
type run struct {
	*metaCluster
	opts    options
	tenants int
	scaler  *scaler
	result  sizeResult
}

// These are the WorkloadProfiles of each tenant, and the workload-recommender's rate limit for writing them.
const profilesPerTenant, profileWritesPerSecond = 4, 50

// sweepCount is how many times the reconcile of all tenants is measured. The median is reported.
const sweepCount = 5

// measureOne measures one size on an API server of its own.
func measureOne(ctx context.Context, o options, binary string, tenants int) (f sizeResult, err error) {
	p := &metaCluster{}
	p.Plane, err = controlplane.New()
	if err != nil {
		return f, err
	}
	warn := func(err error) {
		if err != nil { // The results are still valid.
			fmt.Fprintf(os.Stderr, "bench-fleet: %d tenants: cleaning up: %v\n", tenants, err)
		}
	}
	defer func() { warn(p.Stop()) }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := p.start(); err != nil {
		return f, err
	}
	addresses, err := p.serveTenants(ctx)
	if err != nil {
		return f, err
	}
	if err := errors.Join(p.install(ctx), p.load(ctx, tenants, o.records, addresses)); err != nil {
		return f, err
	}
	if err := p.ServeMetricsAPI(ctx, metricsAPI{tenants}.listPods); err != nil {
		return f, err
	}
	r := &run{metaCluster: p, opts: o, tenants: tenants, result: sizeResult{tenants: tenants}}
	r.scaler, err = r.startScaler(binary)
	if err != nil {
		return f, err
	}
	defer func() { warn(r.scaler.Terminate(30 * time.Second)) }()
	for _, step := range []func(context.Context) error{
		r.startNeighbours, r.startProfileWriter, r.awaitFirstSweep, r.awaitProbes, r.measureSweeps, r.measureIdle, r.measureKills, r.countLists,
	} {
		if err := step(ctx); err != nil {
			return f, err
		}
	}
	return r.result, nil
}

// startProfileWriter keeps the profiles fresh, because a stale one blocks scale-down.
func (r *run) startProfileWriter(ctx context.Context) error {
	if r.opts.profileWriteInterval > 0 {
		go func() {
			if err := r.writeProfiles(ctx, r.tenants, max(r.opts.profileWriteInterval, profilesPerTenant*time.Duration(r.tenants)*time.Second/profileWritesPerSecond)); err != nil {
				panic(err) // The results would be invalid.
			}
		}()
	}
	return nil
}

// awaitFirstSweep waits until every tenant has been reconciled once.
func (r *run) awaitFirstSweep(ctx context.Context) error {
	at, err := r.awaitSweep(ctx, 0)
	if err != nil {
		return err
	}
	r.result.firstSweep = at.Sub(r.scaler.started)
	fmt.Printf("%d tenants: all reconciled %.1f s after the start; settling for %s\n", r.tenants, r.result.firstSweep.Seconds(), r.opts.settle)
	return sleep.For(ctx, r.opts.settle)
}

// awaitProbes waits until every tenant has been probed. Until then the scaler blocks scale-down and has not read all
// Secrets, so it has less to do.
func (r *run) awaitProbes(ctx context.Context) error {
	for deadline := time.Now().Add(fleetTimeout); time.Now().Before(deadline); {
		unprobed, err := r.scaler.metric(ctx, "metapilot_scaler_probe_unknown")
		if err != nil {
			return err
		}
		if unprobed == 0 {
			return sleep.For(ctx, r.opts.settle)
		}
		if err := sleep.For(ctx, 5*time.Second); err != nil {
			return err
		}
	}
	return fmt.Errorf("not all of %d tenants have answered their probe within %s", r.tenants, fleetTimeout)
}

// fleetTimeout limits the wait for all tenants to be reconciled or probed.
const fleetTimeout = 30 * time.Minute

// idleRate is the number of reconciles per second below which a sweep, which does about 400, counts as finished.
const idleRate = 250

// awaitSweep waits until the reconcile count has grown by the number of tenants, the workqueue is empty, and the rate has
// dropped. The count alone is not enough, because some tenants are reconciled twice.
func (r *run) awaitSweep(ctx context.Context, before float64) (time.Time, error) {
	lastCount := before
	for deadline := time.Now().Add(fleetTimeout); time.Now().Before(deadline); {
		count, queueDepth, err := r.scaler.reconciles(ctx)
		if err == nil && queueDepth == 0 && count >= before+float64(r.tenants) && count < lastCount+idleRate {
			return time.Now(), nil
		}
		lastCount = count
		if err := sleep.For(ctx, time.Second); err != nil { // Each scrape makes the scaler read all ClusterScalers.
			return time.Time{}, err
		}
		if _, err := r.scaler.Usage(); err != nil {
			return time.Time{}, err
		}
	}
	return time.Time{}, fmt.Errorf("not all of %d tenants were reconciled within %s", r.tenants, fleetTimeout)
}

// measureSweeps measures the time from a policy change until every tenant is reconciled.
func (r *run) measureSweeps(ctx context.Context) error {
	for i := range sweepCount {
		before, _, err := r.scaler.reconciles(ctx)
		if err != nil {
			return err
		}
		changed := time.Now()
		if err := r.touchPolicy(ctx, i); err != nil {
			return err
		}
		done, err := r.awaitSweep(ctx, before)
		if err != nil {
			return err
		}
		r.result.sweeps = append(r.result.sweeps, done.Sub(changed).Seconds())
	}
	fmt.Printf("%d tenants: sweeps of %.2f s\n", r.tenants, r.result.sweeps)
	return nil
}

// touchPolicy makes the scaler reconcile all tenants, by a change to the ScalingPolicy that affects no decision.
func (p *metaCluster) touchPolicy(ctx context.Context, priority int) error {
	policy := &v1alpha1.ScalingPolicy{Namespace: v1alpha1.SystemNamespace, Name: "fleet"}
	_, err := controllerutil.CreateOrPatch(ctx, p.Client, policy, func() error {
		policy.Spec.Priority = int32(priority)
		return nil
	})
	return err
}

// scrapeInterval is how often the scaler's /metrics is read, as a typical Prometheus would.
const scrapeInterval = 30 * time.Second

// measureIdle measures the scaler while only usage and profiles change.
func (r *run) measureIdle(ctx context.Context) error {
	before, err := r.scaler.Usage()
	if err != nil {
		return err
	}
	current := before
	for until := before.At.Add(r.opts.idleDuration); current.At.Before(until); {
		if err := sleep.For(ctx, time.Second); err != nil {
			return err
		}
		last := current.At
		if current, err = r.scaler.Usage(); err != nil {
			return err
		}
		r.result.rss = max(r.result.rss, current.RSSMiB)
		if last.Sub(before.At)/scrapeInterval != current.At.Sub(before.At)/scrapeInterval {
			r.result.scrapes, err = r.scaler.metric(ctx, "metapilot_scaler_questions_total", `source="programs"`, `result="answered"`)
			if err != nil {
				return err
			}
		}
	}
	elapsed := current.At.Sub(before.At)
	r.result.peak, r.result.idleDuration = current.PeakMiB, elapsed
	r.result.cores = (current.CPUSeconds - before.CPUSeconds) / elapsed.Seconds()
	all, err := r.requests()
	if err != nil {
		return err
	}
	r.result.idleRequests = map[string]float64{}
	for what, n := range countRequests(all, before.At, current.At) {
		r.result.idleRequests[what] = float64(n) / elapsed.Seconds()
	}
	fmt.Printf("%d tenants: idle at %.0f MiB (peak %.0f), %.3f cores, %.0f scrapes, requests per second: %v\n",
		r.tenants, r.result.rss, current.PeakMiB, r.result.cores, r.result.scrapes, r.result.idleRequests)
	if r.opts.debugDir != "" {
		return process.SaveProfiles(ctx, r.scaler.pprof, fmt.Sprintf("%s/rest-%d", r.opts.debugDir, r.tenants))
	}
	return nil
}

func (r *run) measureKills(ctx context.Context) (err error) {
	sweep := time.Duration(bench.Median(r.result.sweeps) * float64(time.Second))
	if r.opts.debugDir != "" {
		go func() {
			if err := process.SaveProfiles(ctx, r.scaler.pprof, fmt.Sprintf("%s/kills-%d", r.opts.debugDir, r.tenants)); err != nil {
				fmt.Fprintf(os.Stderr, "bench-fleet: %d tenants: profiling during the kills: %v\n", r.tenants, err)
			}
		}()
	}
	r.result.oomLatencies, err = r.simulateOOMKills(ctx, r.opts.kills, sweep)
	if err == nil {
		fmt.Printf("%d tenants: %d kills, sizes written after %.2f s (median), %.2f s (p99)\n",
			r.tenants, len(r.result.oomLatencies), bench.Median(r.result.oomLatencies), bench.Percentile(r.result.oomLatencies, 99))
	}
	return err
}

// countLists finds the scaler's unpaginated lists in the audit log.
func (r *run) countLists(context.Context) error {
	all, err := r.requests()
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return errors.New("the audit log has no request of the cluster-scaler")
	}
	r.result.unpaginatedLists, r.result.usageLists = countUnpaginatedLists(all)
	return nil
}
