package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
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
		return func(ctx context.Context) error { return b.runKamajiScript(ctx, verb, work, kamaji.node) }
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

func (b *benchmark) runKamajiScript(ctx context.Context, verb, work string, node network.Node) error {
	cmd := exec.CommandContext(ctx, "bash", filepath.Join(b.checkout, "e2e", "bench", "tenant", "kamaji.sh"),
		verb, b.peer, b.c.Kubeconfig(), work, node.Name, node.Address.String(), component.DefaultVersion)
	cmd.Env = append(os.Environ(), "PATH="+b.c.Tools+":"+os.Getenv("PATH"))
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("kamaji.sh %s: %w", verb, err)
	}
	return nil
}
