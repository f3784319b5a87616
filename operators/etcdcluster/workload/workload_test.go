package workload_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/doctest"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/kubelettest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const name = "db"

// shiftedClock runs ahead of the real time.
type shiftedClock struct{ ahead atomic.Int64 }

func (c *shiftedClock) Now() time.Time                  { return time.Now().Add(time.Duration(c.ahead.Load())) }
func (c *shiftedClock) Since(t time.Time) time.Duration { return c.Now().Sub(t) }

// suite is an API server with a controller manager and the workload controller.
type suite struct {
	cache   client.Reader
	client  client.Client
	clock   shiftedClock
	kubelet *kubelettest.Kubelet
}

var must = require.NoError

func startSuite(t *testing.T) *suite {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../../charts/metapilot-crds/templates"}, ControllerManager: true})
	scheme := runtime.NewScheme()
	must(t, errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Metrics: metricsserver.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(t, err)
	cache, err := etcdcache.New(m, nil)
	must(t, err)
	s := &suite{cache: cache}
	s.client, err = client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	s.kubelet = kubelettest.Start(t, s.client, "")
	s.clock.ahead.Store(int64(30 * time.Second)) // Grace periods for failing pods are over at once.
	must(t, (&workload.Reconciler{
		Client: restartChecker{m.GetClient(), t, s.client}, Direct: m.GetAPIReader(), Cache: cache,
		Recorder: m.GetEventRecorder("test"), Clock: &s.clock,
		Config: plan.Config{Images: tenantplan.Images{Repository: "registry.k8s.io"}}, Workers: 4, Dialer: s.kubelet.Dial,
	}).SetupWithManager(m))
	stopped := make(chan error)
	go func() { stopped <- m.Start(t.Context()) }()
	t.Cleanup(func() { must(t, <-stopped) })
	return s
}

// cluster is the EtcdCluster of one test, in a namespace that enforces the restricted Pod Security Standard.
type cluster struct {
	*suite
	t     *testing.T
	names etcdnames.Cluster
}

func (s *suite) newCluster(t *testing.T) *cluster {
	ns := &corev1.Namespace{
		GenerateName: "test-", Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}}
	must(t, s.client.Create(t.Context(), ns))
	return &cluster{suite: s, t: t, names: etcdnames.Cluster{Namespace: ns.Name, Name: name}}
}

func (c *cluster) meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: c.names.Namespace, Name: name}
}

func (c *cluster) get(o client.Object) error {
	return c.client.Get(c.t.Context(), client.ObjectKeyFromObject(o), o)
}

func (c *cluster) create(members int32) {
	must(c.t, c.client.Create(c.t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name), Spec: v1alpha1.EtcdClusterSpec{
		Managed: &v1alpha1.ManagedEtcd{Version: "v3.6.14", Members: members},
	}}))
}

func (c *cluster) patch(fragment string, opts ...client.PatchOption) error {
	raw, err := yaml.YAMLToJSON([]byte(fragment))
	must(c.t, err)
	ec := &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name)}
	return c.client.Patch(c.t.Context(), ec, client.RawPatch(types.MergePatchType, raw), opts...)
}

// remove deletes objects and waits until they are gone.
func (c *cluster) remove(objects ...client.Object) {
	c.t.Helper()
	for _, o := range objects {
		must(c.t, client.IgnoreNotFound(c.client.Delete(c.t.Context(), o)))
	}
	c.awaitGone(objects...)
}

func (c *cluster) awaitGone(objects ...client.Object) {
	c.t.Helper()
	for _, o := range objects {
		etcdtest.Eventually(c.t, func(context.Context) error {
			if err := c.get(o); !apierrors.IsNotFound(err) {
				return errors.Join(err, fmt.Errorf("%T %s exists: created at %s, deleted at %v, finalizers %v",
					o, o.GetName(), o.GetCreationTimestamp(), o.GetDeletionTimestamp(), o.GetFinalizers()))
			}
			return nil
		})
	}
}

// deleteCluster also waits for the garbage collector.
func (c *cluster) deleteCluster() {
	c.t.Helper()
	c.remove(&v1alpha1.EtcdCluster{ObjectMeta: c.meta(name)})
	c.awaitGone(&appsv1.StatefulSet{ObjectMeta: c.meta(name)}, &corev1.Pod{ObjectMeta: c.meta("db-0")}, c.secret("db-client"))
}

func (c *cluster) secret(name string) *corev1.Secret { return &corev1.Secret{ObjectMeta: c.meta(name)} }

func (c *cluster) await(reason, message string) {
	c.t.Helper()
	etcdtest.Eventually(c.t, func(context.Context) error {
		ec := &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name)}
		err := c.get(ec)
		got := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition)
		if got == nil || got.ObservedGeneration != ec.Generation || got.Reason != reason || !strings.Contains(got.Message, message) {
			return errors.Join(err, fmt.Errorf("WorkloadReady is %v, want %s with %q", got, reason, message))
		}
		return nil
	})
}

// withClient connects as an application does: with the client Secret, to the name of the client Service.
func (c *cluster) withClient(use func(context.Context, *clientv3.Client) error) {
	c.t.Helper()
	etcdtest.Eventually(c.t, func(ctx context.Context) error {
		secret := c.secret("db-client")
		if err := c.get(secret); err != nil {
			return err
		}
		credentials := etcdaccess.Credentials{CA: secret.Data["ca.crt"], Cert: secret.Data["tls.crt"], Key: secret.Data["tls.key"]}
		etcd, err := etcdaccess.Connect(credentials, []string{string(secret.Data["endpoints"])}, etcdaccess.WithDialer(
			func(ctx context.Context, _ string) (net.Conn, error) {
				return c.kubelet.Dial(ctx, c.names.Host(0)+":2379")
			}))
		if err != nil {
			return err
		}
		defer etcd.Close()
		return use(ctx, etcd)
	})
}

func (c *cluster) write() {
	c.withClient(func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Put(ctx, "key", "value")
		return err
	})
}

func (c *cluster) expectKeys(want int64) {
	c.t.Helper()
	c.withClient(func(ctx context.Context, etcd *clientv3.Client) error {
		got, err := etcd.Get(ctx, "key")
		if err == nil && got.Count != want {
			c.t.Fatalf("the cluster has %d keys, want %d", got.Count, want)
		}
		return err
	})
}

func TestWorkload(t *testing.T) {
	s := startSuite(t)
	t.Run("concurrent", func(t *testing.T) {
		for name, test := range map[string]func(*testing.T, *cluster){
			"rollout": testRollout, "deletion": testDeletion, "conflict": testConflict, "validation": testValidation,
			"target": testDeletionOfATarget, "late claim": testDeletionDuringClaimCreation,
			"withdrawn restore": testWithdrawnRestore, "broken webhook": testBrokenWebhook,
			"broken pod webhook": testBrokenPodWebhook, "lost target": testLostTarget, "requested restart": testRequestedRestart,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, s.newCluster(t))
			})
		}
	})
	t.Run("renewal", func(t *testing.T) { testRenewal(t, s.newCluster(t)) })
}

// blockLogFile puts a folder named etcd.log on the members' volumes, which a preflight pod does not see.
func (c *cluster) blockLogFile() {
	var volumes corev1.PersistentVolumeList
	must(c.t, c.client.List(c.t.Context(), &volumes))
	for _, v := range volumes.Items {
		if v.Spec.ClaimRef.Namespace == c.names.Namespace {
			must(c.t, os.Mkdir(filepath.Join(v.Spec.HostPath.Path, "etcd.log"), 0o700))
		}
	}
}

func testRollout(t *testing.T, c *cluster) {
	c.create(3)
	c.await(plan.UpToDateReason, "")
	c.write()
	c.kubelet.TakeStarted(c.names.Namespace)

	must(t, c.patch(`spec: {managed: {extraArgs: [{name: heartbeat-interval, value: "900"}]}}`))
	c.await(plan.InvalidExtraArgsReason, "at least five heartbeats")
	must(t, c.patch(`spec: {managed: {extraArgs: [{name: auto-compaction-mode, value: never}]}}`))
	c.await(v1alpha1.PreflightFailedReason, "unknown auto-compaction-mode")
	must(t, c.patch(`spec: {managed: {extraArgs: [{name: log-outputs, value: /var/lib/etcd/other.log},
    {name: auth-token, value: "jwt,priv-key=/etc/metapilot/pki/server/tls.key,sign-method=RS256"}]}}`))
	c.await(v1alpha1.PreflightFailedReason, "private key")
	c.blockLogFile()
	must(t, c.patch(`spec: {managed: {extraArgs: [{name: log-outputs, value: /var/lib/etcd/etcd.log}]}}`))
	c.await(plan.RolledBackReason, "is a directory")
	must(t, c.patch(`spec: {managed: {extraArgs: null}}`))
	c.await(plan.UpToDateReason, "")
	for i := range int32(3) { // UpToDate does not wait for the member that was rolled back to start again.
		etcdtest.Eventually(t, func(context.Context) error {
			pod := &corev1.Pod{ObjectMeta: c.meta(c.names.PodName(i))}
			if err := c.get(pod); err != nil || !etcdset.ReadPod(pod).Ready {
				return errors.Join(err, fmt.Errorf("%s is not ready", pod.Name))
			}
			return nil
		})
	}
	if started := slices.Compact(c.kubelet.TakeStarted(c.names.Namespace)); len(started) != 1 {
		t.Errorf("the bad flag restarted %v, want one member", started)
	}

	must(t, c.patch(`spec: {managed: {resources: {limits: {memory: 1Gi}}}}`))
	c.await(plan.UpToDateReason, "")
	if started := slices.Sorted(slices.Values(c.kubelet.TakeStarted(c.names.Namespace))); !slices.Equal(started, []string{"db-0", "db-1", "db-2"}) {
		t.Errorf("the rollout restarted %v, want each member once", started)
	}
	c.expectKeys(1)
}

func testDeletion(t *testing.T, c *cluster) {
	c.create(1)
	c.await(plan.UpToDateReason, "")
	c.write()
	c.deleteCluster()
	c.create(1)
	c.await(plan.UpToDateReason, "")
	c.expectKeys(1)

	c.deleteCluster()
	c.awaitStatefulSetController()
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: c.meta("data-db-0")}
	c.remove(claim)
	c.create(1)
	c.await(v1alpha1.DataLostReason, "create an EtcdRestore")

	c.remove(c.secret("db-peer-ca"))
	c.await(plan.CAUnavailableReason, "Secret db-peer-ca is missing")

	must(t, c.patch(`spec: {managed: {deletionPolicy: Delete}}`))
	c.await(plan.CAUnavailableReason, "")
	c.deleteCluster()
	c.awaitGone(claim, c.secret("db-client-ca"))
	c.create(1)
	c.await(plan.UpToDateReason, "")
	c.expectKeys(0)
}

func testWithdrawnRestore(t *testing.T, c *cluster) {
	must(t, c.client.Create(t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name), Spec: v1alpha1.EtcdClusterSpec{
		Managed: &v1alpha1.ManagedEtcd{Version: "v3.6.14", Members: 1, InitialData: v1alpha1.InitialDataRestore},
	}}))
	c.await(v1alpha1.WaitingForRestoreReason, "")
	must(t, c.patch(`spec: {managed: {initialData: null}}`))
	c.await(plan.UpToDateReason, "")
}

// breakWebhook registers an unreachable webhook for creating a resource, and waits until it refuses the probe.
func (c *cluster) breakWebhook(resource string, probe client.Object) client.Object {
	t := c.t
	webhook := &admissionregistrationv1.ValidatingWebhookConfiguration{}
	must(t, yaml.Unmarshal(fmt.Appendf(nil, `
metadata: {name: %[1]s}
webhooks:
- name: broken.example.org
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: %[1]s, name: missing}}
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
  rules: [{operations: [CREATE], apiGroups: ["*"], apiVersions: [v1], resources: [%[2]s]}]
`, c.names.Namespace, resource), webhook))
	must(t, c.client.Create(t.Context(), webhook))
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if !apierrors.IsInternalError(c.client.Create(ctx, probe.DeepCopyObject().(client.Object), client.DryRunAll)) {
			return errors.New("the webhook is not called yet")
		}
		return nil
	})
	return webhook
}

// The dry run before a restart fails. That keeps the pod, but must not keep a hibernation or restore from stopping it.
func testBrokenPodWebhook(t *testing.T, c *cluster) {
	c.create(1)
	c.await(plan.UpToDateReason, "")
	pod := &corev1.Pod{ObjectMeta: c.meta("db-0")}
	must(t, c.get(pod))
	c.breakWebhook("pods", &corev1.Pod{ObjectMeta: c.meta("probe"), Spec: pod.Spec})
	must(t, c.patch(`spec: {managed: {resources: {limits: {memory: 1Gi}}}}`))
	c.await(etcdset.ActFailedReason, "failed calling webhook")
	c.write()

	hibernate := client.RawPatch(types.MergePatchType, []byte(`{"status": {"hibernated": true}}`))
	must(t, c.client.Status().Patch(t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name)}, hibernate))
	c.awaitGone(pod)
}

func testBrokenWebhook(t *testing.T, c *cluster) {
	webhook := c.breakWebhook("poddisruptionbudgets", &policyv1.PodDisruptionBudget{ObjectMeta: c.meta("probe")})
	c.create(3)
	c.await(etcdset.ActFailedReason, "failed calling webhook")
	c.remove(webhook)
	must(t, c.patch(`metadata: {annotations: {reconcile.fluxcd.io/requestedAt: now}}`))
	c.await(plan.UpToDateReason, "")
}

func testConflict(t *testing.T, c *cluster) {
	foreign := c.secret("db-server")
	must(t, c.client.Create(t.Context(), foreign))
	version := foreign.ResourceVersion
	c.create(1)
	must(t, c.patch(`spec: {managed: {deletionPolicy: Delete}}`))
	c.await(plan.NameConflictReason, "Secret db-server")
	c.awaitGone(c.secret("db-client-ca"), &appsv1.StatefulSet{ObjectMeta: c.meta(name)})
	c.deleteCluster()
	if err := c.get(foreign); err != nil || foreign.ResourceVersion != version {
		t.Errorf("the foreign Secret was changed or deleted: %v", err)
	}
}

func testValidation(t *testing.T, c *cluster) {
	const base = `{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, spec: {managed: {version: v3.6.14}}}`
	c.create(1)
	c.await(plan.UpToDateReason, "")
	for _, row := range doctest.ValidationRows(t, "EtcdCluster", 8, "create", "change", "stalled") {
		var err error
		switch row.When {
		case "create":
			o, fragment := &unstructured.Unstructured{}, map[string]map[string]map[string]any{}
			must(t, errors.Join(yaml.Unmarshal([]byte(base), &o.Object), yaml.Unmarshal([]byte(row.Input), &fragment)))
			for field, value := range fragment["spec"]["managed"] {
				must(t, unstructured.SetNestedField(o.Object, value, "spec", "managed", field))
			}
			o.SetNamespace(c.names.Namespace)
			o.SetName("new")
			err = c.client.Create(t.Context(), o, client.DryRunAll)
		case "change":
			err = c.patch(row.Input, client.DryRunAll)
		default:
			must(t, errors.Join(c.patch(`spec: {managed: {version: v3.6.14, extraArgs: null}}`), c.patch(row.Input)))
			c.await(stalledReason(row.Input), row.Message)
			continue
		}
		if err == nil || !strings.Contains(err.Error(), row.Message) {
			t.Errorf("%s: got error %v, want %q", row.Input, err, row.Message)
		}
	}
	if started := c.kubelet.TakeStarted(c.names.Namespace); len(started) != 1 {
		t.Errorf("invalid specs restarted the member: %v", started)
	}
}

func stalledReason(input string) string {
	if strings.Contains(input, "extraArgs") {
		return plan.InvalidExtraArgsReason
	}
	return plan.UnsupportedVersionChangeReason
}

func testRenewal(t *testing.T, c *cluster) {
	c.create(1)
	c.await(plan.UpToDateReason, "")
	before := map[string]string{}
	for _, name := range []string{"db-server", "db-peer", "db-client", "db-client-ca"} {
		secret := c.secret(name)
		must(t, c.get(secret))
		before[name] = string(secret.Data["tls.crt"])
	}
	c.clock.ahead.Store(int64(250 * 24 * time.Hour))
	must(t, c.patch(`metadata: {annotations: {reconcile.fluxcd.io/requestedAt: now}}`))
	for name, old := range before {
		etcdtest.Eventually(t, func(context.Context) error {
			secret := c.secret(name)
			err := c.get(secret)
			if renewed := string(secret.Data["tls.crt"]) != old; renewed == (name == "db-client-ca") {
				return fmt.Errorf("%s was renewed: %t", name, renewed)
			}
			return err
		})
	}
}
