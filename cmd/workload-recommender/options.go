package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/program"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/profile"
	"github.com/metapilot/metapilot/recommender/source/metricsserver"
	"github.com/metapilot/metapilot/recommender/source/prometheus"
)

type options struct {
	program.Options
	profile    profile.Options
	sources    []string
	prometheus promclient.Options
	matchers   string
	window     time.Duration
	selector   string
	extraKinds []string
}

func (o *options) flagSet() *pflag.FlagSet {
	f := pflag.NewFlagSet("workload-recommender", pflag.ContinueOnError)
	f.StringVar(&o.profile.Algorithm, "algorithm", "auto",
		"Algorithm for workloads that do not specify one: "+strings.Join(estimator.Names(), ", ")+".")
	f.StringVar(&o.profile.TargetExceedance, "target-exceedance", estimator.DefaultTargetExceedance,
		"Share of time in which CPU usage may exceed the recommendation of the auto algorithm, for profiles that do "+
			"not specify one. From 0.01% to 5%.")
	f.DurationVar(&o.profile.Period, "recommender-interval", time.Minute,
		"Interval at which usage is sampled and recommendations are computed.")
	f.DurationVar(&o.profile.Save, "checkpoint-interval", 5*time.Minute,
		"Interval between checkpoints of a workload's history; extended in large fleets (by default, above 15,000 "+
			"workloads). Checkpoints are also written after an OOM kill and on shutdown.")
	f.DurationVar(&o.profile.Tell, "status-interval", 5*time.Minute,
		"Interval between status updates of a WorkloadProfile whose recommendation is unchanged; extended in large "+
			"fleets like --checkpoint-interval.")
	f.StringSliceVar(&o.sources, "source", []string{metricsserver.Name},
		"Sources of usage data, in order of precedence: "+metricsserver.Name+", "+prometheus.Name+".")
	f.StringVar(&o.selector, "workload-selector", v1alpha1.TenantLabel,
		"Label selector for the workloads that get a WorkloadProfile.")
	f.StringSliceVar(&o.extraKinds, "extra-workload-kind", nil,
		"Additional workload kinds to profile, as Kind.version.group. They must have a scale subresource.")
	program.Alias(f, "period", "recommender-interval")
	program.Alias(f, "save-period", "checkpoint-interval")
	program.Alias(f, "status-period", "status-interval")
	program.Alias(f, "other-kind", "extra-workload-kind")

	f.StringVar(&o.prometheus.URL, "prometheus-url", "",
		"URL of Prometheus, such as http://prometheus.monitoring:9090. Required for --source=prometheus.")
	f.StringVar(&o.matchers, "prometheus-matchers", "", `Label matchers added to every query, such as cluster="one".`)
	f.DurationVar(&o.window, "prometheus-window", 2*time.Minute,
		"Range over which the CPU rate and the memory peak are computed. It must cover at least two kubelet scrapes.")
	o.prometheus.BindFlags(f)
	o.Register(f, "workloads")
	o.RegisterShard(f, true, profile.ShardRules())
	return f
}

func parse(args []string) (options, error) {
	var o options
	if err := o.flagSet().Parse(args); err != nil {
		return o, err
	}
	return o, o.check()
}

func (o *options) prometheusOptions() prometheus.Options {
	p := o.prometheus
	return prometheus.Options{
		URL: p.URL, Matchers: o.matchers, Window: o.window, Timeout: p.Timeout, Tenant: p.Tenant, Header: p.Header,
		TokenFile: p.TokenFile, Username: p.Username, PasswordFile: p.PasswordFile,
		CAFile: p.CAFile, CertFile: p.CertFile, KeyFile: p.KeyFile,
	}
}

func (o *options) check() error {
	if _, known := estimator.Named(o.profile.Algorithm); !known {
		return fmt.Errorf("invalid --algorithm %q: must be one of %s", o.profile.Algorithm, strings.Join(estimator.Names(), ", "))
	}
	if _, err := estimator.ParseTargetExceedance(o.profile.TargetExceedance); err != nil {
		return fmt.Errorf("invalid --target-exceedance: %w", err)
	}
	for flag, given := range map[string]time.Duration{
		"recommender-interval": o.profile.Period, "checkpoint-interval": o.profile.Save, "status-interval": o.profile.Tell,
	} {
		if given < time.Second {
			return fmt.Errorf("invalid --%s %s: must be at least 1s", flag, given)
		}
	}
	for _, s := range o.sources {
		if s != metricsserver.Name && s != prometheus.Name {
			return fmt.Errorf("invalid --source %q: must be %s, %s or both", s, metricsserver.Name, prometheus.Name)
		}
	}
	if given := o.prometheus.URL != ""; given != slices.Contains(o.sources, prometheus.Name) {
		return fmt.Errorf("--prometheus-url and --source=%s must be set together", prometheus.Name)
	}
	return o.Check()
}

// kinds returns the workload kinds to profile, and their label selector.
func (o *options) kinds() ([]profile.Kind, labels.Selector, error) {
	selector, err := labels.Parse(o.selector)
	if err != nil {
		return nil, nil, fmt.Errorf("invalid --workload-selector %q: %w", o.selector, err)
	}
	all := slices.Clone(profile.Kinds)
	for _, other := range o.extraKinds {
		kind, _ := schema.ParseKindArg(other)
		if kind == nil {
			return nil, nil, fmt.Errorf("invalid --extra-workload-kind %q: expected Kind.version.group, such as ReplicaSet.v1.apps", other)
		}
		all = append(all, profile.ExtraKind(*kind))
	}
	return all, selector, nil
}
