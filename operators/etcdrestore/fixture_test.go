package etcdrestore_test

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

	"filippo.io/age"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdbackup"
	"github.com/metapilot/metapilot/operators/etcdrestore"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const fleet, clusterName = "fleet", "prod"

// fixture runs both controllers against a real API server, etcd member and etcd-agent. It stands in for the controllers
// of the workload and of the membership.
type fixture struct {
	client.Client
	t      *testing.T
	names  etcdnames.Cluster
	etcd   *etcdtest.Cluster
	member *etcdtest.Member
	node   *node
	// mu pauses the stand-ins.
	mu sync.Mutex
}

var must = require.NoError

func meta(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

func newFixture(t *testing.T, binary string, names etcdnames.Cluster) *fixture {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	f := &fixture{Client: c, t: t, names: names}
	f.create(defaultClass())
	f.etcd = etcdtest.New(t, etcdtest.Options{TLS: true})
	f.member = f.etcd.NewMember(names.PodName(0))
	f.node = &node{
		t: t, client: c, binary: binary, endpoint: f.member.ClientURL, processes: map[types.UID]*process{},
		volumes: map[string]string{"backups": t.TempDir(), names.ClaimName(0): filepath.Dir(f.member.DataDir)},
	}
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(t, err)
	f.setUpControllers(m)
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(t.Context()) }) // A failure makes the test time out.
	running.Go(f.runStandIns)
	t.Cleanup(running.Wait)
	return f
}

func build(t *testing.T, folder string) string {
	binary := filepath.Join(t.TempDir(), filepath.Base(folder))
	if out, err := exec.Command("go", "build", "-ldflags=-s", "-o", binary, "../../"+folder).CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", folder, err, out)
	}
	return binary
}

func (f *fixture) setUpControllers(m ctrl.Manager) {
	cache, err := etcdcache.New(m, nil)
	must(f.t, err)
	agents, recorder := etcdbackup.Config{Image: "etcd-agent"}, m.GetEventRecorder("test")
	must(f.t, (&etcdbackup.Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Cache: cache, Recorder: recorder, Clock: clock.RealClock{},
		Config: agents, Locate: f.node.locate,
	}).SetupWithManager(m), (&etcdrestore.Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: recorder, Clock: clock.RealClock{},
		Config: agents, Locate: f.node.locate, Dial: f.dial, Workers: 4,
		Images: tenantplan.Images{Exact: map[string]string{"etcd@" + etcdtest.Version(f.t): "etcd"}},
	}).SetupWithManager(m))
}

func (f *fixture) dial(ctx context.Context, address string) (net.Conn, error) {
	url := f.member.ClientURL
	if strings.HasSuffix(address, fmt.Sprint(":", etcdnames.MetricsPort)) {
		url = f.member.MetricsURL
	}
	_, address, _ = strings.Cut(url, "://")
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func (f *fixture) runStandIns() {
	defer f.node.stop(nil)
	for ctx := f.t.Context(); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		f.mu.Lock()
		if err := errors.Join(f.node.sync(ctx), client.IgnoreNotFound(f.syncMember(ctx))); err != nil {
			f.t.Log("retrying:", err)
		}
		f.mu.Unlock()
	}
}

func (f *fixture) cluster() *v1alpha1.EtcdCluster {
	ec := &v1alpha1.EtcdCluster{}
	must(f.t, f.Get(f.t.Context(), client.ObjectKey{Namespace: fleet, Name: clusterName}, ec))
	return ec
}

// syncMember runs the one member unless the cluster is locked or has no identity.
func (f *fixture) syncMember(ctx context.Context) error {
	ec, set := &v1alpha1.EtcdCluster{}, &appsv1.StatefulSet{}
	if err := f.Get(ctx, client.ObjectKey{Namespace: fleet, Name: clusterName}, ec); err != nil {
		return err
	}
	if err := f.Get(ctx, client.ObjectKey{Namespace: f.names.Namespace, Name: f.names.Name}, set); err != nil {
		return err
	}
	pod := &corev1.Pod{ObjectMeta: meta(f.names.Namespace, f.member.Name), Spec: set.Spec.Template.Spec}
	replicas, ready := int32(1), conditions.Is(v1alpha1.ReadyCondition, "Serving", "")
	if ec.Status.Lock != nil || ec.Status.Identity == nil {
		replicas, ready = 0, conditions.IsNot(v1alpha1.ReadyCondition, "Stopped", "")
	}
	if *set.Spec.Replicas == replicas && set.Status.ObservedGeneration > 0 {
		set.Status.ObservedGeneration = set.Generation
		return f.Status().Update(ctx, set)
	}
	conditions.Set(ec, time.Now(), ready)
	if err := f.Status().Update(ctx, ec); err != nil {
		return err
	}
	if err := f.setRunning(ctx, pod, replicas > 0); err != nil {
		return err
	}
	set.Spec.Replicas = &replicas
	if err := f.Update(ctx, set); err != nil {
		return err
	}
	set.Status.ObservedGeneration = set.Generation
	return f.Status().Update(ctx, set)
}

func (f *fixture) setRunning(ctx context.Context, pod *corev1.Pod, running bool) error {
	if !running {
		f.member.Kill()
		return client.IgnoreNotFound(f.Delete(ctx, pod))
	}
	f.startMember()
	if err := f.Create(ctx, pod); err != nil {
		return err
	}
	state := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: etcdnames.Container, State: state}}
	return f.Status().Update(ctx, pod)
}

func (f *fixture) startMember() {
	if !f.member.Running() {
		dir, _ := etcdtest.IssueDir(f.t, f.etcd.CA, "127.0.0.1", f.names.Host(0))
		f.member.Start("--cert-file="+filepath.Join(dir, "tls.crt"), "--key-file="+filepath.Join(dir, "tls.key"))
	}
}

func (f *fixture) create(objects ...client.Object) {
	f.t.Helper()
	for _, object := range objects {
		must(f.t, f.Create(f.t.Context(), object))
	}
}

// createNamespace enforces the restricted profile, so every agent pod is checked against it.
func (f *fixture) createNamespace(name string, labels map[string]string) {
	labels["pod-security.kubernetes.io/enforce"] = "restricted"
	f.create(&corev1.Namespace{Name: name, Labels: labels})
}

func claim(namespace, name string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: meta(namespace, name), Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{"storage": resource.MustParse("1Gi")}},
	}}
}

func (f *fixture) statefulSet() *appsv1.StatefulSet {
	labels := map[string]string{v1alpha1.EtcdClusterLabel: clusterName}
	set := &appsv1.StatefulSet{ObjectMeta: meta(f.names.Namespace, f.names.Name), Spec: appsv1.StatefulSetSpec{
		Selector: &metav1.LabelSelector{MatchLabels: labels}, VolumeClaimTemplates: []corev1.PersistentVolumeClaim{*claim("", "data")},
	}}
	set.Labels, set.Spec.Template.Labels = labels, labels
	set.Spec.Template.Spec = corev1.PodSpec{
		SecurityContext: &corev1.PodSecurityContext{
			RunAsNonRoot: new(true), SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
		Containers: []corev1.Container{{Name: "etcd", Image: "etcd", SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		}}},
	}
	return set
}

func (f *fixture) caSecret(name string) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: meta(f.names.Namespace, name), Data: map[string][]byte{"tls.crt": f.etcd.CA.Cert, "tls.key": f.etcd.CA.Key},
	}
}

func (f *fixture) createKey(name string) *v1alpha1.SecretRef {
	identity, err := age.GenerateX25519Identity()
	must(f.t, err)
	f.create(&corev1.Secret{ObjectMeta: meta(fleet, name), StringData: map[string]string{"key": identity.String()}})
	return &v1alpha1.SecretRef{Name: name}
}

// startCluster starts etcd with an encrypted backup to a volume. The EtcdCluster must exist.
func (f *fixture) startCluster(id string) *v1alpha1.EtcdBackup {
	f.startMember()
	f.member.WaitReady()
	got, err := f.etcd.Client().Get(f.t.Context(), "any")
	must(f.t, err)
	ec := f.cluster()
	ec.Status.Identity = &v1alpha1.EtcdIdentity{ID: id, ClusterID: fmt.Sprintf("%x", got.Header.ClusterId), Revision: 1}
	must(f.t, f.Status().Update(f.t.Context(), ec))
	backup := &v1alpha1.EtcdBackup{ObjectMeta: meta(fleet, "nightly"), Spec: v1alpha1.EtcdBackupSpec{
		ClusterRef: v1alpha1.EtcdClusterRef{Name: clusterName}, DeltaInterval: &metav1.Duration{Duration: 100 * time.Millisecond},
		Storage: v1alpha1.BackupStorage{Volume: &v1alpha1.VolumeStorage{ClaimName: "backups"}, EncryptionSecretRef: f.createKey("key")},
	}}
	f.create(f.caSecret(f.names.ClientCASecret()), f.caSecret(f.names.PeerCASecret()), claim(fleet, "backups"),
		claim(f.names.Namespace, f.names.ClaimName(0)), f.statefulSet(), backup)
	f.await(backup, "BackedUp")
	return backup
}
