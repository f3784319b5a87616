package main

import (
	"context"
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/e2e/bench/internal/controlplane"
	"github.com/metapilot/metapilot/e2e/console/fixture"
)

const adminToken = "bench-admin"

// start starts the control plane without a watch cache, which would need several GiB for this many custom resources.
func start(p *controlplane.Plane) error {
	p.Env.ControlPlane.GetAPIServer().Configure().Set("watch-cache", "false").Set("token-auth-file", p.Path("tokens.csv"))
	if err := p.Write("tokens.csv", adminToken+",admin,1,system:masters\n"); err != nil {
		return err
	}
	return p.Start()
}

func tenantName(i int) string { return fmt.Sprintf("tenant-%05d", i) }

// load creates one tenant through the API server, and copies its objects directly in etcd for all other tenants.
func load(ctx context.Context, p *controlplane.Plane, tenants int) error {
	if err := fixture.Apply(ctx, p.Client, "{apiVersion: v1, kind: Namespace, metadata: {name: fleet}}"); err != nil {
		return err
	}
	first := fixture.Tenant{Namespace: "fleet", Name: tenantName(0), Tier: "gold", Scale: 2, Mode: "DryRun"}
	if err := fixture.Create(ctx, p.Client, "tenant.yaml", first); err != nil {
		return err
	}
	stored, err := p.Etcd.Get(ctx, "/registry/metapilot.io/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(8)
	for i := 1; i < tenants; i++ {
		group.Go(func() error {
			rename := func(text []byte) string { return strings.ReplaceAll(string(text), first.Name, tenantName(i)) }
			var puts []clientv3.Op
			for _, kv := range stored.Kvs {
				puts = append(puts, clientv3.OpPut(rename(kv.Key), rename(kv.Value)))
			}
			_, err := p.Etcd.Txn(ctx).Then(puts...).Commit()
			return err
		})
	}
	return group.Wait()
}
