package etcdgateway

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// fixture runs the controller without a node: the test starts the real gateway for each pod.
type fixture struct {
	client.Client
	t          *testing.T
	reconciler *Reconciler
	cluster    *v1alpha1.EtcdCluster
}

var must = require.NoError

func named(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

func TestController(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(t, err)
	cache, cacheErr := etcdcache.New(m, nil)
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, cacheErr, err)
	r := &Reconciler{
		Client: m.GetClient(), Direct: c, Cache: cache, Recorder: m.GetEventRecorder("test"), Clock: clock.RealClock{},
		Config: Config{Image: "gateway:v1"}, Locate: func(pod *corev1.Pod) string { return pod.Annotations["admin"] },
	}
	must(t, r.SetupWithManager(m))
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(t.Context()) }) // A failure makes the test time out.
	t.Cleanup(running.Wait)
	t.Run("imported", func(t *testing.T) { testImported(&fixture{Client: c, t: t, reconciler: r}) })
	t.Run("recreated", func(t *testing.T) { testRecreated(&fixture{Client: c, t: t, reconciler: r}) })
	t.Run("blocked deletion", func(t *testing.T) { testBlockedDeletion(&fixture{Client: c, t: t, reconciler: r}) })
	t.Run("tenant", func(t *testing.T) { testTenant(&fixture{Client: c, t: t, reconciler: r}) })
}

func (f *fixture) createCluster(name, spec string) {
	f.cluster = &v1alpha1.EtcdCluster{ObjectMeta: named("default", name)}
	must(f.t, yaml.UnmarshalStrict([]byte(spec), &f.cluster.Spec), f.Create(f.t.Context(), f.cluster))
}

func (f *fixture) patch(text string) {
	f.t.Helper()
	patch, err := yaml.YAMLToJSON([]byte(text))
	must(f.t, err, f.Patch(f.t.Context(), f.cluster, client.RawPatch(types.MergePatchType, patch)))
}

// eventually requests reconciles until the check passes, because not all inputs are watched.
func (f *fixture) eventually(check func(context.Context) error) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		f.cluster.Status.Gateway = nil
		f.patch(fmt.Sprintf(`metadata: {annotations: {reconcile.fluxcd.io/requestedAt: "%d"}}`, time.Now().UnixMilli()/500))
		return check(ctx)
	})
}

func (f *fixture) await(phase v1alpha1.EtcdGatewayPhase, message string) *v1alpha1.EtcdGatewayStatus {
	f.t.Helper()
	f.eventually(func(context.Context) error {
		s := f.cluster.Status.Gateway
		if s == nil || s.ObservedGeneration != f.cluster.Generation || s.Phase != phase || !strings.Contains(s.Message, message) {
			return fmt.Errorf("got %+v, want %s with %q", s, phase, message)
		}
		return nil
	})
	return f.cluster.Status.Gateway.DeepCopy()
}

func (f *fixture) get(o client.Object) {
	must(f.t, f.Get(f.t.Context(), client.ObjectKeyFromObject(o), o))
}

// runPod does the work of the Deployment controller and the kubelet, with the template's own flags and volumes.
func (f *fixture) runPod(binary string, d *appsv1.Deployment, name string) {
	t, template := f.t, d.Spec.Template
	pod := &corev1.Pod{ObjectMeta: named(d.Namespace, name), Spec: template.Spec}
	pod.Labels, pod.Annotations = template.Labels, map[string]string{"admin": etcdtest.Address(t)}
	args := strings.Join(template.Spec.Containers[0].Args, " ")
	for i, volume := range template.Spec.Volumes {
		args = strings.ReplaceAll(args, template.Spec.Containers[0].VolumeMounts[i].MountPath, f.mount(d.Namespace, volume))
	}
	args += " --listen=" + etcdtest.Address(t) + " --metrics-listen=" + etcdtest.Address(t) + " --admin-listen=" + pod.Annotations["admin"]
	process := exec.CommandContext(t.Context(), binary, strings.Fields(args)...)
	must(t, process.Start(), f.Create(t.Context(), pod))
	t.Cleanup(func() { process.Wait() })
	pod.Status = corev1.PodStatus{
		PodIP: "127.0.0.1", Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		ContainerStatuses: []corev1.ContainerStatus{{Name: appName, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}},
	}
	must(t, f.Status().Update(t.Context(), pod))
}

func (f *fixture) mount(namespace string, volume corev1.Volume) string {
	dir, secret := f.t.TempDir(), &corev1.Secret{}
	switch {
	case volume.ConfigMap != nil:
		configMap := &corev1.ConfigMap{ObjectMeta: named(namespace, volume.ConfigMap.Name)}
		f.get(configMap)
		secret.Data = map[string][]byte{configKey: []byte(configMap.Data[configKey])}
	case volume.Secret != nil && !*volume.Secret.Optional:
		secret.ObjectMeta = named(namespace, volume.Secret.SecretName)
		f.get(secret)
	}
	for name, data := range secret.Data {
		must(f.t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}
	return dir
}

func testImported(f *fixture) {
	t, binary := f.t, filepath.Join(f.t.TempDir(), appName)
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "../../cmd/etcd-gateway").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	etcd := etcdtest.Start(t, etcdtest.Options{TLS: true})
	users := &corev1.ConfigMap{ObjectMeta: named("default", "prod-gateway")}
	must(t, f.Create(t.Context(), users), f.Create(t.Context(), &corev1.Secret{
		ObjectMeta: named("default", "prod"),
		Data:       map[string][]byte{"ca.crt": etcd.CA.Cert, "tls.crt": etcd.ClientPair.Cert, "tls.key": etcd.ClientPair.Key},
	}))
	f.createCluster("prod", fmt.Sprintf(`{imported: {endpoints: [%q], secretRef: {name: prod}}, gateway: {}}`, etcd.Endpoints()[0]))
	f.await(v1alpha1.EtcdGatewayPending, "ConfigMap default/prod-gateway exists")
	must(t, f.Delete(t.Context(), users))
	f.await(v1alpha1.EtcdGatewayPending, "set spec.gateway.tlsSecretRef")
	f.patch(`spec: {gateway: {tlsSecretRef: {name: prod}}}`)
	f.await(v1alpha1.EtcdGatewayPending, "pods to start")
	d := &appsv1.Deployment{ObjectMeta: named("default", "prod-gateway")}
	f.get(d)
	f.runPod(binary, d, "a")
	f.await(v1alpha1.EtcdGatewayDegraded, "only one replica")
	f.runPod(binary, d, "b")
	first := f.await(v1alpha1.EtcdGatewayReady, "")

	f.patch(`spec: {gateway: {presets: [Events]}}`)
	second := f.await(v1alpha1.EtcdGatewayReady, "")
	f.patch(`spec: {gateway: {rules: [{name: r, class: typo}]}}`)
	third := f.await(v1alpha1.EtcdGatewayDegraded, `class "typo" does not exist`)
	if f.get(d); d.Generation != 1 || second.Replicas[1].ConfigVersion <= first.ConfigVersion || third.ConfigVersion != second.ConfigVersion {
		t.Errorf("the Deployment has generation %d after the statuses %+v, %+v and %+v", d.Generation, first, second, third)
	}
	f.checkRouting(users)
	f.checkMissingTarget()
	f.checkFailingWebhook()
	f.checkRejectedPodsAreRetried(d)
	f.patch(`spec: {gateway: null}`)
	f.awaitRemoval(d)
}

func (f *fixture) checkRejectedPodsAreRetried(d *appsv1.Deployment) {
	f.get(d)
	d.Status.Conditions = []appsv1.DeploymentCondition{{Type: "ReplicaFailure", Status: "True", Message: "exceeded quota"}}
	must(f.t, f.Status().Update(f.t.Context(), d))
	f.await(v1alpha1.EtcdGatewayDegraded, "exceeded quota")
	if f.get(d); d.Annotations["metapilot.io/retry"] == "" {
		f.t.Error("the Deployment is left to its ReplicaSet's back-off")
	}
}

func (f *fixture) checkFailingWebhook() {
	remove := testenv.FailWebhook(f.t, f.Client, "CREATE, UPDATE", "configmaps", func(ctx context.Context) error {
		return f.Create(ctx, &corev1.ConfigMap{ObjectMeta: named("default", "probe")}, client.DryRunAll)
	})
	f.patch(`spec: {gateway: {presets: [Events]}}`)
	f.await(v1alpha1.EtcdGatewayDegraded, testenv.FailingWebhook)
	remove()
	f.await(v1alpha1.EtcdGatewayReady, "")
}

func (f *fixture) checkRouting(configMap *corev1.ConfigMap) {
	route := func(fences ...etcdgatewayapi.Fence) {
		f.eventually(func(ctx context.Context) error {
			acks, err := f.reconciler.Route(ctx, f.cluster, etcdgatewayapi.Routing{Fences: fences})
			for _, ack := range acks {
				if s := ack.Status.Fences; ack.Err != nil || len(acks) != 2 || len(s) != len(fences) || len(s) > 0 && !s[0].Drained {
					return fmt.Errorf("got %+v", acks)
				}
			}
			return err
		})
	}
	outdated, err := f.reconciler.Router(f.t.Context(), f.cluster)
	must(f.t, err)
	route(etcdgatewayapi.Fence{ID: "move", Prefix: "/a", Deadline: time.Now().Add(time.Hour)})
	if acks, err := outdated.Push(f.t.Context()); !apierrors.IsConflict(err) { // A migration would take the pods for failed.
		f.t.Errorf("pushing an outdated configuration returns %+v and %v, want a conflict", acks, err)
	}
	must(f.t, f.Delete(f.t.Context(), configMap))
	f.eventually(func(ctx context.Context) error { return f.Get(ctx, client.ObjectKeyFromObject(configMap), configMap) })
	if stored := configMap.Data[configKey]; !strings.Contains(stored, `"id":"move"`) || !strings.Contains(stored, "Events") {
		f.t.Errorf("the fence or the last valid rules were lost with the ConfigMap: %s", stored)
	}
	f.patch(`spec: {gateway: null}`)
	f.await(v1alpha1.EtcdGatewayDegraded, "has routes or fences")
	f.patch(`spec: {gateway: {tlsSecretRef: {name: prod}}}`)
	route()
	f.checkFailedStoreIsRepeated()
}

func (f *fixture) checkFailedStoreIsRepeated() {
	router, err := f.reconciler.Router(f.t.Context(), f.cluster)
	must(f.t, err)
	ctx, cancel := context.WithCancel(f.t.Context())
	cancel()
	routing := etcdgatewayapi.Routing{Fences: []etcdgatewayapi.Fence{{ID: "lost", Prefix: "/a", Deadline: time.Now().Add(time.Hour)}}}
	for attempt := range 2 {
		if router.Store(ctx, routing) == nil {
			f.t.Errorf("attempt %d reports success, although nothing was written", attempt+1)
		}
	}
}

func (f *fixture) awaitRemoval(d *appsv1.Deployment) {
	f.eventually(func(ctx context.Context) error {
		if err := f.Get(ctx, client.ObjectKeyFromObject(d), d); !apierrors.IsNotFound(err) || f.cluster.Status.Gateway != nil {
			return errors.Join(err, fmt.Errorf("the gateway is still there: %+v", f.cluster.Status.Gateway))
		}
		return nil
	})
}

func (f *fixture) createTenant(home string) (client.Object, *pki.Authority) {
	ctx, tc := f.t.Context(), &v1alpha1.TenantCluster{ObjectMeta: named("default", "demo")}
	must(f.t, f.Patch(ctx, tc, client.RawPatch(types.ApplyPatchType, []byte(`{apiVersion: metapilot.io/v1alpha1,
 kind: TenantCluster, metadata: {name: demo},
 spec: {version: v1.36.3, placement: {nodeSelector: {pool: tenants}}}}`)), client.FieldOwner("test")))
	must(f.t, f.Status().Patch(ctx, tc, client.RawPatch(types.MergePatchType, []byte(`{"status": {"namespace": "`+home+`"}}`))))
	labels := tenantplan.Labels(tc)
	labels["pod-security.kubernetes.io/enforce"] = "restricted"
	ca, err := pki.NewAuthority("etcd", time.Now(), 1000*24*time.Hour)
	must(f.t, err)
	signer := &corev1.Secret{ObjectMeta: named(home, "etcd-client-ca"), Data: map[string][]byte{"tls.crt": ca.Cert, "tls.key": ca.Key}}
	must(f.t, f.Create(ctx, &corev1.Namespace{Name: home, Labels: labels}), f.Create(ctx, signer))
	return signer, ca
}

func testTenant(f *fixture) {
	const home = "tc-demo-1"
	t, ctx := f.t, f.t.Context()
	signer, ca := f.createTenant(home)
	f.createCluster("demo", `{tenant: {}, gateway: {replicas: 3, presets: [Events]}}`)
	status := f.await(v1alpha1.EtcdGatewayPending, "pods to start")
	d, credentials := &appsv1.Deployment{ObjectMeta: named(home, "etcd-gateway")}, &corev1.Secret{ObjectMeta: named(home, "etcd-gateway-credentials")}
	f.get(d)
	f.get(credentials)
	api := &corev1.Pod{ObjectMeta: named(home, "api"), Spec: *d.Spec.Template.Spec.DeepCopy()}
	api.Labels, api.Spec.Containers[0].Args = map[string]string{v1alpha1.ComponentLabel: "kube-apiserver"}, []string{"--etcd-servers=" + status.Endpoint}
	api.Spec.Containers[0].Name = "kube-apiserver"
	proxy := corev1.Container{Name: "mesh-proxy", Image: "proxy", SecurityContext: api.Spec.Containers[0].SecurityContext}
	api.Spec.Containers = append([]corev1.Container{proxy}, api.Spec.Containers...)
	must(t, ca.Check(credentials.Data["tls.crt"], time.Now()), f.Create(ctx, api)) // Admission checks the pod's security.
	if *d.Spec.Replicas != 3 || api.Spec.NodeSelector["pool"] != "tenants" || len(api.Spec.TopologySpreadConstraints) != 2 {
		t.Errorf("got %+v", d.Spec)
	}
	if env := api.Spec.Containers[1].Env; len(env) != 1 || env[0].ValueFrom.ConfigMapKeyRef.Key != "etcd.gomaxprocs" {
		t.Errorf("the gateway does not get etcd's GOMAXPROCS: %+v", env)
	}

	next, err := pki.NewAuthority("next", time.Now(), 1000*24*time.Hour)
	must(t, err)
	signer.(*corev1.Secret).Data = map[string][]byte{"tls.crt": next.Cert, "tls.key": next.Key}
	must(t, f.Update(ctx, signer))
	f.eventually(func(context.Context) error {
		f.get(credentials)
		return next.Check(credentials.Data["tls.crt"], time.Now())
	})

	must(t, f.Delete(ctx, f.cluster))
	f.createCluster("demo", `{tenant: {}}`)
	if f.await(v1alpha1.EtcdGatewayPending, ""); f.cluster.Spec.Gateway == nil || len(f.cluster.Spec.Gateway.Presets) != 1 {
		t.Errorf("a recreated EtcdCluster has the gateway %+v", f.cluster.Spec.Gateway)
	}
	must(t, f.Status().Patch(ctx, f.cluster, client.RawPatch(types.MergePatchType, []byte(`{"status": {"hibernated": true}}`))))
	f.await(v1alpha1.EtcdGatewayStopped, "")
	if f.get(d); *d.Spec.Replicas != 0 {
		t.Errorf("a hibernating tenant has %d replicas", *d.Spec.Replicas)
	}
	f.patch(`spec: {gateway: null}`)
	f.await(v1alpha1.EtcdGatewayRemoving, "API servers")
	f.get(d)
	must(t, f.Delete(ctx, api))
	f.awaitRemoval(d)
}
