package program

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestLeaseFollowsFlags(t *testing.T) {
	env := testenv.Start(t, testenv.Options{})
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(kubeconfig, env.KubeConfig, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", kubeconfig)
	o := parse(t, "--metrics-address=0 --health-address=0 --leader-namespace=default --leader-election-lease-duration=42s")
	m, err := o.Manager("test", cache.Options{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- Run(ctx, m) }()
	select {
	case err := <-stopped:
		t.Fatalf("the manager stopped before it was elected: %v", err)
	case <-m.Elected():
	}
	lease := o.Lease("test")
	err = m.GetAPIReader().Get(ctx, client.ObjectKeyFromObject(lease), lease)
	if err != nil || *lease.Spec.LeaseDurationSeconds != 42 {
		t.Errorf("got %v, %v; want a Lease of 42 seconds", lease.Spec, err)
	}
	cancel()
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}
