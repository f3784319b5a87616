package shard_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// cachingShard filters Secrets. Its watches end after two seconds, so that they have to resume after inserted events.
type cachingShard struct {
	*fleet
	cache                client.Reader
	next                 http.RoundTripper
	streaming            bool
	failLoads            atomic.Bool
	failedLoads, invalid atomic.Int32
}

func (c *cachingShard) RoundTrip(r *http.Request) (*http.Response, error) {
	query := r.URL.Query()
	switch {
	case !strings.HasSuffix(r.URL.Path, "/secrets"):
	case query.Has("fieldSelector"):
		if c.failLoads.Load() {
			c.failedLoads.Add(1)
			return nil, errors.New("the list fails")
		}
	case query.Has("sendInitialEvents") && !c.streaming:
		return nil, errors.New("streaming lists are off")
	default:
		if strings.Trim(query.Get("resourceVersion"), "0123456789") != "" {
			c.invalid.Add(1)
		}
		query.Set("timeoutSeconds", "2")
		r = r.Clone(r.Context())
		r.URL.RawQuery = query.Encode()
	}
	return c.next.RoundTrip(r)
}

// startCaching runs a shard whose reconciles and releases fail the test if the cache lacks the tenant's Secrets.
func (f *fleet) startCaching(selector string, streaming bool, rule shard.CacheRule) *cachingShard {
	parsed, err := labels.Parse(selector)
	f.must(err)
	s := shard.New(shard.Config{
		Program: "test", Selector: parsed, Namespace: "default", LeaseDuration: time.Hour, Tenant: &corev1.ConfigMap{},
		CacheRules: []shard.CacheRule{rule},
	})
	c := &cachingShard{fleet: f, streaming: streaming}
	c.next, err = rest.TransportFor(f.config)
	f.must(err)
	m, err := ctrl.NewManager(f.config, ctrl.Options{
		BaseContext: func() context.Context { return shard.Into(context.Background(), s) },
		Cache:       s.FilterCache(cache.Options{HTTPClient: &http.Client{Transport: c}}),
		Metrics:     server.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
		LeaderElection: true, LeaderElectionID: s.LeaseName(), LeaderElectionNamespace: "default",
		GracefulShutdownTimeout: new(5 * time.Second),
	})
	f.must(err)
	f.must(s.SetupWithManager(m))
	c.cache = m.GetCache()
	gate := &shard.Gate{Release: c.checkComplete}
	f.must(ctrl.NewControllerManagedBy(m).For(&corev1.ConfigMap{}).WatchesRawSource(gate).Complete(gate.Wrap(reconcile.Func(
		func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
			if request.Name != f.tenant.Name {
				return reconcile.Result{}, nil
			}
			f.writer.Store(selector)
			return reconcile.Result{RequeueAfter: 5 * time.Millisecond}, c.checkComplete(ctx, request.NamespacedName)
		}))))
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(f.Context()) })
	f.Cleanup(running.Wait)
	return c
}

func (c *cachingShard) checkComplete(ctx context.Context, tenant client.ObjectKey) error {
	if tenant.Name != c.tenant.Name {
		return nil
	}
	got, err := c.contents(ctx)
	if err == nil && (!strings.Contains(got, "ca=v") || !strings.Contains(got, "kubeconfig=v")) {
		c.Errorf("a shard acted for the tenant with the Secrets %q", got)
	}
	return err
}

func (c *cachingShard) contents(ctx context.Context) (string, error) {
	var list corev1.SecretList
	err := c.cache.List(ctx, &list)
	var all []string
	for _, s := range list.Items {
		all = append(all, fmt.Sprintf("%s=%s", s.Name, s.Data["key"]))
	}
	slices.Sort(all)
	return strings.Join(all, " "), err
}

func (c *cachingShard) awaitContents(want string) {
	c.Helper()
	var got string
	err := wait.PollUntilContextTimeout(c.Context(), 10*time.Millisecond, 30*time.Second, true, func(ctx context.Context) (bool, error) {
		got, _ = c.contents(ctx) // It fails until the cache has started.
		return got == want, nil
	})
	if err != nil {
		c.Fatalf("the cache has %q, want %q", got, want)
	}
}

func secretOf(tenant, namespace, name, value string) *corev1.Secret {
	return &corev1.Secret{StringData: map[string]string{"key": value},
		Namespace: namespace, Name: name, Labels: map[string]string{v1alpha1.FleetLabel: "default", v1alpha1.TenantLabel: tenant}}
}

func TestAShardCachesOnlyItsTenants(t *testing.T) {
	f, ctx := newFleet(t), t.Context()
	for _, o := range []client.Object{
		&corev1.Namespace{Name: "home"},
		secretOf("tenant", "home", "ca", "v1"), secretOf("tenant", "home", "old", "v1"),
		secretOf("tenant", "default", "kubeconfig", "v1"), secretOf("late", "default", "orphan", "v1"),
	} {
		f.must(f.client.Create(ctx, o))
	}
	drop := shard.CacheRule{Kind: &corev1.Secret{}}
	summarize := shard.CacheRule{Kind: &corev1.Secret{}, Summarize: func(o client.Object) { o.(*corev1.Secret).Data = nil }}
	first, second := f.startCaching("!shard", true, summarize), f.startCaching("shard=a", true, drop)
	first.awaitContents("ca=v1 kubeconfig=v1 old=v1 orphan=v1")
	second.awaitContents("orphan=v1")
	f.awaitWriter("!shard")

	t.Log("A tenant that arrives after its objects is evicted.")
	late := &corev1.ConfigMap{Namespace: "default", Name: "late", Labels: map[string]string{"shard": "b"}}
	f.must(f.client.Create(ctx, late))
	second.awaitContents("")

	t.Log("A shard waits for its lists, and gets the changes that it has hidden.")
	f.must(f.client.Update(ctx, secretOf("tenant", "home", "ca", "v2")))
	f.must(f.client.Delete(ctx, secretOf("tenant", "home", "old", "")))
	second.failLoads.Store(true)
	f.label(`"a"`)
	first.awaitContents("ca= kubeconfig= orphan=")
	f.must(f.client.Update(ctx, secretOf("tenant", "default", "kubeconfig", "v2")))
	time.Sleep(3 * time.Second) // Time for a wrong reconcile, and for the watches to resume.
	second.failLoads.Store(false)
	f.awaitWriter("shard=a")
	second.awaitContents("ca=v2 kubeconfig=v2")
	if second.failedLoads.Load() == 0 {
		t.Error("no list has failed")
	}

	t.Log("A standby follows too, and quick moves lose no change.")
	standby := f.startCaching("shard=a", false, drop)
	standby.awaitContents("ca=v2 kubeconfig=v2")
	for i := range 30 {
		f.label([]string{`"a"`, "null"}[i%2])
		f.must(f.client.Update(ctx, secretOf("tenant", "home", "ca", fmt.Sprint("v", i))))
	}
	f.awaitWriter("!shard")
	first.awaitContents("ca=v29 kubeconfig=v2 orphan=")
	second.awaitContents("")
	standby.awaitContents("")

	t.Log("What a deleted tenant leaves behind belongs to the default shard.")
	f.must(f.client.Delete(ctx, late))
	first.awaitContents("ca=v29 kubeconfig=v2 orphan=v1")
	if n := first.invalid.Load() + second.invalid.Load() + standby.invalid.Load(); n > 0 {
		t.Errorf("%d requests had a resource version that is not the API server's", n)
	}
}

func newFleet(t *testing.T) *fleet {
	f := &fleet{T: t, config: testenv.Start(t, testenv.Options{}).Config, tenant: &corev1.ConfigMap{}}
	var err error
	f.client, err = client.New(f.config, client.Options{})
	f.must(err)
	f.tenant.Namespace, f.tenant.Name = "default", "tenant"
	f.must(f.client.Create(t.Context(), f.tenant))
	return f
}
