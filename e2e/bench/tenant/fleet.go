package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const fleetSize = 10

// measureFleet creates ten tenants one by one, to show how idle tenants slow down a creation, and then all at once.
func (b *benchmark) measureFleet(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, b.deleteTenants(context.WithoutCancel(ctx))) }()
	var all string
	var serial time.Duration
	for i := range fleetSize {
		manifest := tenantManifest(fmt.Sprintf("tenant-%d", i), "", "")
		took, err := b.create(ctx, manifest)
		if err != nil {
			return err
		}
		fmt.Printf("beside %d idle tenants: Ready after %.1f s\n", i, took.Seconds())
		all, serial = all+manifest, serial+took
	}
	start := time.Now()
	if err := b.deleteTenants(ctx); err != nil {
		return err
	}
	b.add(bench.Plain("delete_ten_seconds", "s", time.Since(start).Seconds(), "until nothing of them is left"))
	took, err := b.create(ctx, all)
	if err != nil {
		return err
	}
	b.add(bench.Less("create_ten_seconds", "s", took.Seconds(), "one by one", serial.Seconds(), "at once, until the last is Ready"))
	idle, err := b.measureUsage(ctx, b.settle, b.window/2)
	if err != nil {
		return err
	}
	operator, err := idle.sum(func(k container) bool { return k.name == component.MasterOperator })
	if err == nil {
		b.add(bench.Plain("operator_rss_mib_10", "MiB", operator.rssMiB, "with ten idle tenants"),
			bench.Plain("operator_millicores_10", "m", operator.millicores, "with ten idle tenants"))
	}
	return err
}
