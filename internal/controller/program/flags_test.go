package program

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/fluxcd/pkg/runtime/jitter"
	"github.com/fluxcd/pkg/runtime/leaderelection"
	"github.com/fluxcd/pkg/runtime/logger"
	"github.com/spf13/pflag"
)

func parse(t *testing.T, args string) Options {
	t.Helper()
	var o Options
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.Register(f, "objects")
	if err := f.Parse(strings.Fields(args)); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestLeaderElectionDefaults(t *testing.T) {
	want := leaderelection.Options{
		Enable: true, ReleaseOnCancel: true,
		LeaseDuration: 15 * time.Second, RenewDeadline: 10 * time.Second, RetryPeriod: 2 * time.Second,
	}
	if o := parse(t, ""); o.election != want || o.Check() != nil {
		t.Errorf("got %+v, %v; want %+v", o.election, o.Check(), want)
	}
}

func TestAliasesSetTheSameOptions(t *testing.T) {
	aliases := parse(t, "--metrics-address=:1 --health-address=:2 --pprof-address=:3 --workers=4 "+
		"--leader-elect=false --leader-namespace=ns")
	names := parse(t, "--metrics-bind-address=:1 --health-probe-bind-address=:2 --pprof-bind-address=:3 --concurrent=4 "+
		"--enable-leader-election=false --leader-election-namespace=ns")
	aliases.flags, names.flags = nil, nil
	if !reflect.DeepEqual(aliases, names) || names.election.Enable || names.Workers != 4 {
		t.Errorf("aliases give %+v, names give %+v", aliases, names)
	}
	if !parse(t, "--enable-leader-election=false --leader-elect").election.Enable {
		t.Error("--leader-elect without a value does not enable leader election")
	}
}

func TestDevelopmentChangesOnlyDefaults(t *testing.T) {
	for args, want := range map[string]logger.Options{
		"":                                  {LogEncoding: "json", LogLevel: "info"},
		"--development":                     {LogEncoding: "console", LogLevel: "debug"},
		"--development --log-level=info":    {LogEncoding: "console", LogLevel: "info"},
		"--development --log-encoding=json": {LogEncoding: "json", LogLevel: "debug"},
	} {
		if o := parse(t, args); o.loggerOptions() != want {
			t.Errorf("%q: got %+v, want %+v", args, o.loggerOptions(), want)
		}
	}
}

func TestInvalidFlagsAreNamed(t *testing.T) {
	for _, arg := range []string{
		"--concurrent=0", "--log-level=warn", "--log-encoding=xml", "--leader-election-retry-period=0",
		"--leader-election-renew-deadline=2s", "--leader-election-lease-duration=10.5s",
	} {
		name, _, _ := strings.Cut(arg, "=")
		o := parse(t, arg)
		if err := o.Check(); err == nil || !strings.Contains(err.Error(), "invalid "+name) {
			t.Errorf("%s: got %v", arg, err)
		}
	}
}

func TestJitterVariesIntervalsWithinItsBound(t *testing.T) {
	var j Jitter
	j.Register(pflag.NewFlagSet("", pflag.ContinueOnError))
	if err := j.Apply(); err != nil {
		t.Fatal(err)
	}
	seen := map[time.Duration]bool{}
	for range 100 {
		d := jitter.JitteredIntervalDuration(100 * time.Second)
		if seen[d] = true; d < 95*time.Second || d > 105*time.Second {
			t.Errorf("got %s, want 100s within 5%%", d)
		}
	}
	if len(seen) < 2 {
		t.Error("all intervals are equal")
	}
}
