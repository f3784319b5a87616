// Command etcd (bench) measures backup and restore with real etcd, agent and S3 processes.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/metapilot/metapilot/e2e/bench"
)

// measurements run in order, and each adds rows.
var measurements = []func(context.Context, options) ([]bench.Row, error){measureReplacement, measureAgent}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "bench-etcd:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	if len(os.Args) == 4 && os.Args[1] == etcdutlCommand {
		return etcdutlRestore(os.Args[2], os.Args[3])
	}
	o, err := parseFlags()
	if err != nil {
		return err
	}
	var rows []bench.Row
	for _, measure := range measurements {
		more, err := measure(ctx, o)
		if err != nil {
			return err
		}
		rows = append(rows, more...)
	}
	return errors.Join(bench.Write(os.Stdout, o.out, "etcd", rows), checkZeros(rows))
}
