package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/year/load"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/sizetable"
)

// begin is a Monday, so that the year ends before the next one's March and has one Christmas. The warm-up comes before it.
var begin = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

const (
	warmUp = 14 // days: etcd's maintenance window comes twice, and VPA's history is eight days long
	perDay = 24 * perHour
)

func (o *options) check() error {
	switch {
	case o.tenants < 1:
		return fmt.Errorf("-tenants is %d: write how many there are, at least 1", o.tenants)
	case o.days < 1:
		return fmt.Errorf("-days is %d: write for how many days the fleet is judged, at least 1", o.days)
	case o.every < load.Step:
		return fmt.Errorf("-recommend-every is %s: write a time from %s on, for needs change no sooner", o.every, load.Step)
	}
	return nil
}

func newWorld(o options) (*world, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	table, err := sizetable.Default()
	if err != nil {
		return nil, err
	}
	w := &world{options: o, begin: begin.AddDate(0, 0, -warmUp), warmUp: warmUp * perDay, steps: (warmUp + o.days) * perDay, table: table}
	policies := []named{policyOf("ours", defaults()), policyOf("ours, no follow", withoutFollow())}
	for _, file := range o.policies {
		spec, err := readPolicy(file)
		if err != nil {
			return nil, err
		}
		policies = append(policies, policyOf("ours, "+strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)), spec))
	}
	w.entrants = entrants(policies, o.frontier)
	return w, nil
}

func policyOf(name string, spec *v1alpha1.ClusterScalerSpec) named {
	p, layers := named{name: name}, policy.For(plan.Defaults(), &v1alpha1.ClusterScaler{Spec: *spec}, nil)
	for c, component := range load.Names {
		p.of[c] = layers.Of(component).Policy
	}
	return p
}

// defaults of the product, with all switched on that makes something smaller.
func defaults() *v1alpha1.ClusterScalerSpec {
	spec := &v1alpha1.ClusterScalerSpec{}
	spec.Mode.Down, spec.Defaults.Follow.Enabled = v1alpha1.ModeAuto, ptr.To(true)
	return spec
}

// withoutFollow differs from the product's defaults only in that it scales down.
func withoutFollow() *v1alpha1.ClusterScalerSpec {
	spec := &v1alpha1.ClusterScalerSpec{}
	spec.Mode.Down = v1alpha1.ModeAuto
	return spec
}

func readPolicy(file string) (*v1alpha1.ClusterScalerSpec, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("-policy: %w", err)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, fmt.Errorf("-policy %s is empty: write the spec of a ClusterScaler, such as defaults: {scaleDown: {belowPercent: 50}}", file)
	}
	spec := defaults()
	if err := yaml.UnmarshalStrict(text, spec); err != nil {
		return nil, fmt.Errorf("-policy %s: %w; write the spec of a ClusterScaler, without apiVersion, kind and metadata", file, err)
	}
	return spec, nil
}

// fleet of the seed, before its first step.
func (w *world) fleet() []*tenant {
	all := make([]*tenant, w.tenants)
	for i := range all {
		all[i] = &tenant{number: i, load: load.New(w.seed, i, w.begin, w.steps)}
	}
	return all
}

func run(o options) error {
	if o.traces != "" {
		return compareShapes(os.Stdout, o.traces, o.seed)
	}
	w, err := newWorld(o)
	if err != nil {
		return err
	}
	fmt.Printf("seed %d: %d tenants for %d days\n", o.seed, o.tenants, o.days)
	began := time.Now()
	tenants := w.fleet()
	pictures := choose(w, tenants)
	w.run(tenants, progress(w, began))
	fmt.Printf("it took %s\n", time.Since(began).Round(time.Second))
	total := sumUp(w, tenants)
	name := "year"
	if o.guaranteed {
		name = "year-guaranteed"
	}
	if err := bench.Write(os.Stdout, o.out, name, total.rows(o)); err != nil {
		return err
	}
	total.explain(os.Stdout)
	if err := writeSizes(o.out, name, pictures, total.names); err != nil {
		return err
	}
	return total.writeFrontier(o.out, name)
}

// progress is told every tenth of the way.
func progress(w *world, began time.Time) func(hour int) {
	hours := w.steps / perHour
	return func(hour int) {
		if hour*10/hours > (hour-1)*10/hours {
			fmt.Fprintf(os.Stderr, "%3d %% after %s\n", hour*100/hours, time.Since(began).Round(time.Second))
		}
	}
}
