package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
)

// cost is the wall time, CPU time and peak memory of a sequence of commands.
type cost struct{ seconds, mib float64 }

// repeat returns the median cost of several runs, and whether all of them printed the same output.
func repeat(ctx context.Context, folder string, runs int, commands func() [][]string) (median cost, identical bool, err error) {
	var seconds, mib []float64
	var first []byte
	identical = true
	for i := range runs {
		var printed bytes.Buffer
		began, most := time.Now(), 0.0
		for _, args := range commands() {
			used, err := measured(ctx, folder, &printed, args)
			if err != nil {
				return median, false, err
			}
			most = max(most, used)
		}
		seconds, mib = append(seconds, time.Since(began).Seconds()), append(mib, most)
		if i == 0 {
			first = printed.Bytes()
		}
		identical = identical && bytes.Equal(first, printed.Bytes())
	}
	return cost{bench.Median(seconds), bench.Median(mib)}, identical, nil
}

// measured is the most memory in MiB that a command had.
func measured(ctx context.Context, folder string, out *bytes.Buffer, args []string) (float64, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	var problem bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = folder, out, &problem
	if err := cmd.Run(); err != nil {
		return 0, fmt.Errorf("%v: %w: %s", args, err, problem.Bytes())
	}
	used, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	if !ok {
		return 0, errors.New("this system does not tell what a process has used")
	}
	return float64(used.Maxrss) / 1024, nil
}
