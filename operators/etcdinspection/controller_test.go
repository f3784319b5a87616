package etcdinspection

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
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
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

var must = require.NoError

func startController(t *testing.T) client.Client {
	t.Helper()
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	must(t, errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(t, err)
	must(t, (&Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder("test"), Clock: clock.RealClock{},
		Window: 50 * time.Millisecond,
	}).SetupWithManager(m))
	stopped := make(chan error)
	go func() { stopped <- m.Start(t.Context()) }()
	t.Cleanup(func() { must(t, <-stopped) })
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	return c
}

// inspect requests inspections until one has the reason and the severity.
func inspect(t *testing.T, c client.Client, ei *v1alpha1.EtcdInspection, reason, severity string) {
	t.Helper()
	request := ""
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if request == "" {
			request = time.Now().Format(time.RFC3339Nano)
			patch(t, c, ei, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, fluxmeta.ReconcileRequestAnnotation, request))
		}
		var read v1alpha1.EtcdInspection
		if err := c.Get(ctx, client.ObjectKeyFromObject(ei), &read); err != nil || read.Status.LastHandledReconcileAt != request {
			return errors.Join(err, errors.New("the request is not handled"))
		}
		*ei, request = read, ""
		if ready := apimeta.FindStatusCondition(ei.Status.Conditions, "Ready"); ready.Reason != reason || ei.Status.Severity != severity {
			return fmt.Errorf("want %s and %s, got %+v", reason, severity, ei.Status)
		}
		return nil
	})
	conditionstest.Check(t, ei)
}

func patch(t *testing.T, c client.Client, object client.Object, body string) {
	t.Helper()
	must(t, c.Patch(t.Context(), object, client.RawPatch(types.MergePatchType, []byte(body))))
}

func awaitEvent(t *testing.T, c client.Client, reason, text string) {
	t.Helper()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		var events eventsv1.EventList
		err := c.List(ctx, &events)
		for _, event := range events.Items {
			if event.Reason == reason && strings.Contains(event.Note, text) {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("no event %s with %q in %v", reason, text, events.Items))
	})
}

func awaitSeries(t *testing.T, want int, names ...string) {
	t.Helper()
	etcdtest.Eventually(t, func(context.Context) error {
		got := 0
		for _, gauge := range []prometheus.Collector{findingsGauge, unknownGauge, dueGauge, keysGauge, bytesGauge, writesGauge} {
			got += testutil.CollectAndCount(gauge, names...)
		}
		if got != want {
			return fmt.Errorf("%v has %d series, want %d", names, got, want)
		}
		return nil
	})
}

func TestInspectionOfAnImportedCluster(t *testing.T) {
	c, cluster := startController(t), etcdtest.Start(t, etcdtest.Options{TLS: true})
	meta := metav1.ObjectMeta{Namespace: "default", Name: "vm"}
	ei := &v1alpha1.EtcdInspection{ObjectMeta: meta, Spec: v1alpha1.EtcdInspectionSpec{
		ClusterRef: v1alpha1.EtcdClusterRef{Name: "vm"}, Checks: check.Names(), // The CRD must know every check.
	}}
	must(t, c.Create(t.Context(), ei))
	for _, spec := range []string{`{"checks":["typo"]}`, `{"interval":"1d"}`, `{"interval":"0s"}`} {
		if err := c.Patch(t.Context(), ei, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))); !apierrors.IsInvalid(err) {
			t.Errorf("%s: got %v", spec, err)
		}
	}
	patch(t, c, ei, `{"spec":{"checks":["health","resources","large-objects"],"thresholds":{"objectBytes":100}}}`)
	inspect(t, c, ei, ClusterUnavailableReason, v1alpha1.SeverityUnknown)

	secret := &corev1.Secret{ObjectMeta: meta, Data: map[string][]byte{"ca.crt": []byte("no PEM")}}
	must(t, c.Create(t.Context(), secret))
	must(t, c.Create(t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: meta, Spec: v1alpha1.EtcdClusterSpec{
		Imported: &v1alpha1.ImportedEtcd{Endpoints: cluster.Endpoints(), SecretRef: &v1alpha1.SecretRef{Name: "vm"}},
	}}))
	inspect(t, c, ei, ClusterInvalidReason, v1alpha1.SeverityUnknown)

	secret.Data = map[string][]byte{"ca.crt": cluster.CA.Cert, "tls.crt": cluster.ClientPair.Cert, "tls.key": cluster.ClientPair.Key}
	must(t, c.Update(t.Context(), secret))
	inspect(t, c, ei, InspectedReason, v1alpha1.SeverityNone)

	const key = "/app/\xff%s/big"
	_, err := cluster.Client().Put(t.Context(), key, strings.Repeat("x", 100))
	must(t, err)
	inspect(t, c, ei, InspectedReason, v1alpha1.SeverityWarning)
	awaitEvent(t, c, "WarningFinding", `large-objects "/app/\xff%s/big": the value has 100B`)
	awaitSeries(t, 2, "metapilot_etcd_inspection_findings", "metapilot_etcd_inspection_resource_keys")

	_, err = cluster.Client().Delete(t.Context(), key)
	must(t, err)
	inspect(t, c, ei, InspectedReason, v1alpha1.SeverityNone)
	awaitEvent(t, c, "CheckPassed", "large-objects")
	awaitSeries(t, 0, "metapilot_etcd_inspection_findings", "metapilot_etcd_inspection_resource_keys")

	cluster.Members[0].Kill()
	inspect(t, c, ei, UnreachableReason, v1alpha1.SeverityCritical)
	patch(t, c, ei, `{"spec":{"suspend":true}}`)
	inspect(t, c, ei, SuspendedReason, v1alpha1.SeverityCritical)
	awaitSeries(t, 0)

	patch(t, c, ei, `{"spec":{"suspend":false}}`)
	awaitSeries(t, 3, "metapilot_etcd_inspection_check_unknown")
	must(t, c.Delete(t.Context(), ei))
	awaitSeries(t, 0)
}
