package etcdmigration_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/etcdmigration"
	"github.com/metapilot/metapilot/operators/etcdrestore"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
)

const fleet = "fleet"

// fixture runs the controllers of migrations, gateways and restores against a real API server, etcd, etcd-agent and
// etcd-gateway. It stands in for the controllers of the members.
type fixture struct {
	client.Client
	t      *testing.T
	config *rest.Config
	node   *node
	// stopOperator waits until the controllers have stopped.
	stopOperator func()
}

var must = require.NoError

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: fleet, Name: name} }

func newFixture(t *testing.T) *fixture {
	binaries := t.TempDir()
	build := exec.Command("go", "build", "-ldflags=-s", "-o", binaries, "../../cmd/etcd-agent", "../../cmd/etcd-gateway")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	restricted := map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}
	must(t, c.Create(t.Context(), &corev1.Namespace{Name: fleet, Labels: restricted}))
	f := &fixture{Client: c, t: t, config: env.Config}
	f.node = &node{t: t, client: c, binaries: binaries, volumes: map[string]string{}, containers: map[types.UID]*container{}}
	t.Cleanup(func() {
		f.stopOperator()
		for _, c := range f.node.containers {
			if c.kill(); t.Failed() {
				t.Logf("log of %s:\n%s", c.name, c.log())
			}
		}
	})
	f.repeat(f.node.sync)
	f.startOperator()
	return f
}

func (f *fixture) repeat(step func(context.Context) error) {
	var running sync.WaitGroup
	running.Go(func() {
		for ctx := f.t.Context(); ctx.Err() == nil; time.Sleep(150 * time.Millisecond) {
			if err := step(ctx); err != nil {
				f.t.Log("retrying:", err)
			}
		}
	})
	f.t.Cleanup(running.Wait)
}

func (f *fixture) startOperator() {
	m, err := ctrl.NewManager(f.config, ctrl.Options{
		Scheme: f.Scheme(), Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(f.t, err)
	cache, err := etcdcache.New(m, nil)
	must(f.t, err)
	cached, direct, recorder, now := m.GetClient(), m.GetAPIReader(), m.GetEventRecorder("test"), clock.RealClock{}
	pods := agentrun.Config{Image: "image"}
	gateways := &etcdgateway.Reconciler{
		Client: cached, Direct: direct, Cache: cache, Recorder: recorder, Clock: now, Config: pods, Locate: f.node.locate,
	}
	must(f.t, gateways.SetupWithManager(m), (&etcdmigration.Reconciler{
		Client: cached, Direct: direct, Gateways: gateways, Recorder: recorder, Clock: now, Config: pods, Locate: f.node.locate, Workers: 4,
	}).SetupWithManager(m), (&etcdrestore.Reconciler{
		Client: cached, Direct: direct, Recorder: recorder, Clock: now, Config: pods, Locate: f.node.locate, Dial: f.dial,
	}).SetupWithManager(m))
	ctx, cancel := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(ctx) }) // A failure makes the test time out.
	f.stopOperator = func() { cancel(); running.Wait() }
}

// dial reaches the client ports of managed members, and nothing else.
func (f *fixture) dial(ctx context.Context, address string) (net.Conn, error) {
	f.node.mu.Lock()
	local := strings.NewReplacer(f.node.hosts...).Replace("https://" + address)
	f.node.mu.Unlock()
	if !strings.HasPrefix(local, "https://127.") {
		return nil, errors.New("no such member")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", strings.TrimPrefix(local, "https://"))
}

func (f *fixture) patch(o client.Object, text string) {
	f.t.Helper()
	patch, err := yaml.YAMLToJSON([]byte(text))
	must(f.t, err, f.Patch(f.t.Context(), o, client.RawPatch(types.MergePatchType, patch)))
}

// createCluster creates the EtcdCluster of a running etcd, with the status that its controller would report.
func (f *fixture) createCluster(name string, etcd *etcdtest.Cluster, spec string) {
	ec := &v1alpha1.EtcdCluster{ObjectMeta: named(name)}
	got, err := etcd.Client().Get(f.t.Context(), "any")
	must(f.t, err, yaml.UnmarshalStrict([]byte(spec), &ec.Spec), f.Create(f.t.Context(), ec))
	patch := client.MergeFrom(ec.DeepCopy())
	ec.Status.Identity = &v1alpha1.EtcdIdentity{ID: name, ClusterID: fmt.Sprintf("%x", got.Header.ClusterId), Revision: 1}
	conditions.Set(ec, time.Now(), conditions.Is(v1alpha1.ReadyCondition, "Serving", ""))
	must(f.t, f.Status().Patch(f.t.Context(), ec, patch))
}

// importCluster starts an etcd with a CA of its own.
func (f *fixture) importCluster(name string) *etcdtest.Cluster {
	etcd := etcdtest.Start(f.t, etcdtest.Options{TLS: true})
	_, pair := etcdtest.IssueDir(f.t, etcd.CA, "127.0.0.1")
	must(f.t, f.Create(f.t.Context(), &corev1.Secret{
		ObjectMeta: named(name), Data: map[string][]byte{"ca.crt": etcd.CA.Cert, "tls.crt": pair.Cert, "tls.key": pair.Key},
	}))
	f.createCluster(name, etcd, fmt.Sprintf(`imported: {endpoints: [%q], secretRef: {name: %s}, allowMaintenance: true}`,
		etcd.Endpoints()[0], name))
	return etcd
}

// startGateway creates two pods from the gateway's Deployment, and returns their URLs.
func (f *fixture) startGateway(cluster string) (urls []string) {
	f.patch(&v1alpha1.EtcdCluster{ObjectMeta: named(cluster)}, "spec: {gateway: {tlsSecretRef: {name: "+cluster+"}}}")
	d := &appsv1.Deployment{ObjectMeta: named(cluster + "-gateway")}
	etcdtest.Eventually(f.t, func(ctx context.Context) error { return f.Get(ctx, client.ObjectKeyFromObject(d), d) })
	for _, suffix := range []string{"-a", "-b"} {
		pod := &corev1.Pod{ObjectMeta: named(d.Name + suffix), Spec: d.Spec.Template.Spec}
		pod.Labels = d.Spec.Template.Labels
		must(f.t, f.Create(f.t.Context(), pod))
	}
	f.awaitCluster(cluster, func(ec *v1alpha1.EtcdCluster) bool {
		urls = nil
		f.node.with(d.Name, func(c *container) { urls = append(urls, "https://"+c.listen) })
		return len(urls) == 2 && ec.Status.Gateway != nil && ec.Status.Gateway.Phase == v1alpha1.EtcdGatewayReady
	})
	return urls
}

func (f *fixture) awaitCluster(name string, done func(*v1alpha1.EtcdCluster) bool) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		ec := &v1alpha1.EtcdCluster{}
		if err := f.Get(ctx, client.ObjectKey{Namespace: fleet, Name: name}, ec); err != nil || done(ec) {
			return err
		}
		time.Sleep(100 * time.Millisecond)
		return fmt.Errorf("EtcdCluster %s has the status %+v and the gateway %+v", name, ec.Status, ec.Status.Gateway)
	})
}

// manageCluster runs one member, and stops it while a restore holds the lock.
func (f *fixture) manageCluster(name string) *etcdtest.Cluster {
	names, etcd := etcdnames.Cluster{Namespace: fleet, Name: name}, etcdtest.New(f.t, etcdtest.Options{TLS: true})
	member := etcd.NewMember(names.PodName(0))
	dir, _ := etcdtest.IssueDir(f.t, etcd.CA, "127.0.0.1", names.Host(0))
	start := func() {
		member.Start("--cert-file="+filepath.Join(dir, "tls.crt"), "--key-file="+filepath.Join(dir, "tls.key"))
	}
	f.node.mu.Lock()
	f.node.hosts = append(f.node.hosts, names.ClientURL(0), member.ClientURL)
	f.node.volumes[names.ClaimName(0)] = filepath.Dir(member.DataDir)
	f.node.mu.Unlock()
	start()
	member.WaitReady()
	set := f.createWorkload(names, etcd)
	f.createCluster(name, etcd, "managed: {version: "+etcdtest.Version(f.t)+", members: 1}")
	f.repeat(func(ctx context.Context) error {
		ec := &v1alpha1.EtcdCluster{}
		if err := f.Get(ctx, client.ObjectKey{Namespace: fleet, Name: name}, ec); err != nil || (ec.Status.Lock == nil) == member.Running() {
			return err
		}
		if ec.Status.Lock == nil {
			start()
			return f.createMemberPod(ctx, set)
		}
		member.Kill()
		set.Spec.Replicas = new(int32(0))
		err := f.Update(ctx, set)
		set.Status.ObservedGeneration = set.Generation
		return errors.Join(err, f.Status().Update(ctx, set))
	})
	return etcd
}

func (f *fixture) createWorkload(names etcdnames.Cluster, etcd *etcdtest.Cluster) *appsv1.StatefulSet {
	labels := map[string]string{v1alpha1.EtcdClusterLabel: names.Name}
	set := &appsv1.StatefulSet{ObjectMeta: named(names.Name)}
	set.Labels, set.Spec.Template.Labels, set.Spec.Selector = labels, labels, &metav1.LabelSelector{MatchLabels: labels}
	set.Spec.Template.Spec = agentrun.NewPod(agentrun.Config{Image: "etcd"}, nil).PodSpec
	set.Spec.Template.Spec.RestartPolicy, set.Spec.Template.Spec.Containers[0].Name = "", etcdnames.Container
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: named(names.ClaimName(0))}
	ca := &corev1.Secret{ObjectMeta: named(names.ClientCASecret()), Data: map[string][]byte{"tls.crt": etcd.CA.Cert, "tls.key": etcd.CA.Key}}
	ctx := f.t.Context()
	must(f.t, yaml.Unmarshal([]byte("{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}"), &claim.Spec),
		f.Create(ctx, set), f.Create(ctx, claim), f.Create(ctx, ca))
	return set
}

func (f *fixture) createMemberPod(ctx context.Context, set *appsv1.StatefulSet) error {
	pod := &corev1.Pod{ObjectMeta: named(set.Name + "-0"), Spec: set.Spec.Template.Spec}
	err := f.Create(ctx, pod)
	state := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: etcdnames.Container, State: state}}
	return errors.Join(err, f.Status().Update(ctx, pod))
}
