package etcdcluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdcluster"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
)

const nodeName = "node-a"

// fixture is one test's view of an API server with a running controller.
type fixture struct {
	t      *testing.T
	client client.Client
	clock  *skewedClock
	// addresses maps the members' cluster addresses to loopback.
	addresses *sync.Map
	key       client.ObjectKey
	// sync runs before each check of await.
	sync func(*v1alpha1.EtcdCluster)
}

// skewedClock is the real time, plus what a test has skipped.
type skewedClock struct{ skipped atomic.Int64 }

func (c *skewedClock) Now() time.Time                  { return time.Now().Add(time.Duration(c.skipped.Load())) }
func (c *skewedClock) Since(t time.Time) time.Duration { return c.Now().Sub(t) }
func (c *skewedClock) advance(d time.Duration)         { c.skipped.Add(int64(d)) }

func startController(t *testing.T) fixture {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	f := fixture{t: t, clock: &skewedClock{}, addresses: &sync.Map{}}
	f.must(errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Metrics: metricsserver.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
	})
	f.must(err)
	cache, err := etcdcache.New(m, nil)
	f.must(err)
	r := &etcdcluster.Reconciler{
		Client: m.GetClient(), Cache: cache, Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder("test"),
		Clock: f.clock, Interval: 500 * time.Millisecond, Dialer: f.dial,
	}
	r.SetPeerURL(func(c etcdnames.Cluster, i int32) string { return f.resolve(c.PeerURL(i)) })
	f.must(r.SetupWithManager(m))
	f.client, err = client.New(env.Config, client.Options{Scheme: scheme})
	f.must(err)
	f.create(&corev1.Node{Name: nodeName, Labels: map[string]string{corev1.LabelTopologyZone: "zone-a"}})
	stopped := make(chan error)
	go func() { stopped <- m.Start(t.Context()) }()
	t.Cleanup(func() { f.must(<-stopped) })
	return f
}

func (f *fixture) resolve(address string) string {
	if mapped, ok := f.addresses.Load(address); ok {
		return fmt.Sprint(mapped)
	}
	return address
}

// dial reaches only the members that a test has registered.
func (f *fixture) dial(ctx context.Context, address string) (net.Conn, error) {
	if _, ok := f.addresses.Load(address); !ok {
		f.t.Errorf("the controller dialed %s", address)
		return nil, errors.New("unknown address")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", f.resolve(address))
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) create(o client.Object) {
	f.t.Helper()
	f.must(f.client.Create(f.t.Context(), o))
}

// apply creates an object from JSON, so that the fields that it omits get their defaults.
func (f *fixture) apply(o client.Object, kind, spec string) {
	f.t.Helper()
	manifest := fmt.Appendf(nil, `{"apiVersion":"metapilot.io/v1alpha1","kind":%q,"metadata":{"name":%q},"spec":%s}`,
		kind, o.GetName(), spec)
	f.must(f.client.Patch(f.t.Context(), o, client.RawPatch(types.ApplyPatchType, manifest), client.FieldOwner("test")))
}

func (f *fixture) patch(o client.Object, patch string) {
	f.t.Helper()
	f.must(f.client.Patch(f.t.Context(), o, client.RawPatch(types.MergePatchType, []byte(patch))))
}

func (f *fixture) patchStatus(o client.Object, patch string) {
	f.t.Helper()
	f.must(f.client.Status().Patch(f.t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"status":`+patch+`}`))))
}

func (f *fixture) objectMeta() metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: f.key.Namespace, Name: f.key.Name}
}

func (f *fixture) cluster() *v1alpha1.EtcdCluster {
	f.t.Helper()
	ec := &v1alpha1.EtcdCluster{}
	f.must(f.client.Get(f.t.Context(), f.key, ec))
	return ec
}

// await returns the cluster once it passes the check.
func (f *fixture) await(what string, check func(*v1alpha1.EtcdCluster) bool) *v1alpha1.EtcdCluster {
	f.t.Helper()
	for deadline := time.Now().Add(etcdtest.Timeout); ; time.Sleep(100 * time.Millisecond) {
		ec := f.cluster()
		if f.sync != nil {
			f.sync(ec)
		}
		if check(ec) {
			f.t.Log(time.Now().Format(time.TimeOnly), what)
			return ec
		}
		if time.Now().After(deadline) {
			f.t.Fatalf("timed out waiting for %s; status: %+v", what, ec.Status)
		}
	}
}

// awaitReason waits for a condition with the reason and with the text in its message.
func (f *fixture) awaitReason(conditionType, reason, text string) *v1alpha1.EtcdCluster {
	f.t.Helper()
	return f.await(conditionType+" "+reason, func(ec *v1alpha1.EtcdCluster) bool {
		c := apimeta.FindStatusCondition(ec.Status.Conditions, conditionType)
		return c != nil && c.Reason == reason && strings.Contains(c.Message, text) && c.ObservedGeneration == ec.Generation
	})
}

// awaitRest waits until the cluster is ready with nothing left to do, and passes the check.
func (f *fixture) awaitRest(what string, check func(v1alpha1.EtcdClusterStatus) bool) *v1alpha1.EtcdCluster {
	f.t.Helper()
	ec := f.await(what, func(ec *v1alpha1.EtcdCluster) bool {
		all := ec.Status.Conditions
		// A second controller writes WorkloadReady, and the Ready condition of a tenant's etcd does not wait for it.
		if c := apimeta.FindStatusCondition(all, v1alpha1.WorkloadReadyCondition); c != nil && c.ObservedGeneration != ec.Generation {
			return false
		}
		return ec.Status.ObservedGeneration == ec.Generation && apimeta.IsStatusConditionTrue(all, v1alpha1.ReadyCondition) &&
			!apimeta.IsStatusConditionTrue(all, v1alpha1.ReconcilingCondition) && check(ec.Status)
	})
	conditionstest.Check(f.t, ec)
	return ec
}

func hasMembers(count string) func(v1alpha1.EtcdClusterStatus) bool {
	return func(s v1alpha1.EtcdClusterStatus) bool { return s.ReadyMembers == count }
}

// samples returns the sum of each metric over the cluster's series.
func (f *fixture) samples() map[string]float64 {
	families, err := metrics.Registry.Gather()
	f.must(err)
	sums := map[string]float64{}
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				if label.GetName() == "namespace" && label.GetValue() == f.key.Namespace {
					sums[family.GetName()] += metric.GetGauge().GetValue() + metric.GetCounter().GetValue()
				}
			}
		}
	}
	return sums
}
