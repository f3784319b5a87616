package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// snapshotOptions are the flags of snapshot.
type snapshotOptions struct {
	since, step time.Duration
	until       time.Time // zero means the present
	file        string
	prometheus  fleetreport.PrometheusOptions
}

func snapshots(o *options) *cobra.Command {
	var so snapshotOptions
	cmd := &cobra.Command{
		Use:   "snapshot -o FILE",
		Short: "Write down what decisions of a fleet rest on, without its secrets, for metapilot simulate",
		Long: "Write down what decisions of a fleet rest on, in one file that metapilot simulate replays anywhere: policies, sizes, changes, OOM kills, and usage.\n" +
			"Nothing is in it but numbers, times, names and labels. Of all namespaces, unless -n names one.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if so.file == "" {
				return errors.New("--output is missing: give the file to write, such as fleet.snapshot, or - for the standard output")
			}
			return so.write(cmd, o)
		},
	}
	f := cmd.Flags()
	so.flags(f)
	f.StringVarP(&so.file, "output", "o", "", "file to write; - for the standard output")
	f.StringVar(&so.prometheus.URL, "prometheus", "", "Prometheus with what containers have used; without it, what the workload-recommender remembers: a day by 5 minutes, and a week by 3 hours")
	return cmd
}

// flags that simulate has, too.
func (so *snapshotOptions) flags(f *pflag.FlagSet) {
	f.DurationVar(&so.since, "since", 7*24*time.Hour, "how far back, such as 24h")
	f.Func("until", "`time` that --since counts back from, such as 2026-12-07T10:30:00Z; now if left out. Rounded down to a half hour", so.setUntil)
	f.DurationVar(&so.step, "step", 5*time.Minute, "between two readings of usage, from 1m to 30m")
	f.StringVar(&so.prometheus.TokenFile, "prometheus-token-file", "", "file with a bearer token for the Prometheus")
	f.StringVar(&so.prometheus.CAFile, "prometheus-ca-file", "", "file with the certificates that its own is checked by; the system's if empty")
	f.DurationVar(&so.prometheus.Timeout, "prometheus-timeout", 30*time.Second, "for one query")
}

func (so *snapshotOptions) setUntil(text string) (err error) {
	if so.until, err = time.Parse(time.RFC3339, text); err != nil || so.until.After(time.Now()) {
		return errors.New("give a time in the past with its zone, such as 2026-12-07T10:30:00Z")
	}
	return nil
}

// advised is how often a recommendation is written down.
const advised = 30 * time.Minute

func (so *snapshotOptions) check() error {
	switch {
	case so.step < time.Minute || so.step > advised || advised%so.step != 0:
		return fmt.Errorf("--step %s: give 1m, 2m, 3m, 5m, 6m, 10m, 15m or 30m", so.step)
	case so.since < time.Hour || so.since > 366*24*time.Hour:
		return fmt.Errorf("--since %s: give from 1h to 8784h", so.since)
	case so.since > snapshot.MostSteps*so.step:
		return fmt.Errorf("--since %s with --step %s: give at most %s, or a longer step", so.since, so.step, policy.Short(snapshot.MostSteps*so.step))
	}
	return nil
}

// header of a snapshot that is taken now. Its steps are whole ones of the clock, as readings are kept by them.
func (so *snapshotOptions) header(now time.Time) snapshot.Header {
	to := cmp.Or(so.until, now).UTC().Truncate(advised)
	return snapshot.Header{From: to.Add(-so.since.Truncate(advised)), To: to, StepSeconds: int(so.step.Seconds()), AdviceSeconds: int(advised.Seconds())}
}

func (so *snapshotOptions) gatherer(cmd *cobra.Command, o *options) (*snapshot.Gatherer, error) {
	if err := so.check(); err != nil {
		return nil, err
	}
	g := &snapshot.Gatherer{Namespace: o.namespace, Recommender: recommender{}, Workers: 2 * runtime.GOMAXPROCS(0), Progress: newProgress(cmd.ErrOrStderr(), "read")}
	if so.prometheus.URL != "" {
		p, err := fleetreport.NewPrometheus(so.prometheus)
		if err != nil {
			return nil, err
		}
		g.Usage = p
	}
	c, _, err := o.connect()
	g.Reader = fleetreport.Reader{Client: c, Page: page}
	return g, err
}

func (so *snapshotOptions) write(cmd *cobra.Command, o *options) error {
	g, err := so.gatherer(cmd, o)
	if err != nil {
		return err
	}
	var s snapshot.Summary
	err = whole(cmd.OutOrStdout(), so.file, func(out io.Writer) error {
		s, err = g.Write(cmd.Context(), out, so.header(time.Now()))
		return err
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%d ClusterScalers with %d components\n", s.Scalers, s.Components)
	if s.Unknown > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "of %d components nothing is known of what they used; %s\n", s.Unknown, s.Why)
	}
	return nil
}

// whole writes a file that is there when it is whole, and not before.
func whole(standard io.Writer, name string, write func(io.Writer) error) error {
	if name == "-" {
		return write(standard)
	}
	file, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+"-*")
	if err != nil {
		return err
	}
	if err = errors.Join(write(file), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}

// newProgress tells of long runs, every five seconds.
func newProgress(out io.Writer, what string) func(int) {
	last := time.Now()
	return func(n int) {
		if now := time.Now(); now.Sub(last) >= 5*time.Second {
			fmt.Fprintf(out, "%s %d ClusterScalers\n", what, n)
			last = now
		}
	}
}
