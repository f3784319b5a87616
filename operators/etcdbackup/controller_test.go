package etcdbackup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	clocktesting "k8s.io/utils/clock/testing"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
)

// fixture runs the controller without a node. The tests of package etcdrestore run it with the real agent.
type fixture struct {
	client.Client
	t      *testing.T
	clock  *clocktesting.FakePassiveClock
	backup *v1alpha1.EtcdBackup
}

var must = require.NoError

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "default", Name: name} }

func newFixture(t *testing.T) *fixture {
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
	f := &fixture{Client: c, t: t, clock: clocktesting.NewFakePassiveClock(time.Now().Add(time.Hour))}
	must(t, (&Reconciler{
		Client: m.GetClient(), Direct: c, Cache: cache, Recorder: m.GetEventRecorder("test"), Clock: f.clock,
		Config: Config{Image: "agent:v1", OmitUserIDs: true, PullSecrets: []types.NamespacedName{{Namespace: "kube-system", Name: "registry"}}},
	}).SetupWithManager(m))
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(t.Context()) }) // A failure makes the test time out.
	t.Cleanup(running.Wait)
	return f
}

func (f *fixture) patch(text string) {
	f.t.Helper()
	patch, err := yaml.YAMLToJSON([]byte(text))
	must(f.t, err, f.Patch(f.t.Context(), f.backup, client.RawPatch(types.MergePatchType, patch)))
}

func (f *fixture) secret(name string, data map[string]string) {
	f.t.Helper()
	secret := &corev1.Secret{ObjectMeta: named(name), StringData: data}
	must(f.t, client.IgnoreNotFound(f.Delete(f.t.Context(), secret)), f.Create(f.t.Context(), secret))
}

// eventually requests reconciles until the check passes, because users' Secrets are not watched.
func (f *fixture) eventually(check func(context.Context) error) {
	f.t.Helper()
	start := time.Now()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		// Requests become rarer, because each makes the status write of a slow reconcile conflict.
		request := bits.Len64(uint64(time.Since(start) / (200 * time.Millisecond)))
		f.patch(fmt.Sprintf(`metadata: {annotations: {reconcile.fluxcd.io/requestedAt: "%d-%d"}}`, start.UnixNano(), request))
		return check(ctx)
	})
}

func (f *fixture) await(conditionType, reason, message string) {
	f.t.Helper()
	f.eventually(func(context.Context) error {
		c := apimeta.FindStatusCondition(f.backup.Status.Conditions, conditionType)
		if c == nil || c.ObservedGeneration != f.backup.Generation || c.Reason != reason || !strings.Contains(c.Message, message) {
			return fmt.Errorf("got %+v, want %s/%s with %q", f.backup.Status.Conditions, conditionType, reason, message)
		}
		return nil
	})
	conditionstest.Check(f.t, f.backup)
}

func (f *fixture) objects() (*appsv1.Deployment, *corev1.Secret) {
	f.t.Helper()
	d, secret := &appsv1.Deployment{ObjectMeta: named("b-backup")}, &corev1.Secret{ObjectMeta: named("b-backup-agent")}
	must(f.t, f.Get(f.t.Context(), client.ObjectKeyFromObject(d), d), f.Get(f.t.Context(), client.ObjectKeyFromObject(secret), secret))
	return d, secret
}

func TestController(t *testing.T) {
	f := newFixture(t)
	f.backup = &v1alpha1.EtcdBackup{ObjectMeta: named("b")}
	must(t, yaml.UnmarshalStrict([]byte(`{clusterRef: {name: prod}, schedule: "0 0 30 2 *",
		storage: {prefix: "$(HOME)", s3: {bucket: etcd, secretRef: {name: s3}}}}`), &f.backup.Spec), f.Create(t.Context(), f.backup))
	f.checkSetupProblems()
	f.checkSecret()
	f.checkRecipient()
	f.checkDrillFit()
	f.checkScratch()
	f.checkMove()
	f.checkPodProblems()

	f.patch(`spec: {suspend: true}`)
	f.await("Ready", "Suspended", "")
	var deployments appsv1.DeploymentList
	must(t, f.List(t.Context(), &deployments))
	if len(deployments.Items) > 0 || testutil.ToFloat64(backupSuspended) != 1 {
		t.Errorf("a suspended backup has %d Deployments, and the metric %v", len(deployments.Items), testutil.ToFloat64(backupSuspended))
	}
	must(t, f.Delete(t.Context(), f.backup))
	etcdtest.Eventually(t, func(context.Context) error {
		if n := testutil.CollectAndCount(backupReady); n > 0 {
			return fmt.Errorf("%d series are left", n)
		}
		return nil
	})
}

// checkSetupProblems follows each message's remedy until the agent starts.
func (f *fixture) checkSetupProblems() {
	ctx := f.t.Context()
	f.await("Stalled", "ClusterUnavailable", "EtcdCluster prod does not exist")
	ec := &v1alpha1.EtcdCluster{ObjectMeta: named("prod")}
	must(f.t, yaml.UnmarshalStrict([]byte(`managed: {version: v3.6.14, storage: {size: 1Gi}}`), &ec.Spec), f.Create(ctx, ec))
	f.await("Reconciling", "WaitingForCluster", "")
	ec.Status.Identity = &v1alpha1.EtcdIdentity{ID: "id", ClusterID: "a1"}
	must(f.t, f.Status().Update(ctx, ec))
	f.await("Stalled", "InvalidSchedule", "no date matches it")
	f.secret("b-backup-agent", nil)
	f.patch(`spec: {schedule: "@daily"}`)
	f.await("Stalled", "NameConflict", "b-backup-agent")
	must(f.t, f.Delete(ctx, &corev1.Secret{ObjectMeta: named("b-backup-agent")}))
	f.await("Stalled", "SecretInvalid", "Secret default/s3 does not exist")
	f.secret("s3", map[string]string{"accessKeyID": "a"})
	f.await("Stalled", "SecretInvalid", `no key "secretAccessKey"`)
	f.secret("s3", map[string]string{"accessKeyID": "a", "secretAccessKey": "b"})
	f.await("Stalled", "PullSecretInvalid", "kube-system/registry")
	must(f.t, f.Create(ctx, &corev1.Secret{
		Namespace: "kube-system", Name: "registry", Type: corev1.SecretTypeDockerConfigJson,
		StringData: map[string]string{corev1.DockerConfigJsonKey: "{}"},
	}))
	f.await("Stalled", "ClusterUnavailable", "prod-client-ca")
	ca, err := pki.NewAuthority("etcd", time.Now(), 1000*time.Hour)
	must(f.t, err)
	for _, name := range []string{"prod-client-ca", "prod-peer-ca"} {
		f.secret(name, map[string]string{"tls.crt": string(ca.Cert), "tls.key": string(ca.Key)})
	}
	f.await("Reconciling", "Starting", "")
}

func (f *fixture) checkSecret() {
	f.await("CredentialsIncluded", "NotEncrypted", "encryptionSecretRef")
	d, secret := f.objects()
	pod := d.Spec.Template.Spec
	pull := client.ObjectKey{Namespace: "default", Name: pod.ImagePullSecrets[0].Name}
	must(f.t, f.Get(f.t.Context(), pull, &corev1.Secret{}))
	if args := strings.Join(pod.Containers[0].Args, " "); secret.Data["bundle"] != nil || pod.SecurityContext.RunAsUser != nil ||
		!strings.Contains(args, "--prefix=$$(HOME)") {
		f.t.Errorf("the agent has CA keys without encryption, a user ID, or a prefix that the kubelet expands: %+v", pod)
	}

	start := f.clock.Now()
	f.clock.SetTime(start.Add(48 * time.Hour))
	f.eventually(func(context.Context) error {
		if _, renewed := f.objects(); bytes.Equal(renewed.Data["tls.crt"], secret.Data["tls.crt"]) {
			return errors.New("the certificate is not renewed")
		}
		return nil
	})
	f.clock.SetTime(start)
	if after, _ := f.objects(); after.Generation != d.Generation {
		f.t.Error("renewing the certificate has restarted the agent")
	}

	f.secret("key", map[string]string{"key": "k"})
	f.patch(`spec: {storage: {encryptionSecretRef: {name: key}}}`)
	f.await("CredentialsIncluded", "NotStoredYet", "")
	if _, secret = f.objects(); secret.Data["bundle"] == nil {
		f.t.Error("the agent has no bundle, although it encrypts")
	}
}

func (f *fixture) checkPodProblems() {
	ctx := f.t.Context()
	d, _ := f.objects()
	pod := &corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta, Spec: d.Spec.Template.Spec}
	pod.Namespace, pod.Name = "default", "b-backup-1"
	must(f.t, f.Create(ctx, pod))
	waiting := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull"}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "agent", Image: "agent:v1", State: waiting}}
	must(f.t, f.Status().Update(ctx, pod))
	f.await("Stalled", "ImagePullFailed", "agent:v1")
	d.Status.Conditions = []appsv1.DeploymentCondition{{Type: "ReplicaFailure", Status: "True", Message: "exceeded quota"}}
	must(f.t, f.Status().Update(ctx, d))
	f.await("Stalled", "FailedCreate", "exceeded quota")
}
