package etcdcluster_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/kubelettest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdbackup"
	"github.com/metapilot/metapilot/operators/etcdcluster"
	standalone "github.com/metapilot/metapilot/operators/etcdcluster/workload"
	standaloneplan "github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/etcdmigration"
	"github.com/metapilot/metapilot/operators/etcdmirror"
	"github.com/metapilot/metapilot/operators/etcdrestore"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/internal/nodecache"
	"github.com/metapilot/metapilot/operators/nodeoperation"
	"github.com/metapilot/metapilot/operators/tenantcluster"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const fleet = "lifecycle"

// startOperator runs the real controllers, etcd and etcd-agent. The pods of a tenant's other components stay pending.
func startOperator(t *testing.T) (fixture, *kubelettest.Kubelet) {
	agent := filepath.Join(t.TempDir(), "etcd-agent")
	if out, err := exec.Command("go", "build", "-ldflags=-s", "-o", agent, "../../cmd/etcd-agent").CombinedOutput(); err != nil {
		t.Fatalf("building etcd-agent: %v\n%s", err, out)
	}
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}, ControllerManager: true})
	f, scheme := fixture{t: t}, runtime.NewScheme()
	f.must(errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Metrics: metricsserver.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
		Cache: cache.Options{ByObject: tenantcluster.Cached()},
	})
	f.must(err)
	objects, err := etcdcache.New(m, nil)
	f.must(err)
	nodes, err := nodecache.New(m)
	f.must(err)
	f.client, err = client.New(env.Config, client.Options{Scheme: scheme})
	f.must(err)
	k := kubelettest.Start(t, f.client, agent)

	c, direct, events, now := m.GetClient(), m.GetAPIReader(), m.GetEventRecorder("test"), clock.RealClock{}
	images, agents := tenantplan.Images{Repository: "example.org"}, etcdbackup.Config{Image: "etcd-agent"}
	members := &etcdcluster.Reconciler{Client: c, Direct: direct, Recorder: events, Clock: now, Cache: objects, Dialer: k.Dial}
	members.SetPeerURL(func(names etcdnames.Cluster, i int32) string { return k.Translate(names.PeerURL(i)) })
	for _, controller := range []interface{ SetupWithManager(ctrl.Manager) error }{
		members,
		&nodeoperation.Reconciler{Client: c, Cluster: nodes, Direct: direct, Recorder: events, Clock: now, Namespace: fleet},
		&tenantcluster.Sizer{Client: readOnlyPods{c}, Clock: now, StoreOnly: true},
		&tenantcluster.Reconciler{
			Client: c, Direct: direct, Recorder: events, Clock: now, Dialer: k.Dial,
			Config: tenantplan.Config{Images: images, SizeInTemplate: true},
		},
		&standalone.Reconciler{
			Client: c, Direct: direct, Recorder: events, Clock: now, Cache: objects, Dialer: k.Dial,
			Config: standaloneplan.Config{Images: images}, Workers: parallelPairs,
		},
		&etcdbackup.Reconciler{Client: c, Direct: direct, Recorder: events, Clock: now, Cache: objects, Config: agents, Locate: k.Locate},
		&etcdrestore.Reconciler{
			Client: c, Direct: direct, Recorder: events, Clock: now, Config: agents, Locate: k.Locate, Dial: k.Dial, Workers: 3,
		},
		&etcdmirror.Reconciler{Client: c, Direct: direct, Recorder: events, Clock: now, Cache: objects, Config: agents, Locate: k.Locate},
		&etcdmigration.Reconciler{
			Client: c, Direct: direct, Recorder: events, Clock: now, Config: agents, Locate: k.Locate, Workers: 3,
			Gateways: &etcdgateway.Reconciler{Client: c, Direct: direct, Recorder: events, Clock: now, Cache: objects, Config: agents},
		},
	} {
		f.must(controller.SetupWithManager(m))
	}
	stopped := make(chan error)
	go func() { stopped <- m.Start(t.Context()) }()
	t.Cleanup(func() { f.must(<-stopped) })
	f.create(&corev1.Namespace{Name: fleet})
	return f, k
}

// readOnlyPods keeps the Sizer from withdrawing the requests for a restart that a test makes in its place.
type readOnlyPods struct{ client.Client }

func (c readOnlyPods) Patch(ctx context.Context, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
	if _, isPod := o.(*corev1.Pod); isPod {
		return nil
	}
	return c.Client.Patch(ctx, o, patch, opts...)
}

// subject is one etcd, with the object through which a user configures it.
type subject struct {
	fixture
	kubelet *kubelettest.Kubelet
	kind    string
	owner   conditions.Object
	// field is the part of the owner's spec that configures etcd.
	field  string
	names  etcdnames.Cluster
	access member.Access
	// members is the size with which a test of overlapping operations has created it.
	members int32
	// written is the number of acknowledged keys, and revision that of the last.
	written, revision int64
	// before is the status at the end of the previous scenario.
	before v1alpha1.EtcdClusterStatus
}

func inFleet(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: fleet, Name: name} }

func (s *subject) configure(settings string) {
	s.patch(s.owner, fmt.Sprintf(`{"spec": {%q: %s}}`, s.field, settings))
}

// eventually polls at a pace that leaves the CPU to the controllers.
func (s *subject) eventually(check func(context.Context) error) {
	s.t.Helper()
	etcdtest.Eventually(s.t, func(ctx context.Context) error {
		err := check(ctx)
		if err != nil {
			time.Sleep(250 * time.Millisecond)
		}
		return err
	})
}

func (s *subject) awaitCondition(o conditions.Object, conditionType, reason string) {
	s.t.Helper()
	s.eventually(func(ctx context.Context) error {
		err := s.client.Get(ctx, client.ObjectKeyFromObject(o), o)
		if c := apimeta.FindStatusCondition(o.GetConditions(), conditionType); c == nil || c.Reason != reason {
			return errors.Join(err, fmt.Errorf("%s of %s is %+v, want %s", conditionType, o.GetName(), c, reason))
		}
		return err
	})
}

// awaitServing checks that each member has every acknowledged key, at no lower revision, and then writes one more.
func (s *subject) awaitServing(members int32) {
	s.t.Helper()
	ec := s.awaitRest(s.key.Name+" to serve", hasMembers(fmt.Sprintf("%d/%[1]d", members)))
	target, err := etcdaccess.Resolve(s.t.Context(), s.client, ec)
	s.must(err)
	s.access, err = member.AccessTo(s.t.Context(), s.client, target, s.kubelet.Dial)
	s.must(err)
	s.names, s.before = target.Cluster, ec.Status
	for _, endpoint := range s.names.ClientURLs(members) {
		etcd, err := s.access.Connect(s.t.Context(), endpoint)
		s.must(err)
		s.eventually(func(ctx context.Context) error {
			next := fmt.Sprintf("/key/%03d", s.written)
			got, err := etcd.Get(ctx, "/key/", clientv3.WithRange(next))
			if err != nil {
				return err
			}
			if got.Count != s.written || got.Header.Revision < s.revision {
				s.t.Fatalf("%s has %d keys at revision %d, want %d at %d", endpoint, got.Count, got.Header.Revision, s.written, s.revision)
			}
			put, err := etcd.Put(ctx, next, "value")
			if err == nil {
				s.written, s.revision = s.written+1, put.Header.Revision
			}
			return err
		})
		etcd.Close()
	}
}

func (s *subject) pod(i int32) *corev1.Pod {
	return &corev1.Pod{Namespace: s.names.Namespace, Name: s.names.PodName(i)}
}

func (s *subject) claim(i int32) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{Namespace: s.names.Namespace, Name: s.names.ClaimName(i)}
}

func (s *subject) awaitGone(objects ...client.Object) {
	s.t.Helper()
	for _, o := range objects {
		s.eventually(func(ctx context.Context) error {
			if err := s.client.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
				return client.IgnoreNotFound(err)
			}
			return fmt.Errorf("%T %s exists", o, o.GetName())
		})
	}
}

func (s *subject) restore(name string) *v1alpha1.EtcdRestore {
	return &v1alpha1.EtcdRestore{ObjectMeta: inFleet(s.key.Name + "-" + name)}
}

func (s *subject) startRestore(name, source string) {
	s.apply(s.restore(name), "EtcdRestore", fmt.Sprintf(`{"clusterRef": {"name": %q}, %s}`, s.key.Name, source))
}
