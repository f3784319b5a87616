package main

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
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apiruntime "k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/simulate"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// simulateOptions are the flags of simulate.
type simulateOptions struct {
	from     string
	policies []string
	limit    int
	output   string
	snapshot snapshotOptions // Used if from is a Prometheus URL.
}

func simulateCommand(o *options) *cobra.Command {
	var so simulateOptions
	cmd := &cobra.Command{
		Use:   "simulate --from SNAPSHOT|URL -f FILE",
		Short: "Compare a new policy with the current one on recorded usage",
		Long: `Replay recorded usage under the current policy and under a new one, using the cluster-scaler's
decision code, and print the difference in requests, OOM kills, rollbacks and restarts.

The files contain ScalingPolicies and ClusterScalers. Each replaces the object of the same name; a
ScalingPolicy with a new name is added. Nothing is changed in any cluster.

With a snapshot, no cluster access is needed. With a Prometheus URL, objects are read from the meta
cluster, and --since, --until, --step and the --prometheus-* flags apply.`,
		Example: `  metapilot snapshot -o fleet.snapshot
  metapilot simulate --from fleet.snapshot -f new.yaml

  # Use the last two days from Prometheus
  metapilot simulate --from http://prometheus.monitoring:9090 --since 48h -f new.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return so.run(cmd, o) },
	}
	f := cmd.Flags()
	f.StringVar(&so.from, "from", "", "Snapshot file or Prometheus URL. Required.")
	f.StringArrayVarP(&so.policies, "filename", "f", nil, "File with the new policy. Required, and repeatable.")
	aliasFlag(f, "policy", "filename")
	addLimitFlag(f, &so.limit, 20, "Maximum number of components to list.")
	f.StringVarP(&so.output, "output", "o", "table", "Output format: "+formatNames(report.DifferenceRenderers)+".")
	so.snapshot.flags(f)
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
	}
	return errors.Join(checkLimit(so.limit), checkFormat(so.output, report.DifferenceRenderers))
}

// live reports whether usage comes from Prometheus instead of a snapshot file.
func (so *simulateOptions) live() bool {
	return strings.HasPrefix(so.from, "http://") || strings.HasPrefix(so.from, "https://")
}

func (so *simulateOptions) run(cmd *cobra.Command, o *options) error {
	if err := so.check(cmd); err != nil {
		return err
	}
	change, err := readChange(so.policies)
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
	d, err := so.replay(cmd.Context(), file, change, newProgress(cmd.ErrOrStderr(), "Replayed"))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", so.from, err)
	}
	return d, nil
}

// replayLive streams a snapshot into the simulation without storing it.
func (so *simulateOptions) replayLive(cmd *cobra.Command, o *options, change *simulate.Change) (*report.Difference, error) {
	so.snapshot.prometheus.URL = so.from
	g, err := so.snapshot.gatherer(cmd, o)
	if err != nil {
		return nil, err
	}
	in, out := io.Pipe()
	taken := make(chan error, 1)
	go func() {
		_, err := g.Write(cmd.Context(), out, so.snapshot.header(time.Now()))
		taken <- errors.Join(err, out.CloseWithError(err))
	}()
	d, err := so.replay(cmd.Context(), in, change, nil)
	in.Close() // Unblocks the writer.
	if writeErr := <-taken; writeErr != nil && !errors.Is(writeErr, io.ErrClosedPipe) {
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
		Lessons: forecast.NewOOMFloor, Workers: runtime.GOMAXPROCS(0), Top: so.limit, Progress: progress,
	}
	return s.Run(ctx, r, change)
}

// readChange reads the objects to simulate.
func readChange(files []string) (*simulate.Change, error) {
	c := &simulate.Change{}
	var problems []error
	seen := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		objects, err := manifest.Read(file, text)
		problems = append(problems, err)
		for _, one := range objects {
			name := fmt.Sprintf("%s %s/%s", one.GetKind(), one.GetNamespace(), one.GetName())
			if before, twice := seen[name]; twice {
				problems = append(problems, fmt.Errorf("%s: %s is already defined in %s; remove one definition", file, name, before))
			}
			seen[name] = file
			problems = append(problems, include(c, file, one))
		}
	}
	return c, errors.Join(problems...)
}

func include(c *simulate.Change, file string, one *unstructured.Unstructured) error {
	if one.GetNamespace() == "" {
		return fmt.Errorf("%s: %s %s has no metadata.namespace; set it", file, one.GetKind(), one.GetName())
	}
	var err error
	if one.GetKind() == "ScalingPolicy" {
		c.Policies = append(c.Policies, v1alpha1.ScalingPolicy{})
		err = apiruntime.DefaultUnstructuredConverter.FromUnstructured(one.Object, &c.Policies[len(c.Policies)-1])
	} else {
		c.Scalers = append(c.Scalers, v1alpha1.ClusterScaler{})
		err = apiruntime.DefaultUnstructuredConverter.FromUnstructured(one.Object, &c.Scalers[len(c.Scalers)-1])
	}
	if err != nil {
		return fmt.Errorf("%s: %s %s: %w", file, one.GetKind(), one.GetName(), err)
	}
	return nil
}
