package shard_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/internal/controller/shard"
)

const leaseDuration = 5 * time.Second

// fleet has one tenant, for which each shard works without a pause. A ConfigMap stands for the TenantCluster.
type fleet struct {
	*testing.T
	config           *rest.Config
	client           client.Client
	tenant           *corev1.ConfigMap
	active, overlaps atomic.Int32
	writer           atomic.Value // selector of the last one
}

// start runs a shard with leader election. It stops without giving up its Lease, as a killed process does.
func (f *fleet) start(selector string) (kill func()) {
	parsed, err := labels.Parse(selector)
	f.must(err)
	s := shard.New(shard.Config{
		Program: "test", Selector: parsed, Namespace: "default", LeaseDuration: leaseDuration, Tenant: &corev1.ConfigMap{},
	})
	m, err := ctrl.NewManager(f.config, ctrl.Options{
		BaseContext: func() context.Context { return shard.Into(context.Background(), s) },
		Metrics:     server.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
		LeaderElection: true, LeaderElectionID: s.LeaseName(), LeaderElectionNamespace: "default",
		LeaseDuration: new(leaseDuration), RenewDeadline: new(leaseDuration - time.Second), RetryPeriod: new(200 * time.Millisecond),
	})
	f.must(err)
	f.must(s.SetupWithManager(m))
	gate := &shard.Gate{}
	f.must(ctrl.NewControllerManagedBy(m).For(&corev1.ConfigMap{}).WatchesRawSource(gate).Complete(gate.Wrap(reconcile.Func(
		func(_ context.Context, request reconcile.Request) (reconcile.Result, error) {
			if request.Name != f.tenant.Name {
				return reconcile.Result{}, nil
			}
			if f.active.Add(1) > 1 {
				f.overlaps.Add(1)
			}
			defer f.active.Add(-1)
			f.writer.Store(selector)
			time.Sleep(300 * time.Millisecond)
			return reconcile.Result{RequeueAfter: time.Millisecond}, nil
		}))))
	ctx, cancel := context.WithCancel(f.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(ctx) })
	kill = func() { cancel(); running.Wait() }
	f.Cleanup(kill)
	return kill
}

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) label(value string) {
	f.Helper()
	patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"shard":`+value+`}}}`))
	f.must(f.client.Patch(f.Context(), f.tenant.DeepCopy(), patch))
}

func (f *fleet) awaitWriter(selector string) {
	f.Helper()
	f.writer.Store("<unset>") // The empty string is a selector.
	f.must(wait.PollUntilContextTimeout(f.Context(), 10*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return f.writer.Load() == selector, nil }))
}

func (f *fleet) mustHaveClaims(want bool) {
	f.Helper()
	if got, err := shard.HasClaims(f.config, "default", "test"); got != want || err != nil {
		f.Fatalf("got claims %t and error %v, want %t", got, err, want)
	}
}

func TestATenantNeverHasTwoWriters(t *testing.T) {
	f := newFleet(t)
	killDefault := f.start("!shard")
	killA := f.start("shard=a")
	f.awaitWriter("!shard")

	for range 3 {
		f.label(`"a"`)
		f.awaitWriter("shard=a")
		f.label("null")
		f.awaitWriter("!shard")
	}
	f.label(`"a"`)
	f.awaitWriter("shard=a")

	const overlapping = "shard in (a,b)"
	killOverlapping := f.start(overlapping)
	time.Sleep(leaseDuration + time.Second)
	f.awaitWriter("shard=a") // It keeps the tenant for as long as it has a leader.
	killA()
	f.awaitWriter(overlapping)

	f.label(`"none"`)
	time.Sleep(2 * time.Second)
	f.label("null")
	f.awaitWriter("!shard")

	f.label(`"b"`) // The shards are turned off while a tenant still has its label.
	f.awaitWriter(overlapping)
	killDefault()
	f.mustHaveClaims(true)
	f.start("")
	time.Sleep(3 * leaseDuration) // Time for a wrong takeover, which f.overlaps would count.
	killOverlapping()
	f.awaitWriter("")
	f.mustHaveClaims(false)
	if n := f.overlaps.Load(); n > 0 {
		t.Errorf("two shards worked for the tenant at the same time, %d times", n)
	}
}
