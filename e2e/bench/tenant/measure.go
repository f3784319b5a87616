package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
)

// benchmark compares a tenant of the checkout (current) with one of an earlier release on the local meta cluster.
type benchmark struct {
	options
	c        *cluster.Cluster
	meta     *kubernetes.Clientset
	checkout string

	current, release contender
	// empty is what the kubelets and the controllers use without a tenant.
	empty usage
	rows  []bench.Row
}

func (o options) check() error {
	if o.runs < 1 || o.window < 2*samplePeriod {
		return fmt.Errorf("-runs must be at least 1, and -window at least %s", 2*samplePeriod)
	}
	for name := range strings.SplitSeq(o.parts, ",") {
		if !slices.Contains(allParts, name) {
			return fmt.Errorf("-parts has %q; the parts are %v", name, allParts)
		}
	}
	if _, err := os.Stat(filepath.Join(o.peer, "charts", "kamaji")); o.peer != "" && (err != nil || !filepath.IsAbs(o.peer)) {
		return fmt.Errorf("-peer %s is not the absolute path of a Kamaji checkout", o.peer)
	}
	return nil
}

// measure runs the benchmark. After an error, it still writes the rows that it has measured so far.
func measure(ctx context.Context, o options) (err error) {
	if err := o.check(); err != nil {
		return err
	}
	b := &benchmark{options: o}
	if b.checkout, err = component.Checkout(); err != nil {
		return err
	}
	if b.c, err = cluster.OpenOwn(); err != nil {
		return err
	}
	if b.meta, err = b.c.Client(); err != nil {
		return err
	}
	if len(b.c.Nodes) < 2 {
		return errors.New("the meta cluster needs two nodes, one for each tenant")
	}
	b.current, b.release = shard("current", b.c.Nodes[0]), shard(releaseCommit[:8], b.c.Nodes[1])
	if err = b.compare(ctx); err == nil && o.fleet {
		err = b.measureFleet(ctx)
	}
	if len(b.rows) == 0 {
		return err
	}
	return errors.Join(err, bench.Write(os.Stdout, filepath.Join(b.checkout, "bench"), "tenant", b.rows))
}

// compare runs the selected comparisons, and restores the usual installation afterwards.
func (b *benchmark) compare(ctx context.Context) (err error) {
	defer func() {
		ctx := context.WithoutCancel(ctx)
		err = errors.Join(err, b.deleteTenants(ctx), install.Run(ctx, b.c, progress.New(os.Stderr)))
	}()
	parts := map[string]func(context.Context) error{"create": b.compareCreation, "default": b.compareDefault, "production": b.compareProduction}
	steps := []func(context.Context) error{b.installShards, b.measureEmpty}
	for name := range strings.SplitSeq(b.parts, ",") {
		steps = append(steps, parts[name])
	}
	for _, step := range append(steps, b.compareKamaji) {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (b *benchmark) add(rows ...bench.Row) { b.rows = append(b.rows, rows...) }

func (b *benchmark) compareCreation(ctx context.Context) error {
	var seconds [2][]float64
	for range b.runs {
		for i, c := range []contender{b.current, b.release} {
			took, err := b.create(ctx, c.manifest(""))
			if err != nil {
				return err
			}
			fmt.Printf("%s: Ready after %.1f s\n", c.name, took.Seconds())
			seconds[i] = append(seconds[i], took.Seconds())
			if err := b.deleteTenants(ctx); err != nil {
				return err
			}
		}
	}
	ours, theirs := bench.Median(seconds[0]), bench.Median(seconds[1])
	b.add(
		bench.AtMost("create_ratio", "x", ours/theirs, 0.7, "of the medians"),
		bench.AtMost("create_p50_seconds", "s", ours, 15, fmt.Sprintf("kubectl apply to Ready, median of %d", b.runs)).
			Beside(b.release.name, theirs),
		bench.Plain("create_max_seconds", "s", slices.Max(seconds[0]), "the slowest").Beside(b.release.name, slices.Max(seconds[1])),
	)
	return nil
}

func (b *benchmark) measureEmpty(ctx context.Context) (err error) {
	fmt.Println("measuring the kubelets and the controllers without tenants")
	b.empty, err = b.measureUsage(ctx, b.settle/2, b.window/2)
	return err
}

func (b *benchmark) compareDefault(ctx context.Context) error {
	ours, theirs, err := b.compareIdle(ctx, "")
	if err != nil {
		return err
	}
	b.add(
		bench.AtMost("idle_cpu_ratio", "x", ours.pods.millicores/theirs.pods.millicores, 0.55, "the tenant's pods, with all checks running"),
		bench.AtMost("idle_memory_ratio", "x", ours.pods.mib/theirs.pods.mib, 0.85, "their mean working set"),
	)
	b.add(costRows("idle_", ours, b.release.name, theirs)...)
	return errors.Join(b.compareLatency(ctx), b.deleteTenants(ctx))
}

func (b *benchmark) compareProduction(ctx context.Context) error {
	ours, theirs, err := b.compareIdle(ctx, productionSpec)
	if err != nil {
		return err
	}
	b.add(bench.AtMost("production_idle_cpu_ratio", "x", ours.pods.millicores/theirs.pods.millicores, 0.6,
		"the production set's pods, without the backup"))
	b.add(costRows("production_idle_", ours, b.release.name, theirs)...)
	return b.deleteTenants(ctx)
}

// compareIdle creates a tenant of each version, and measures their idle cost. It leaves both running.
func (b *benchmark) compareIdle(ctx context.Context, spec string) (ours, theirs cost, _ error) {
	if err := b.createScaled(ctx, spec, b.current, b.release); err != nil {
		return ours, theirs, err
	}
	return b.measureCosts(ctx, b.release)
}
