package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
	"github.com/metapilot/metapilot/scaler/simulate"
)

// snapshotsFolder is the default folder of snapshots in a repository.
const snapshotsFolder = "snapshots"

// defaultMaxSnapshotAge is the default of --max-snapshot-age.
const defaultMaxSnapshotAge = 7 * 24 * time.Hour

type reportOptions struct {
	repository     *repositoryOptions
	snapshots      string
	maxSnapshotAge time.Duration
	node           struct{ cpu, memory string }
	limits         report.Limits
	outputs        []string
	failOn         string
	accepted       []string
	filter         objectFilter
}

func impactReportCommand(ro *repositoryOptions) *cobra.Command {
	co := reportOptions{repository: ro}
	cmd := &cobra.Command{
		Use:   "report [FROM [TO]]",
		Short: "Report how a change affects tenants: restarts, sizes and nodes",
		Long: `Report how the change between two Git revisions affects tenants, highest risk first.

` + rangeHelp + `

Sizes are forecast by replaying the snapshots in the repository's snapshots directory. The file
REGION.snapshot covers that region; one with any other name covers all regions that have none.

Exit codes: 2 if the change makes a mistake, or touches something that is not assessed and may hold
Metapilot's objects; 3 with --fail-on risk if it deletes or disrupts tenants, restarts pods, or
under-provisions components.`,
		Example: `  # Review uncommitted changes
  metapilot gitops report

  # Write a pull request comment and an HTML page
  metapilot gitops report origin/main HEAD -o markdown=comment.md -o html=report.html`,
		Args: cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error { return co.run(cmd, args) },
	}
	f := cmd.Flags()
	addSnapshotFlags(f, &co.snapshots, &co.maxSnapshotAge, "Warn about snapshots that are this much older than the change.")
	f.StringVar(&co.node.cpu, "node-cpu", "16", "CPU cores per node, to estimate the node count.")
	f.StringVar(&co.node.memory, "node-memory", "64Gi", "Memory per node, to estimate the node count.")
	cli.AddLimitFlag(f, &co.limits.Top, 20, "Maximum number of rows in each table.")
	f.IntVar(&co.limits.Bytes, "max-bytes", 65000, "Maximum size of Markdown output, to fit a GitHub comment.")
	f.StringArrayVarP(&co.outputs, "output", "o", []string{"table"},
		"FORMAT or FORMAT=FILE, repeatable. Formats: "+cli.FormatNames(report.Renderers)+".")
	f.StringVar(&co.failOn, "fail-on", "red", "What fails the command: error (or red), or risk to include risks.")
	f.StringArrayVar(&co.accepted, "accept", nil, "Path from a \"not assessed\" error that you have reviewed by hand, repeatable.")
	co.filter.addSelectionFlags(cmd)
	return cmd
}

func addSnapshotFlags(f *pflag.FlagSet, directory *string, maxAge *time.Duration, maxAgeUsage string) {
	f.StringVar(directory, "snapshots", "", "Directory with snapshots. Defaults to "+snapshotsFolder+" in the repository.")
	cli.DurationVar(f, maxAge, "max-snapshot-age", defaultMaxSnapshotAge, maxAgeUsage)
	cli.AliasFlag(f, "stale", "max-snapshot-age")
}

// check validates the flags and returns the node size that they describe.
func (co *reportOptions) check() (node report.Amounts, err error) {
	cpu, cpuErr := resource.ParseQuantity(co.node.cpu)
	memory, memoryErr := resource.ParseQuantity(co.node.memory)
	for _, output := range co.outputs {
		format, _, _ := strings.Cut(output, "=")
		if err := cli.CheckFormat(format, report.Renderers); err != nil {
			return node, err
		}
	}
	switch {
	case cpuErr != nil || cpu.MilliValue() < 1000:
		return node, fmt.Errorf("invalid --node-cpu %q: must be at least 1 core, such as 16", co.node.cpu)
	case memoryErr != nil || memory.Value() < 1<<30:
		return node, fmt.Errorf("invalid --node-memory %q: must be at least 1Gi, such as 64Gi", co.node.memory)
	case co.limits.Bytes < report.MinBytes:
		return node, fmt.Errorf("invalid --max-bytes %d: must be at least %d", co.limits.Bytes, report.MinBytes)
	case !slices.Contains([]string{"error", "red", "risk"}, co.failOn):
		return node, fmt.Errorf("invalid --fail-on %q: must be error or risk", co.failOn)
	}
	return report.Amounts{MilliCPU: cpu.MilliValue(), Bytes: memory.Value()}, cli.CheckLimit(co.limits.Top)
}

func (co *reportOptions) run(cmd *cobra.Command, args []string) error {
	node, err := co.check()
	if err = cmp.Or(err, co.filter.parse(cmd)); err != nil {
		return err
	}
	r, err := co.compare(cmd, args)
	if err != nil {
		return err
	}
	r.Fleet.Node = node
	for _, o := range co.outputs {
		if err := writeReport(cmd.OutOrStdout(), o, r, co.limits); err != nil {
			return err
		}
	}
	switch {
	case len(r.Red) > 0: // Red lists the report's errors.
		return cli.ExitError{Code: 2, Err: co.summarize(r.Red)}
	case co.failOn == "risk" && r.Risky():
		err := errors.New("the change is risky: it deletes or disrupts tenants, restarts pods or under-provisions components")
		return cli.ExitError{Code: 3, Err: err}
	}
	return nil
}

// summarize returns the command's error. It includes the messages only if the report was not printed to stdout.
func (co *reportOptions) summarize(messages []string) error {
	if slices.ContainsFunc(co.outputs, func(o string) bool { return !strings.Contains(o, "=") || strings.HasSuffix(o, "=-") }) {
		return fmt.Errorf("the report has %s", render.Count(len(messages), "error"))
	}
	return fmt.Errorf("the report has errors: %s", render.Sanitize(strings.Join(messages, "; ")))
}

// writeReport writes one --output, which is FORMAT or FORMAT=FILE.
func writeReport(stdout io.Writer, output string, r *report.Report, l report.Limits) error {
	format, file, toFile := strings.Cut(output, "=")
	if !toFile {
		file = "-"
	}
	return cli.WriteOutput(stdout, file, func(out io.Writer) error { return report.Renderers[format](out, r, l) })
}

// compare renders two revisions of the repository, and builds the report of their differences and forecast effects.
func (co *reportOptions) compare(cmd *cobra.Command, args []string) (*report.Report, error) {
	ctx := cmd.Context()
	old, next, warnings, err := co.repository.renderBoth(cmd, args)
	if err != nil {
		return nil, err
	}
	comparison := next.CompareWith(old.Fleet)
	review, err := comparison.Review(ctx)
	if err != nil {
		return nil, err
	}
	before, after := review.Before, review.After
	r := &report.Report{
		Old: old.describe(), New: next.describe(), Expected: len(comparison.After.Cells), Rendered: comparison.After.Rendered(),
		Red: review.Errors, Warnings: append(warnings, review.Warnings...), Unknown: review.Caveats,
		Effects: []report.Effect{}, Manifests: []report.Manifest{},
	}
	for _, c := range gitops.Diff(before, after) {
		if !co.filter.matches(c.Old, c.Namespace) && !co.filter.matches(c.New, c.Namespace) {
			continue
		}
		r.Manifests = append(r.Manifests, report.Manifest{Cell: c.Cell, Object: fmt.Sprintf("%s %s/%s", c.Kind, c.Namespace, c.Name), Diff: c.String()})
	}
	config, err := forecastConfig(cmd, next.tree, co.snapshots)
	if err != nil {
		return nil, err
	}
	r.Warnings = append(r.Warnings, co.accept(review.Findings)...)
	config.Stale, config.Review = co.maxSnapshotAge, review.Review
	if err := forecast.Compare(ctx, before.Cells, after.Cells, config, r); err != nil {
		return nil, err
	}
	co.filter.narrowEffects(r, slices.Concat(before.Cells, after.Cells))
	maskMessages(r, review.Mask)
	r.Sort()
	return r, nil
}

// accept marks the findings for the paths in --accept as harmless, and returns a warning for each path.
func (co *reportOptions) accept(findings []rendered.Finding) (warnings []string) {
	for _, name := range co.accepted {
		warning := "--accept " + name + " has no effect; use the path that a \"not assessed\" error names"
		for i := range findings {
			if f := &findings[i]; f.File == path.Clean(name) {
				f.FailsReview, f.Inert = false, true // Inert: the file is assumed to define no tenant.
				warning = name + " is not assessed, and passes because of --accept"
			}
		}
		warnings = append(warnings, warning)
	}
	return warnings
}

// maskMessages hides secret values outside the manifests, which are masked already.
func maskMessages(r *report.Report, mask func(string) string) {
	for _, messages := range [][]string{r.Red, r.Warnings, r.Unknown} { // Errors, warnings and caveats.
		for i := range messages {
			messages[i] = mask(messages[i])
		}
	}
	for i := range r.Effects {
		r.Effects[i].Says = mask(r.Effects[i].Says) // Says is the effect's message.
	}
}

// narrowEffects keeps the effects on objects that the filter selects. The forecast itself covers the whole repository,
// because tenants share policies and budgets.
func (f *objectFilter) narrowEffects(r *report.Report, cells []gitops.Cell) {
	if f.namespace == "" && f.labels.Empty() {
		return
	}
	selected := map[[2]string]bool{}
	for _, cell := range cells {
		for _, o := range cell.Objects {
			if namespace := cmp.Or(o.GetNamespace(), cell.Namespace); f.matches(o, namespace) {
				selected[[2]string{namespace, o.GetName()}] = true
			}
		}
	}
	r.Effects = slices.DeleteFunc(r.Effects, func(e report.Effect) bool {
		return e.Kind != report.NotAssessed && !selected[[2]string{e.Namespace, e.Name}] && (!f.labels.Empty() || e.Namespace != f.namespace)
	})
	r.Warnings = append(r.Warnings, "only the selected objects are listed; errors and node counts cover the whole repository")
}

// forecastConfig configures a forecast from the snapshots in a folder. The default folder may be missing.
func forecastConfig(cmd *cobra.Command, tree *gitops.Tree, snapshots string) (*forecast.Config, error) {
	c := &forecast.Config{
		At: tree.Time, Folder: snapshots,
		Simulation: simulate.Simulation{
			Lessons: forecast.NewOOMFloor, Recommender: forecast.Recommender{}, Workers: runtime.GOMAXPROCS(0),
			Progress: cli.ScalerProgress(cmd.ErrOrStderr(), "Replayed"),
		},
	}
	var err error
	if snapshots != "" {
		c.Snapshots = os.DirFS(snapshots)
		_, err = os.Stat(snapshots)
		return c, err
	}
	c.Folder = snapshotsFolder
	c.Snapshots, err = fs.Sub(tree, snapshotsFolder)
	return c, err
}
