package main

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// aliasOf is the annotation that names the flag an alias stands for.
const aliasOf = "alias-of"

// addAliases registers each key as a second name of the flag given by its value. Aliases stay visible in --help,
// because existing manifests use them.
func addAliases(f *pflag.FlagSet, aliases map[string]string) {
	for name, target := range aliases {
		alias := *f.Lookup(target)
		alias.Name, alias.Usage = name, "Alias for --"+target+"."
		alias.Annotations = map[string][]string{aliasOf: {target}}
		f.AddFlag(&alias)
	}
}

func (o *options) flags(f *pflag.FlagSet) {
	f.StringVar(&o.config, "config.file", "prometheus.yml", "Prometheus configuration file. Reloaded on change.")
	o.Loader = loaderFlags(f)
	f.StringVar(&o.Kept, "config.last-good-file", "",
		"File that stores the last good configuration, used when --config.file is invalid at startup. "+
			"Defaults to <leader.file>.config, or to none with --leader.lease.")
	f.StringVar(&o.lastGoodSecret, "config.last-good-secret", "",
		"Existing Secret (namespace/name) that stores the last good configuration instead of a file, "+
			"so that it outlives the pod. Needs the RBAC verbs get and patch.")
	f.StringVar(&o.listen, "web.listen-address", "127.0.0.1:9096",
		"Address of the status page and API. A non-loopback address requires a token or mTLS.")
	f.StringVar(&o.storageMode, "storage.mode", string(assign.Dedup),
		"How targets are handed over between shards: dedup (scrapes overlap; for Thanos and other deduplicating "+
			"queriers) or single (scrapes never overlap; for one shared remote storage).")
	f.StringVar(&o.Tenant, "label.tenant", "", "Target label that identifies the tenant, for --tenant.series.")
	f.StringVar(&o.Zone, "label.zone", "", "Target label that identifies the zone. Shards in that zone are preferred.")
	o.discoveryFlags(f)
	o.shardFlags(f)
	o.policyFlags(f)
	accessFlags(f, &o.access)
	addAliases(f, map[string]string{
		"config.kept":          "config.last-good-file",
		"view":                 "storage.mode",
		"discovery.patience":   "discovery.timeout",
		"discovery.shrink":     "discovery.max-removal-ratio",
		"discovery.shrink-few": "discovery.removal-allowance",
		"discovery.hold":       "discovery.removal-delay",
		"probe.patience":       "probe.timeout",
		"probe.bytes":          "probe.body-size-limit",
		"probe.default":        "probe.default-series",
		"shards.folder":        "shards.data-dir",
		"moves.cool":           "moves.cooldown",
		"shrink.load":          "scale-down.threshold",
		"shrink.hold":          "scale-down.stabilization-window",
		"shrink.retention":     "scale-down.retention",
	})
}

func (o *options) discoveryFlags(f *pflag.FlagSet) {
	f.DurationVar(&o.Patience, "discovery.timeout", time.Minute,
		"How long the first assignment waits for service discovery.")
	f.Float64Var(&o.removalDelay.Share, "discovery.max-removal-ratio", 0.3,
		"Fraction of a job's targets that may disappear at once. Larger removals wait for --discovery.removal-delay.")
	f.IntVar(&o.removalDelay.Few, "discovery.removal-allowance", 3,
		"Number of a job's targets that may always disappear at once, regardless of the ratio.")
	f.DurationVar(&o.removalDelay.For, "discovery.removal-delay", 5*time.Minute,
		"How long targets are still scraped after a large removal. Also how long a new coordinator leaves "+
			"undiscovered targets on their shards.")
	f.IntVar(&o.estimate.AtOnce, "probe.concurrency", 16, "Maximum number of concurrent size probes of new targets.")
	f.DurationVar(&o.estimate.Patience, "probe.timeout", time.Second,
		"How long a new target waits for its size probe before it is assigned with an estimate.")
	f.Int64Var(&o.estimate.Body, "probe.body-size-limit", 64<<20, "Maximum number of bytes that a size probe reads.")
	f.Float64Var(&o.estimate.Default.Series, "probe.default-series", 1000,
		"Number of series assumed for a target of unknown size.")
}

func (o *options) shardFlags(f *pflag.FlagSet) {
	f.DurationVar(&o.Look, "shards.interval", 5*time.Second, "How often the state of each sidecar is polled.")
	f.StringVar(&o.shardsFile, "shards.file", "", "YAML file that lists the shards, as in "+
		`shards: [{name: a, zone: z, replicas: ["http://10.0.0.1:9095"]}]. Reloaded on change.`)
	f.StringSliceVar(&o.statefulSets, "shards.statefulset", nil,
		"StatefulSet whose pods are the shards. Several StatefulSets are replicas of each other.")
	f.StringVar(&o.namespace, "shards.namespace", "default", "Namespace of the StatefulSets.")
	f.StringVar(&o.command, "shards.command", "",
		"Command, with arguments, that runs one shard on this host. Started once per shard; requires --shards.max.")
	f.StringVar(&o.folder, "shards.data-dir", "shards",
		"Data directory of the shards that --shards.command starts. Data is kept after a scale-down.")
	f.IntVar(&o.port, "shards.port", 9095, "Port of the sidecars, with --shards.statefulset or --shards.command.")
	f.StringVar(&o.scheme, "shards.scheme", "http", "URL scheme of the sidecars: http or https.")
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "Path to a kubeconfig. Leave empty to use the in-cluster configuration.")
	f.StringVar(&o.leaderFile, "leader.file", "",
		"Lock file for leader election on one host. Defaults to <config.file>.leader unless --leader.lease is set.")
	f.StringVar(&o.leaderLease, "leader.lease", "", "Kubernetes Lease for leader election, as namespace/name.")
}

// policyFlags registers the flags for shard capacity and target assignment. They use the planner's defaults, except
// that the number of shards is fixed unless --shards.max is set. The default of 750,000 series is what tkestack/kvass
// 0.3 plans for a shard with 8 GiB of memory.
func (o *options) policyFlags(f *pflag.FlagSet) {
	defaults := assign.Defaults()
	f.Float64Var(&o.Cap.Series, "cap.series", 750_000, "Capacity of a shard in series. 0 means unlimited.")
	f.Float64Var(&o.Cap.Samples, "cap.samples", 0, "Capacity of a shard in samples per second. 0 means unlimited.")
	f.Float64Var(&o.Cap.Bytes, "cap.bytes", 0, "Capacity of a shard in scraped bytes per second. 0 means unlimited.")
	f.Float64Var(&o.targetShare, "cap.target-ratio", 0.9,
		"Fraction of --cap.series that one target may have. It becomes the sample_limit of jobs that set none. "+
			"0 means unlimited.")
	f.IntVar(&o.Policy.Min, "shards.min", defaults.Min, "Minimum number of shards when autoscaling.")
	f.IntVar(&o.Policy.Max, "shards.max", 0, "Maximum number of shards. 0 disables shard autoscaling.")
	f.Float64Var(&o.Policy.High, "load.high", defaults.High,
		"Fraction of its capacity above which targets are moved off a shard.")
	f.Float64Var(&o.Policy.Low, "load.low", defaults.Low,
		"Fraction of its capacity to which an overloaded shard is reduced.")
	f.IntVar(&o.Policy.Moves, "moves.max", defaults.Moves,
		"Maximum number of targets moved in one planning pass. Moves off lost or overloaded shards are exempt.")
	f.DurationVar(&o.Policy.Cool, "moves.cooldown", defaults.Cool,
		"How long a moved target stays on its shard, unless that shard is lost or overloaded.")
	f.Float64Var(&o.Policy.Shrink, "scale-down.threshold", defaults.Shrink,
		"A shard is removed if the others would stay below this fraction of their capacity.")
	f.DurationVar(&o.Policy.Hold, "scale-down.stabilization-window", defaults.Hold,
		"How long the load must stay below --scale-down.threshold before a shard is drained.")
	f.DurationVar(&o.Retention, "scale-down.retention", 15*24*time.Hour,
		"How long a drained Prometheus keeps running to serve queries. Match its --storage.tsdb.retention.time.")
	f.Float64Var(&o.Policy.Budget, "tenant.series", defaults.Budget,
		"Series budget of each tenant. Targets over the budget go to quarantine shards. 0 means unlimited.")
}

func loaderFlags(f *pflag.FlagSet) *config.Loader {
	loader := &config.Loader{}
	f.BoolVar(&loader.ExpandEnv, "config.expand-env", false,
		"Replace $(NAME) in --config.file with environment variables. Always on if the file is compressed with gzip, "+
			"as that of the Prometheus Operator is.")
	f.StringArrayVar(&loader.ScrapeConfigFiles, "config.scrape-config-files", nil,
		"Glob pattern to use as scrape_config_files, for a generated --config.file that has none. Repeatable.")
	return loader
}

func accessFlags(f *pflag.FlagSet, a *wire.Access) {
	f.StringVar(&a.TokenFile, "access.token-file", "",
		"File with the bearer token shared by coordinators, sidecars and clients.")
	f.StringVar(&a.CertFile, "access.cert-file", "", "TLS certificate (PEM), used for serving and as client certificate.")
	f.StringVar(&a.KeyFile, "access.key-file", "", "Private key (PEM) for --access.cert-file.")
	f.StringVar(&a.CAFile, "access.ca-file", "", "CA certificate (PEM) that verifies peers.")
}
