package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apiruntime "k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/simulate"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// simulateOptions are the flags of simulate.
type simulateOptions struct {
	from     string
	policies []string
	top      int
	output   string
	snapshot snapshotOptions // of a Prometheus
}

func simulates(o *options) *cobra.Command {
	var so simulateOptions
	cmd := &cobra.Command{
		Use:   "simulate --from SNAPSHOT|PROMETHEUS --policy FILE",
		Short: "Replay the past by another policy: what it would have saved, and what it would have cost",
		Long: "Replay the past by the policy that there was and by another one, with the decisions of the cluster-scaler, and print the difference.\n" +
			"The files have ScalingPolicies and ClusterScalers: each takes the place of the one of its name, or is added. Nothing is written anywhere.",
		Example: "  metapilot snapshot -o fleet.snapshot\n  metapilot simulate --from fleet.snapshot --policy new.yaml\n" +
			"  metapilot simulate --from http://prometheus.monitoring:9090 --since 48h --policy new.yaml",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return so.run(cmd, o) },
	}
	f := cmd.Flags()
	f.StringVar(&so.from, "from", "", "file that metapilot snapshot has written, or the address of a Prometheus: then the objects are those of the meta cluster now")
	f.StringArrayVar(&so.policies, "policy", nil, "file with ScalingPolicies and ClusterScalers; several may be given")
	f.IntVar(&so.top, "top", 20, "components that are listed")
	f.StringVarP(&so.output, "output", "o", "table", differenceOutputs())
	so.snapshot.flags(f)
	return cmd
}

func differenceOutputs() string {
	return strings.Join(slices.Sorted(maps.Keys(report.DifferenceRenderers)), ", ")
}

func (so *simulateOptions) check(cmd *cobra.Command) error {
	switch {
	case so.from == "":
		return errors.New("--from is missing: give a file that metapilot snapshot has written, or the address of a Prometheus")
	case len(so.policies) == 0:
		return errors.New("--policy is missing: give a file with ScalingPolicies or ClusterScalers to try")
	case so.top < 1 || so.top > 1000:
		return fmt.Errorf("--top %d: give a number from 1 to 1000", so.top)
	case report.DifferenceRenderers[so.output] == nil:
		return fmt.Errorf("--output %q: give one of %s", so.output, differenceOutputs())
	case !so.live() && slices.ContainsFunc([]string{"since", "until", "step"}, cmd.Flags().Changed):
		return errors.New("--since, --until and --step are for a Prometheus: a snapshot has its own time")
	}
	return nil
}

// live: the usage is read from a Prometheus now.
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
	d, err := so.replay(cmd.Context(), file, change, newProgress(cmd.ErrOrStderr(), "replayed"))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", so.from, err)
	}
	return d, nil
}

// replayLive takes a snapshot that nobody keeps.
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
	in.Close() // never fails; whoever writes still is told
	if wrong := <-taken; wrong != nil && !errors.Is(wrong, io.ErrClosedPipe) {
		return nil, wrong
	}
	return d, err
}

func (so *simulateOptions) replay(ctx context.Context, from io.Reader, change *simulate.Change, tell func(int)) (*report.Difference, error) {
	r, err := snapshot.NewReader(from)
	if err != nil {
		return nil, err
	}
	s := simulate.Simulation{
		Lessons: func() simulate.Lessons { return lessons() }, Workers: runtime.GOMAXPROCS(0), Top: so.top, Progress: tell,
	}
	return s.Run(ctx, r, change)
}

// readChange reads the files with what is tried.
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
				problems = append(problems, fmt.Errorf("%s: %s was in %s already: take one of them out", file, name, before))
			}
			seen[name] = file
			problems = append(problems, include(c, file, one))
		}
	}
	return c, errors.Join(problems...)
}

func include(c *simulate.Change, file string, one *unstructured.Unstructured) error {
	if one.GetNamespace() == "" {
		return fmt.Errorf("%s: %s %s has no metadata.namespace: write whose it is", file, one.GetKind(), one.GetName())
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
