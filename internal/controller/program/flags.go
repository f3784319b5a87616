package program

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fluxcd/pkg/runtime/leaderelection"
	"github.com/fluxcd/pkg/runtime/logger"
	"github.com/spf13/pflag"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clientelection "k8s.io/client-go/tools/leaderelection"
)

// AliasOf is the flag annotation that names the flag for which an alias stands.
const AliasOf = "metapilot.io/alias-of"

// Options are the flags that every controller has.
type Options struct {
	Workers        int
	metricsAddress string
	metricsSecure  bool
	metricsCertDir string
	probeAddress   string
	pprofAddress   string
	election       leaderelection.Options
	namespace      string // of the leader election Lease; the pod's own if empty
	logging        logger.Options
	development    bool
	version        bool
	sharding       sharding
	flags          *pflag.FlagSet
}

// Register adds the flags. objects names what the controller reconciles, in the plural.
func (o *Options) Register(f *pflag.FlagSet, objects string) {
	o.flags = f
	f.StringVar(&o.metricsAddress, "metrics-bind-address", ":8080", "Address of the metrics endpoint. Set to 0 to disable it.")
	f.BoolVar(&o.metricsSecure, "metrics-secure", false,
		"Serve metrics over TLS, and only to bearer tokens that may get the non-resource URL /metrics.")
	f.StringVar(&o.metricsCertDir, "metrics-cert-dir", "",
		"Directory with tls.crt and tls.key for --metrics-secure. If empty, a self-signed certificate is used.")
	f.StringVar(&o.probeAddress, "health-probe-bind-address", ":8081",
		"Address of the /healthz and /readyz endpoints. Set to 0 to disable them.")
	f.StringVar(&o.pprofAddress, "pprof-bind-address", "",
		"Address of the pprof endpoint, such as 127.0.0.1:6060. Disabled if empty.")
	f.IntVar(&o.Workers, "concurrent", 32, "Number of "+objects+" that are reconciled concurrently.")
	f.BoolVar(&o.version, "version", false, "Print the version and exit.")
	Alias(f, "metrics-address", "metrics-bind-address")
	Alias(f, "health-address", "health-probe-bind-address")
	Alias(f, "pprof-address", "pprof-bind-address")
	Alias(f, "workers", "concurrent")

	o.logging.BindFlags(f)
	f.BoolVar(&o.development, "development", false, "Default to --log-encoding=console and --log-level=debug.")
	o.registerLeaderElection(f)
}

// registerLeaderElection adds Flux's flags with controller-runtime's timing. Flux's own lease of 35s would more than
// double the time for which no controller responds to OOM kills after a leader crashes.
func (o *Options) registerLeaderElection(f *pflag.FlagSet) {
	o.election.BindFlags(f)
	for _, override := range []struct{ name, value, usage string }{
		{"enable-leader-election", "true", "Use leader election, so that only one replica is active."},
		{"leader-election-release-on-cancel", "true", "Release the Lease on shutdown, so that a standby takes over at once."},
		{"leader-election-lease-duration", "15s", "How long a standby waits before it takes over a Lease that is not renewed."},
		{"leader-election-renew-deadline", "10s", "How long the leader retries renewing its Lease before it exits."},
		{"leader-election-retry-period", "2s", "Interval between attempts to acquire or renew the Lease."},
	} {
		flag := f.Lookup(override.name)
		utilruntime.Must(flag.Value.Set(override.value))
		flag.DefValue, flag.Usage = override.value, override.usage
	}
	f.StringVar(&o.namespace, "leader-election-namespace", "",
		"Namespace of the leader election Lease. If empty, the pod's own namespace is used.")
	Alias(f, "leader-elect", "enable-leader-election")
	Alias(f, "leader-namespace", "leader-election-namespace")
}

// Alias adds a second name for a flag that is already registered.
func Alias(f *pflag.FlagSet, alias, name string) {
	flag := *f.Lookup(name)
	flag.Name, flag.Usage = alias, "Alias for --"+name+"."
	flag.Annotations = map[string][]string{AliasOf: {name}}
	f.AddFlag(&flag)
}

// Check validates the parsed flags. For --version it returns an error that ExitCode recognizes.
func (o *Options) Check() error {
	if o.version {
		return errVersionRequested
	}
	if o.Workers < 1 {
		return fmt.Errorf("invalid --concurrent %d: must be at least 1", o.Workers)
	}
	_, invalidShard := o.shardSelector()
	// Flux's logger silently ignores values that it does not know.
	return cmp.Or(
		oneOf("log-level", o.logging.LogLevel, "trace", "debug", "info", "error"),
		oneOf("log-encoding", o.logging.LogEncoding, "json", "console"),
		o.checkLeaderElection(),
		o.checkMetrics(),
		invalidShard,
	)
}

func oneOf(flag, value string, allowed ...string) error {
	if slices.Contains(allowed, value) {
		return nil
	}
	return fmt.Errorf("invalid --%s %q: must be one of %s", flag, value, strings.Join(allowed, ", "))
}

// checkLeaderElection applies client-go's rules, in terms of the flags.
func (o *Options) checkLeaderElection() error {
	e := o.election
	switch {
	case e.RetryPeriod <= 0:
		return fmt.Errorf("invalid --leader-election-retry-period %s: must be positive", e.RetryPeriod)
	case float64(e.RenewDeadline) <= clientelection.JitterFactor*float64(e.RetryPeriod):
		return fmt.Errorf("invalid --leader-election-renew-deadline %s: must exceed %g times the retry period of %s",
			e.RenewDeadline, clientelection.JitterFactor, e.RetryPeriod)
	case e.LeaseDuration.Truncate(time.Second) <= e.RenewDeadline: // A Lease stores whole seconds.
		return fmt.Errorf("invalid --leader-election-lease-duration %s: in whole seconds, it must exceed the renew "+
			"deadline of %s", e.LeaseDuration, e.RenewDeadline)
	}
	return nil
}

// loggerOptions applies --development to the logging flags that were not set explicitly.
func (o *Options) loggerOptions() logger.Options {
	options := o.logging
	if o.development && !o.flags.Changed("log-encoding") {
		options.LogEncoding = "console"
	}
	if o.development && !o.flags.Changed("log-level") {
		options.LogLevel = "debug"
	}
	return options
}
