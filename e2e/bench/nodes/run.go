package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/internal/controlplane"
)

func run(ctx context.Context, out string, nodes int) (err error) {
	if nodes < 100 || nodes%100 != 0 {
		return fmt.Errorf("invalid -nodes %d: use a multiple of 100", nodes)
	}
	p := &simulatedCluster{}
	p.Plane, err = controlplane.New()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.Stop()) }()
	if err := p.start(ctx); err != nil {
		return err
	}
	if err := p.populate(ctx, nodes); err != nil {
		return err
	}
	planRows, err := p.measurePlan(ctx, nodes)
	if err != nil {
		return err
	}
	drainRows, err := p.measureDrains(ctx, nodes)
	if err != nil {
		return err
	}
	return bench.Write(os.Stdout, out, "nodes", append(planRows, drainRows...))
}
