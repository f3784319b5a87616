package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	aimUpSeconds      = 60
	aimTestenvSeconds = 6
	settle            = 30 * time.Second // wait for the startup load to end
)

// measure times several starts of a new meta cluster with cached binaries, and measures the last one's memory.
func measure(ctx context.Context, metacluster, folder string, runs int) error {
	// A warm-up run keeps build and installation time out of the measurement.
	if err := runCommands(ctx, metacluster, "down", "up"); err != nil {
		return err
	}
	var seconds []float64
	for i := range runs {
		took, err := upFromNothing(ctx, metacluster)
		if err != nil {
			return err
		}
		seconds = append(seconds, took)
		fmt.Printf("run %d of %d: up after %.1f s\n", i+1, runs, took)
	}
	rows, err := residentMemory(ctx)
	if err != nil {
		return err
	}
	testenv, err := testenvStart(ctx, filepath.Dir(folder), runs)
	if err != nil {
		return err
	}
	if err := runCommands(ctx, metacluster, "down"); err != nil {
		return err
	}
	up := bench.AtMost("up_warm_seconds", "s", bench.Median(seconds), aimUpSeconds,
		fmt.Sprintf("median of %d runs, from nothing to nodes, DNS and metrics Ready, all built", runs))
	return bench.Write(os.Stdout, folder, "metacluster", append([]bench.Row{up, testenv}, rows...))
}

// testenvStart measures the startup of an integration test. It runs a Go benchmark, because testenv needs a testing.TB.
func testenvStart(ctx context.Context, checkout string, runs int) (bench.Row, error) {
	cmd := exec.CommandContext(ctx, "go", "test", "./internal/testing/testenv", "-run", "^$", "-bench", "Start", "-benchtime", "1x", "-count", strconv.Itoa(runs))
	cmd.Dir = checkout
	out, err := cmd.CombinedOutput()
	if err != nil {
		return bench.Row{}, fmt.Errorf("measuring testenv: %w: %s", err, out)
	}
	var seconds []float64
	for line := range strings.Lines(string(out)) {
		if f := strings.Fields(line); len(f) >= 4 && f[3] == "ns/op" {
			nanoseconds, err := strconv.ParseFloat(f[2], 64)
			if err != nil {
				return bench.Row{}, fmt.Errorf("reading %q: %w", line, err)
			}
			seconds = append(seconds, nanoseconds/1e9)
		}
	}
	if len(seconds) == 0 {
		return bench.Row{}, fmt.Errorf("measuring testenv printed no result: %s", out)
	}
	return bench.AtMost("testenv_start_seconds", "s", bench.Median(seconds), aimTestenvSeconds,
		fmt.Sprintf("median of %d, etcd and kube-apiserver of internal/testing/testenv", runs)), nil
}

func upFromNothing(ctx context.Context, metacluster string) (seconds float64, err error) {
	if err := runCommands(ctx, metacluster, "down"); err != nil {
		return 0, err
	}
	begun := time.Now()
	err = runCommands(ctx, metacluster, "up")
	return time.Since(begun).Seconds(), err
}

// residentMemory returns the RSS in total and by process.
func residentMemory(ctx context.Context) ([]bench.Row, error) {
	fmt.Printf("waiting for %s, until the work of starting is over\n", settle)
	if err := sleep.For(ctx, settle); err != nil {
		return nil, err
	}
	c, err := cluster.OpenOwn()
	if err != nil {
		return nil, err
	}
	status, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	const mib = 1 << 20
	total := 0.0
	var parts []bench.Row
	for _, p := range status.Parts {
		total += float64(p.RSS) / mib
		parts = append(parts, bench.Plain(metric(p.Name), "MiB", float64(p.RSS)/mib, "resident, shared pages counted in each"))
	}
	return append([]bench.Row{bench.Plain("rss_total_mib", "MiB", total, "sum of the parts")}, parts...), nil
}

func metric(part string) string {
	return "rss_" + strings.NewReplacer("/", "_", "-", "_").Replace(part) + "_mib"
}

// runCommands runs metacluster commands one after the other and shows what failed.
func runCommands(ctx context.Context, metacluster string, commands ...string) error {
	for _, command := range commands {
		if out, err := exec.CommandContext(ctx, metacluster, command).CombinedOutput(); err != nil {
			return fmt.Errorf("metacluster %s: %w: %s", command, err, out)
		}
	}
	return nil
}
