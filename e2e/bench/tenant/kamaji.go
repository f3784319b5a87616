package main

import (
	"context"
	"errors"
	"os"

	"github.com/metapilot/metapilot/e2e/bench/internal/stormrig"
)

// compareKamaji compares the idle cost with that of a Kamaji tenant, which runs on the node that the earlier release
// used. Kamaji's etcd is charged to that tenant, although several tenants could share it.
func (b *benchmark) compareKamaji(ctx context.Context) (err error) {
	if b.peer == "" {
		return nil
	}
	kamaji := contender{
		name: "kamaji", node: b.release.node,
		isTenant:     func(k container) bool { return k.namespace == "kamaji" && k.pod != "operator" },
		isController: func(k container) bool { return k.namespace == "kamaji" && k.pod == "operator" },
	}
	work, err := os.MkdirTemp("", "metapilot-kamaji-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	script := func(verb string) func(context.Context) error {
		return func(ctx context.Context) error {
			return stormrig.RunKamajiScript(ctx, b.c, b.checkout, verb, b.peer, work, kamaji.node.Name, kamaji.node.Address.String())
		}
	}
	defer func() { err = errors.Join(err, script("down")(context.WithoutCancel(ctx))) }()
	for _, step := range []func(context.Context) error{script("up"), b.measureEmpty, script("tenant")} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	if err := b.createScaled(ctx, "", b.current); err != nil {
		return err
	}
	ours, theirs, err := b.measureCosts(ctx, kamaji)
	if err == nil {
		b.add(costRows("peer_idle_", ours, kamaji.name, theirs)...)
	}
	return err
}
