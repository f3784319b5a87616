package etcdmirror

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
)

var must = require.NoError

// environment is a real API server with the controller.
type environment struct {
	client client.Client
	agent  string
	nodes  sync.Map // by namespace
}

func newEnvironment(t *testing.T) *environment {
	e := &environment{agent: filepath.Join(t.TempDir(), "etcd-agent")}
	if out, err := exec.Command("go", "build", "-ldflags=-s", "-o", e.agent, "../../cmd/etcd-agent").CombinedOutput(); err != nil {
		t.Fatalf("building etcd-agent: %v\n%s", err, out)
	}
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(t, err)
	cache, cacheErr := etcdcache.New(m, nil)
	e.client, err = client.New(env.Config, client.Options{Scheme: scheme})
	must(t, cacheErr, err, (&Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Cache: cache, Recorder: m.GetEventRecorder("test"),
		Clock: clock.RealClock{}, Config: agentrun.Config{Image: "agent"}, Workers: 4,
		Locate: func(pod *corev1.Pod) string {
			n, _ := e.nodes.Load(pod.Namespace)
			return n.(*node).find(pod.Name).api
		},
	}).SetupWithManager(m))
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(t.Context()) }) // A failure makes the test time out.
	t.Cleanup(running.Wait)
	return e
}

// fixture is a namespace with the imported cluster "prod" and the standalone cluster "standby".
type fixture struct {
	client.Client
	t              *testing.T
	node           *node
	source, target *etcdtest.Cluster
	// peer is where a learner listens.
	peer   string
	mirror *v1alpha1.EtcdMirror
}

func (e *environment) newFixture(t *testing.T, namespace string) *fixture {
	f := &fixture{
		Client: client.NewNamespacedClient(e.client, namespace), t: t, peer: etcdtest.Address(t),
		source: etcdtest.Start(t, etcdtest.Options{}), target: etcdtest.Start(t, etcdtest.Options{TLS: true}),
	}
	f.node = &node{
		t: t, client: f.Client, namespace: namespace, agent: e.agent, claimDir: t.TempDir(), pods: map[types.UID]*runningPod{},
		addresses: []string{
			"https://standby-0.standby." + namespace + ".svc:2379", f.target.Members[0].ClientURL,
			"0.0.0.0:2380", f.peer, "127.0.0.1:2381", etcdtest.Address(t),
		},
	}
	e.nodes.Store(namespace, f.node)
	restricted := map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}
	must(t, e.client.Create(t.Context(), &corev1.Namespace{Name: namespace, Labels: restricted}),
		f.create("EtcdCluster", "prod", fmt.Sprintf(`{imported: {endpoints: [%q], allowMaintenance: true}}`, f.source.Endpoints()[0])),
		f.create("EtcdCluster", "standby", `{managed: {version: `+etcdtest.Version(f.t)+`, members: 1, image: etcd, storage: {size: 1Gi}}}`),
		f.Create(t.Context(), &corev1.Secret{
			Name: "standby-client-ca",
			Data: map[string][]byte{"tls.crt": f.target.CA.Cert, "tls.key": f.target.CA.Key},
		}))
	f.recordIdentity()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		defer f.node.stop(nil)
		for ; t.Context().Err() == nil; time.Sleep(200 * time.Millisecond) {
			if err := f.node.sync(ctx); err != nil {
				t.Log("retrying:", err)
			}
		}
	})
	t.Cleanup(func() { running.Wait(); cancel() })
	return f
}

func (f *fixture) create(kind, name, spec string) error {
	object := &unstructured.Unstructured{}
	must(f.t, yaml.Unmarshal(fmt.Appendf(nil, "{apiVersion: metapilot.io/v1alpha1, kind: %s, metadata: {name: %s}, spec: %s}",
		kind, name, spec), &object.Object))
	return f.Create(f.t.Context(), object)
}

func (f *fixture) patch(text string) error {
	patch, err := yaml.YAMLToJSON([]byte(text))
	must(f.t, err)
	return f.Patch(f.t.Context(), f.mirror, client.RawPatch(types.MergePatchType, patch))
}

func (f *fixture) cluster(name string) *v1alpha1.EtcdCluster {
	ec := &v1alpha1.EtcdCluster{}
	must(f.t, f.Get(f.t.Context(), client.ObjectKey{Name: name}, ec))
	return ec
}

func (f *fixture) recordIdentity() {
	got, err := f.target.Client().Get(f.t.Context(), "any")
	must(f.t, err)
	patch := fmt.Appendf(nil, `{"status": {"identity": {"id": "standby", "clusterID": "%x"}}}`, got.Header.ClusterId)
	must(f.t, f.Status().Patch(f.t.Context(), f.cluster("standby"), client.RawPatch(types.MergePatchType, patch)))
}

// awaitStatus causes reconciles, because a mirror at rest is polled rarely.
func (f *fixture) awaitStatus(name, what string, holds func(v1alpha1.EtcdMirrorStatus) bool) v1alpha1.EtcdMirrorStatus {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		f.mirror = &v1alpha1.EtcdMirror{}
		err := f.Get(ctx, client.ObjectKey{Name: name}, f.mirror)
		if s := f.mirror.Status; err != nil || s.ObservedGeneration == f.mirror.Generation && holds(s) {
			return err
		}
		f.touchPods(ctx)
		time.Sleep(300 * time.Millisecond)
		return fmt.Errorf("want %s, got %+v", what, f.mirror.Status)
	})
	conditionstest.Check(f.t, f.mirror)
	return f.mirror.Status
}

func (f *fixture) touchPods(ctx context.Context) {
	var pods corev1.PodList
	_ = f.List(ctx, &pods) // A failure only makes the wait longer.
	for _, pod := range pods.Items {
		if pod.Status.Phase == corev1.PodRunning {
			patch := fmt.Appendf(nil, `{"metadata": {"annotations": {"touched": "%d"}}}`, time.Now().UnixNano())
			_ = f.Patch(ctx, &pod, client.RawPatch(types.MergePatchType, patch))
			return
		}
	}
}

func (f *fixture) await(name, reason, message string) {
	f.t.Helper()
	f.awaitStatus(name, reason+": "+message, func(s v1alpha1.EtcdMirrorStatus) bool {
		c := apimeta.FindStatusCondition(s.Conditions, v1alpha1.ReadyCondition)
		return c != nil && c.Reason == reason && strings.Contains(c.Message, message)
	})
}

// runRestore stands in for the restore controller: it runs the real seed command for the mirror's EtcdRestore.
func (f *fixture) runRestore() {
	f.t.Helper()
	var list v1alpha1.EtcdRestoreList
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		if err := f.List(ctx, &list); err != nil || len(list.Items) > 0 {
			return err
		}
		return errors.New("there is no EtcdRestore")
	})
	restore, member := &list.Items[0], f.target.Members[0]
	if want := f.cluster("standby").Status.Identity.ClusterID; restore.Spec.ReplaceClusterID != want {
		f.t.Fatalf("the restore replaces %q, want %s", restore.Spec.ReplaceClusterID, want)
	}
	o := agentapi.SeedOptions{
		From: agentapi.FromEmpty, RestoreID: string(restore.UID), DataDir: member.DataDir, Name: member.Name,
		PeerURL: member.PeerURL, MinRevision: restore.Spec.MinRevision, ResultFile: filepath.Join(f.t.TempDir(), "result"),
	}
	if from := restore.Spec.Agent; from != nil {
		dir, err := f.node.mountSecret(f.t.Context(), &corev1.SecretVolumeSource{SecretName: from.SecretName})
		must(f.t, err)
		o.From, o.PrepareURL, o.TLSDir = agentapi.FromPrepare, "https://"+f.node.find(from.PodName).api, dir
	}
	member.Stop()
	if out, err := exec.Command(f.node.agent, o.Args()...).CombinedOutput(); err != nil {
		f.t.Fatalf("seeding: %v\n%s", err, out)
	}
	member.Start()
	member.WaitReady()
	f.recordIdentity()
	restore.Status.Phase = v1alpha1.RestoreSucceeded
	must(f.t, f.Status().Update(f.t.Context(), restore))
}

// write puts a key into the source, and waits until the status shows it as mirrored.
func (f *fixture) write(key string) (revision int64) {
	f.t.Helper()
	put, err := f.source.Client().Put(f.t.Context(), key, "value")
	must(f.t, err)
	f.awaitStatus(f.mirror.Name, "the write", func(s v1alpha1.EtcdMirrorStatus) bool {
		return s.Revision >= put.Header.Revision && s.Leader != ""
	})
	return put.Header.Revision
}
