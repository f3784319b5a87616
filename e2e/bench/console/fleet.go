package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/e2e/console/fixture"
)

const adminToken = "bench-admin"

// newEnvironment has no watch cache, which would need several GiB for this many custom resources.
func newEnvironment(checkout, folder string) (*envtest.Environment, error) {
	env := &envtest.Environment{
		BinaryAssetsDirectory:    filepath.Join(checkout, "bin", "assets"),
		CRDDirectoryPaths:        []string{filepath.Join(checkout, "charts", "metapilot-crds", "templates")},
		ControlPlaneStartTimeout: 3 * time.Minute, ControlPlaneStopTimeout: time.Minute,
		CRDInstallOptions: envtest.CRDInstallOptions{MaxTime: 3 * time.Minute},
	}
	tokens := filepath.Join(folder, "tokens.csv")
	env.ControlPlane.GetAPIServer().Configure().Set("watch-cache", "false").Set("token-auth-file", tokens)
	return env, os.WriteFile(tokens, []byte(adminToken+",admin,1,system:masters\n"), 0o600)
}

func tenantName(i int) string { return fmt.Sprintf("tenant-%05d", i) }

// load creates one tenant through the API server, and copies what that stored for all others.
func load(ctx context.Context, env *envtest.Environment, tenants int) error {
	c, err := client.New(env.Config, client.Options{})
	if err != nil {
		return err
	}
	if err := fixture.Apply(ctx, c, "{apiVersion: v1, kind: Namespace, metadata: {name: fleet}}"); err != nil {
		return err
	}
	first := fixture.Tenant{Namespace: "fleet", Name: tenantName(0), Tier: "gold", Scale: 2, Mode: "DryRun"}
	if err := fixture.Create(ctx, c, "tenant.yaml", first); err != nil {
		return err
	}
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{env.ControlPlane.Etcd.URL.String()}})
	if err != nil {
		return err
	}
	defer etcd.Close()
	stored, err := etcd.Get(ctx, "/registry/metapilot.io/", clientv3.WithPrefix())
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
			_, err := etcd.Txn(ctx).Then(puts...).Commit()
			return err
		})
	}
	return group.Wait()
}
