package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/internal/controlplane"
)

// figures of one size.
type figures struct {
	tenants    int
	first      time.Duration // from the start of the program until every tenant was decided about, and its first status written
	sweeps     []float64     // seconds from a change of the fleet's policy until every tenant was decided about
	rss, peak  float64       // MiB
	cores      float64
	waits      []float64          // seconds from kills to sizes
	rest       map[string]float64 // requests in a second, by what they ask for
	unlimited  map[string]int
	usageLists int // questions to the metrics API
	restLasted time.Duration
	told       float64 // answers of tenants' programs until the end of the rest
}

// run is one size on its way.
type run struct {
	*plane
	o       options
	tenants int
	metrics *metricsAPI
	tenancy *programs
	program *program
	figures figures
}

// The workload-recommender writes so many of a tenant, and no more than so many in a second (recommender/profile/pass.go).
const profiles, profilesEach = 4, 50

// sweepsLookedAt are those whose median is told.
const sweepsLookedAt = 5

// measureOne measures one size on an API server of its own.
func measureOne(ctx context.Context, o options, binary string, tenants int) (f figures, err error) {
	p := &plane{}
	if p.Plane, err = controlplane.New(); err != nil {
		return f, err
	}
	r := &run{plane: p, o: o, tenants: tenants, figures: figures{tenants: tenants}}
	defer func() {
		if err := r.end(); err != nil { // what was measured before is true all the same
			fmt.Fprintf(os.Stderr, "bench-fleet: %d tenants: after all was measured: %v\n", tenants, err)
		}
	}()
	if err := p.start(); err != nil {
		return f, err
	}
	var how outside
	if r.tenancy, how, err = p.open(ctx); err != nil {
		return f, err
	}
	if err := errors.Join(p.install(ctx), p.load(ctx, tenants, o.records, how)); err != nil {
		return f, err
	}
	if r.metrics, err = p.serveMetrics(ctx, tenants); err != nil {
		return f, err
	}
	if r.program, err = r.startScaler(binary); err != nil {
		return f, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, part := range []func(context.Context) error{r.moveIn, r.learn, r.begin, r.probed, r.sweep, r.atRest, r.killed, r.asked} {
		if err := part(ctx); err != nil {
			return f, err
		}
	}
	return r.figures, nil
}

func (r *run) end() (problem error) {
	if r.program != nil {
		problem = r.program.Terminate(30 * time.Second)
	}
	if r.metrics != nil {
		problem = errors.Join(problem, r.metrics.stop())
	}
	if r.tenancy != nil {
		problem = errors.Join(problem, r.tenancy.stop())
	}
	return errors.Join(problem, r.plane.stop())
}

// learn has profiles written from now on, as a recommender does: of those without a sample for half an hour nothing is made smaller, and every status says so.
func (r *run) learn(ctx context.Context) error {
	if r.o.profiles > 0 {
		go func() {
			if err := r.writeProfiles(ctx, r.tenants, max(r.o.profiles, profiles*time.Duration(r.tenants)*time.Second/profilesEach)); err != nil {
				panic(err) // nothing that is measured after that means anything
			}
		}()
	}
	return nil
}

// begin waits until every tenant was decided about for the first time.
func (r *run) begin(ctx context.Context) error {
	at, err := r.decided(ctx, 0)
	if err != nil {
		return err
	}
	r.figures.first = at.Sub(r.program.started)
	fmt.Printf("%d tenants: all decided about %.1f s after the start; settling for %s\n", r.tenants, r.figures.first.Seconds(), r.o.settle)
	return wait(ctx, r.o.settle)
}

// probed waits until no tenant is unknown from outside: only then is anything made smaller, and all Secrets are read. Sweeps and kills before that have less to do.
func (r *run) probed(ctx context.Context) error {
	for deadline := time.Now().Add(longest); time.Now().Before(deadline); {
		unknown, err := r.program.metric(ctx, "metapilot_scaler_probe_unknown")
		if err != nil {
			return err
		}
		if unknown == 0 {
			return wait(ctx, r.o.settle)
		}
		if err := wait(ctx, 5*time.Second); err != nil {
			return err
		}
	}
	return fmt.Errorf("not all of %d tenants have answered their probe within %s", r.tenants, longest)
}

// longest that all tenants may take to be decided about, or to be asked from outside.
const longest = 30 * time.Minute

// calm is how many looks in a second are no sweep: while one lasts there are 400 (scaler/mapping.go), and at rest far fewer.
const calm = 250

// decided waits until as many decisions as there are tenants have ended after so many, no tenant waits for one, and a second has had few: some are decided about
// more often.
func (r *run) decided(ctx context.Context, before float64) (time.Time, error) {
	last := before
	for deadline := time.Now().Add(longest); time.Now().Before(deadline); {
		n, waiting, err := r.program.reconciles(ctx)
		if err == nil && waiting == 0 && n >= before+float64(r.tenants) && n < last+calm {
			return time.Now(), nil
		}
		last = n
		if err := wait(ctx, time.Second); err != nil { // each question has the scaler read all ClusterScalers
			return time.Time{}, err
		}
		if _, err := r.program.Usage(); err != nil {
			return time.Time{}, err
		}
	}
	return time.Time{}, fmt.Errorf("not all of %d tenants were decided about within %s", r.tenants, longest)
}

// sweep measures from a change of the fleet's policy, which has every tenant looked at, until all of them were decided about.
func (r *run) sweep(ctx context.Context) error {
	for i := range sweepsLookedAt {
		before, _, err := r.program.reconciles(ctx)
		if err != nil {
			return err
		}
		changed := time.Now()
		if err := r.change(ctx, i); err != nil {
			return err
		}
		done, err := r.decided(ctx, before)
		if err != nil {
			return err
		}
		r.figures.sweeps = append(r.figures.sweeps, done.Sub(changed).Seconds())
	}
	fmt.Printf("%d tenants: sweeps of %.2f s\n", r.tenants, r.figures.sweeps)
	return nil
}

// change the fleet's policy in something that changes no decision.
func (p *plane) change(ctx context.Context, to int) error {
	policy := &v1alpha1.ScalingPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: "fleet"}}
	_, err := controllerutil.CreateOrPatch(ctx, p.Client, policy, func() error {
		policy.Spec.Priority = int32(to) //nolint:gosec // a few
		return nil
	})
	return err
}

// scrapes of the program's own metrics are as far apart as Prometheus' often are.
const scrapes = 30 * time.Second

// atRest looks at the program while nothing happens but that usage is read and profiles are written.
func (r *run) atRest(ctx context.Context) error {
	all, err := r.requests()
	if err != nil {
		return err
	}
	known := len(all)
	before, err := r.program.Usage()
	if err != nil {
		return err
	}
	now := before
	for until := before.At.Add(r.o.rest); now.At.Before(until); {
		if err := wait(ctx, time.Second); err != nil {
			return err
		}
		last := now.At
		if now, err = r.program.Usage(); err != nil {
			return err
		}
		r.figures.rss = max(r.figures.rss, now.RSSMiB)
		if last.Sub(before.At)/scrapes != now.At.Sub(before.At)/scrapes {
			if r.figures.told, err = r.program.metric(ctx, "metapilot_scaler_questions_total", `source="programs"`, `result="answered"`); err != nil {
				return err
			}
		}
	}
	lasted := now.At.Sub(before.At)
	r.figures.peak, r.figures.restLasted = now.PeakMiB, lasted
	r.figures.cores = (now.CPUSeconds - before.CPUSeconds) / lasted.Seconds()
	if all, err = r.requests(); err != nil {
		return err
	}
	r.figures.rest = map[string]float64{}
	for what, n := range between(all[known:], before.At, now.At) {
		r.figures.rest[what] = float64(n) / lasted.Seconds()
	}
	fmt.Printf("%d tenants: at rest %.0f MiB (most ever %.0f), %.3f cores, %.0f answers of programs, requests in a second: %v\n", r.tenants, r.figures.rss, now.PeakMiB, r.figures.cores, r.figures.told, r.figures.rest)
	if r.o.keep != "" {
		return r.program.keep(ctx, r.o.keep, fmt.Sprintf("rest-%d", r.tenants))
	}
	return nil
}

func (r *run) killed(ctx context.Context) (err error) {
	sweep := time.Duration(bench.Median(r.figures.sweeps) * float64(time.Second))
	if r.o.keep != "" {
		go func() {
			if err := r.program.keep(ctx, r.o.keep, fmt.Sprintf("kills-%d", r.tenants)); err != nil {
				fmt.Fprintf(os.Stderr, "bench-fleet: %d tenants: no profiles of the time of kills: %v\n", r.tenants, err)
			}
		}()
	}
	r.figures.waits, err = r.kills(ctx, r.o.kills, max(sweep, 100*time.Millisecond))
	if err == nil {
		fmt.Printf("%d tenants: %d kills, sizes written after %.2f s (median), %.2f s (p99)\n", r.tenants, len(r.figures.waits), bench.Median(r.figures.waits), bench.Percentile(r.figures.waits, 99))
	}
	return err
}

// asked looks at everything that the scaler has asked the API server for.
func (r *run) asked(context.Context) error {
	all, err := r.requests()
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return errors.New("the API server has written no request of the cluster-scaler down")
	}
	r.figures.unlimited, r.figures.usageLists = unlimited(all)
	return nil
}
