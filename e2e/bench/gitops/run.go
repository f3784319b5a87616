package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/metapilot/metapilot/e2e/bench"
)

func run(ctx context.Context, out, metapilot, helm, keepDir string, runs int) error {
	metapilot, err := filepath.Abs(metapilot)
	if err == nil {
		helm, err = filepath.Abs(helm)
	}
	if err != nil {
		return err
	}
	folder := keepDir
	if folder == "" {
		if folder, err = os.MkdirTemp("", "bench-gitops-"); err != nil {
			return err
		}
		defer os.RemoveAll(folder)
	}
	r := &repository{folder: folder, checkout: ".."}
	if err := r.create(ctx); err != nil {
		return fmt.Errorf("making the repository: %w", err)
	}
	report := []string{metapilot, "gitops", "report", "HEAD~1", "HEAD", "-C", folder, "-o", "markdown"}
	reportCost, identical, err := repeat(ctx, folder, runs, report)
	if err != nil {
		return err
	}
	renderCost, _, err := repeat(ctx, folder, runs, []string{metapilot, "gitops", "render", "-C", folder})
	if err != nil {
		return err
	}
	helmCost, _, err := repeat(ctx, folder, runs, r.templates(helm)...)
	if err != nil {
		return err
	}
	same := 0.0
	if identical {
		same = 1
	}
	how := fmt.Sprintf("median of %d; %d tenants in %d cells, two revisions, a week of usage of each by two policies", runs, r.tenants, len(r.cells))
	return bench.Write(os.Stdout, out, "gitops", []bench.Row{
		bench.AtMost("report_1000_seconds", "s", reportCost.seconds, 30, how),
		bench.AtMost("report_1000_cpu_seconds", "s", reportCost.cpuSeconds, 30, "user and system time of the same runs"),
		bench.AtMost("report_1000_mib", "MiB", reportCost.mib, 512, "peak resident memory, of metapilot or git"),
		{Metric: "report_identical", Ours: &same, Aim: "1", Holds: &identical, How: "1 if each run has written the same bytes"},
		bench.Plain("render_seconds", "s", renderCost.seconds, "one revision; helm template once for each of both releases of a cell").Beside("helm template", helmCost.seconds),
		bench.Plain("render_cpu_seconds", "s", renderCost.cpuSeconds, "user and system time").Beside("helm template", helmCost.cpuSeconds),
		bench.Plain("render_mib", "MiB", renderCost.mib, "peak resident memory").Beside("helm template", helmCost.mib),
	})
}
