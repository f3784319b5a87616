package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/internal/stormrig"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

func measure(ctx context.Context, o options) error {
	checkout, err := component.Checkout()
	if err != nil {
		return err
	}
	rig, err := stormrig.Open(ctx, namespace)
	if err != nil {
		return err
	}
	b := &benchmark{Rig: rig, o: o}
	if o.peer != "" {
		rig.Namespace = kamajiNamespace
		return b.measureKamaji(ctx, checkout)
	}
	if err := rig.Reset(ctx); err != nil {
		return err
	}
	var rows []bench.Row
	for _, part := range []func(context.Context) ([]bench.Row, error){b.measureDecide, b.measureResize, b.measureRecovery, b.measureSurvival} {
		var more []bench.Row
		more, err = part(ctx)
		rows = append(rows, more...)
		if err != nil { // The rows so far are still written.
			break
		}
	}
	return errors.Join(err, bench.Write(os.Stdout, filepath.Join(checkout, "bench"), "scaler", rows))
}
