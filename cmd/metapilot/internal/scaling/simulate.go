package scaling

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/simulate"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

type simulateOptions struct {
	from      string
	policies  []string
	recursive bool
	limit     int
	output    string
	snapshot  snapshotOptions // Used if from is a Prometheus URL.
}

// SimulateCommand returns metapilot simulate.
func SimulateCommand(o *cli.Options) *cobra.Command {
	var so simulateOptions
	cmd := &cobra.Command{
		Use:   "simulate --from SNAPSHOT|URL -f FILE",
		Short: "Compare a new policy with the current one on recorded usage",
		Long: `Replay recorded usage under the current policy and under a new one, using the cluster-scaler's
decision code, and print the difference in requests, OOM kills, rollbacks and restarts.

The files contain ScalingPolicies and ClusterScalers. Each replaces the object of the same name; a
ScalingPolicy with a new name is added. Other kinds are skipped. Nothing is changed in any cluster.

With a snapshot, no cluster access is needed. With a Prometheus URL, objects are read from the meta
cluster, and -n, -l, --since, --until, --step and the --prometheus-* flags apply.`,
		Example: `  metapilot snapshot -o fleet.snapshot
  metapilot simulate --from fleet.snapshot -f new.yaml

  # Simulate a kustomize overlay
  kubectl kustomize overlays/prod | metapilot simulate --from fleet.snapshot -f -

  # Use the last two days from Prometheus
  metapilot simulate --from http://prometheus.monitoring:9090 --since 48h -f new.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return so.run(cmd, o) },
	}
	f := cmd.Flags()
	f.StringVar(&so.from, "from", "", "Snapshot file or Prometheus URL. Required.")
	f.StringArrayVarP(&so.policies, "filename", "f", nil, "File or directory with the new policy, or - for stdin. Required, and repeatable.")
	f.BoolVarP(&so.recursive, "recursive", "R", false, "Also read the subdirectories of --filename.")
	cli.AliasFlag(f, "policy", "filename")
	cli.AddLimitFlag(f, &so.limit, 20, "Maximum number of components to list.")
	f.StringVarP(&so.output, "output", "o", "table", "Output format: "+cli.FormatNames(report.DifferenceRenderers)+".")
	so.snapshot.flags(f, o)
	return cmd
}

func (so *simulateOptions) check(cmd *cobra.Command) error {
	switch {
	case so.from == "":
		return errors.New("--from is required: a file written by metapilot snapshot, or a Prometheus URL")
	case len(so.policies) == 0:
		return errors.New("--filename is required: a file with the ScalingPolicies or ClusterScalers to simulate")
	case !so.live() && slices.ContainsFunc([]string{"since", "until", "step"}, cmd.Flags().Changed):
		return errors.New("--since, --until and --step require a Prometheus URL, because a snapshot has a fixed period")
	case !so.live() && cmd.Flags().Changed("selector"):
		return errors.New("--selector requires a Prometheus URL; to simulate some tenants, pass it to metapilot snapshot")
	}
	return errors.Join(cli.CheckLimit(so.limit), cli.CheckFormat(so.output, report.DifferenceRenderers))
}

// live reports whether usage comes from Prometheus instead of a snapshot file.
func (so *simulateOptions) live() bool {
	return strings.HasPrefix(so.from, "http://") || strings.HasPrefix(so.from, "https://")
}

func (so *simulateOptions) run(cmd *cobra.Command, o *cli.Options) error {
	if err := so.check(cmd); err != nil {
		return err
	}
	change, err := so.readChange(cmd.InOrStdin(), cmd.ErrOrStderr(), o.Namespace)
	if err != nil {
		return err
	}
	var d *report.Difference
	if so.live() {
		d, err = so.replayLive(cmd, o, change)
	} else {
		d, err = so.replayFile(cmd, change)
	}
	if err != nil {
		return err
	}
	return report.DifferenceRenderers[so.output](cmd.OutOrStdout(), d)
}

func (so *simulateOptions) replayFile(cmd *cobra.Command, change *simulate.Change) (*report.Difference, error) {
	file, err := os.Open(so.from)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	d, err := so.replay(cmd.Context(), file, change, cli.ScalerProgress(cmd.ErrOrStderr(), "Replayed"))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", so.from, err)
	}
	return d, nil
}

// replayLive streams a snapshot into the simulation without storing it.
func (so *simulateOptions) replayLive(cmd *cobra.Command, o *cli.Options, change *simulate.Change) (*report.Difference, error) {
	so.snapshot.prometheus.URL = so.from
	g, err := so.snapshot.gatherer(cmd, o)
	if err != nil {
		return nil, err
	}
	in, out := io.Pipe()
	writerDone := make(chan error, 1)
	go func() {
		_, err := g.Write(cmd.Context(), out, so.snapshot.header(time.Now()))
		writerDone <- errors.Join(err, out.CloseWithError(err))
	}()
	d, err := so.replay(cmd.Context(), in, change, nil)
	in.Close() // Unblocks the writer.
	if writeErr := <-writerDone; writeErr != nil && !errors.Is(writeErr, io.ErrClosedPipe) {
		return nil, writeErr
	}
	return d, err
}

func (so *simulateOptions) replay(ctx context.Context, from io.Reader, change *simulate.Change, progress func(int)) (*report.Difference, error) {
	r, err := snapshot.NewReader(from)
	if err != nil {
		return nil, err
	}
	s := simulate.Simulation{
		Lessons: forecast.NewOOMFloor, Recommender: forecast.Recommender{},
		Workers: runtime.GOMAXPROCS(0), Top: so.limit, Progress: progress,
	}
	return s.Run(ctx, r, change)
}
