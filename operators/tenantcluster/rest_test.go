package tenantcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/clusterapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestCheckAtRest(t *testing.T) {
	runOnAPIServer(t, map[string]func(*testing.T, client.WithWatch){
		"observers return what is unwatched": observersReturnWhatIsUnwatched,
		"unwatched changes are noticed":      checkNoticesUnwatchedChanges,
		"samples of idleness are ignored":    checkIgnoresSamplesOfIdleness,
		"the probe is repeated":              checkRepeatsTheProbe,
	})
}

// readRecorder notes the reads whose results no watch of the controller reports.
type readRecorder struct{ uncached, unwatched []string }

func (rec *readRecorder) wrap(c client.WithWatch, cached bool) client.Client {
	watchedKinds := map[string]bool{"TenantCluster": true, "EtcdCluster": true, "EtcdMigration": true}
	kindOf := func(o runtime.Object) string { return strings.TrimSuffix(reflect.TypeOf(o).Elem().Name(), "List") }
	for _, o := range Watched() {
		watchedKinds[kindOf(o)] = true
	}
	note := func(o runtime.Object) {
		if !cached {
			rec.uncached = append(rec.uncached, kindOf(o))
		}
		if !cached || !watchedKinds[kindOf(o)] {
			rec.unwatched = append(rec.unwatched, kindOf(o))
		}
	}
	return interceptor.NewClient(c, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
			note(o)
			return c.Get(ctx, key, o, options...)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			note(list)
			return c.List(ctx, list, options...)
		},
	})
}

// restFixture is a settled tenant with a file and a pull secret.
type restFixture struct {
	*rotationFixture
	reads            *readRecorder
	file, pullSecret *corev1.Secret
}

func newRestFixture(t *testing.T, c client.WithWatch, name string) restFixture {
	pullSecret := &corev1.Secret{Namespace: "default", Name: name + "-pull"}
	file := &corev1.Secret{Namespace: "default", Name: name, StringData: map[string]string{"a": "1"}}
	spec := fmt.Sprintf("{version: v1.36.3, networkPolicy: {}, scheduler: {files: [{path: /etc/a, secret: {name: %s, key: a}}]}}", name)
	f := restFixture{newRotationFixture(t, c, name, spec), &readRecorder{}, file, pullSecret}
	f.must(errors.Join(c.Create(t.Context(), file), c.Create(t.Context(), pullSecret)))
	f.settle()
	f.r.Client, f.r.Direct = f.reads.wrap(c, true), f.reads.wrap(c, false)
	f.r.Config.PullSecrets = []types.NamespacedName{client.ObjectKeyFromObject(pullSecret)}
	f.expireSources()
	return f
}

func (f restFixture) expireSources() { f.r.sources = secrets.Sources{} }

// unprobed leaves out the endpoint, so that the tenant, which has no processes, is not probed.
func (f restFixture) unprobed() plan.Observed {
	tc := f.tc.DeepCopy()
	tc.Spec.ControlPlaneEndpoint = nil
	return plan.Observed{Now: f.clock.Now(), Tenant: tc}
}

// rest observes the tenant, and returns its check, which has passed once.
func (f restFixture) rest(located plan.Observed) func(context.Context) bool {
	f.t.Helper()
	o, err := f.r.observe(f.t.Context(), located)
	f.must(err)
	check := f.r.steadyStateCheck(o.Tenant, o.polls)
	*f.reads = readRecorder{}
	if !check(f.t.Context()) || len(f.reads.uncached) > 0 {
		f.t.Fatalf("the check of an unchanged tenant has failed, or has read %v from the API server", f.reads.uncached)
	}
	return check
}

func observersReturnWhatIsUnwatched(t *testing.T, c client.WithWatch) {
	f := newRestFixture(t, c, "observed")
	o, err := f.r.beginObservation(t.Context(), f.unprobed())
	f.must(err)
	unwatchedReaders := 0
	for i, observe := range f.r.observers() {
		*f.reads = readRecorder{}
		result, err := observe(t.Context(), o)
		f.must(err)
		if _, err := json.Marshal(result); err != nil {
			t.Errorf("the result of observer %d has no digest: %v", i, err)
		}
		if len(f.reads.unwatched) == 0 {
			continue
		}
		unwatchedReaders++
		if result == nil {
			t.Errorf("observer %d reads %v and returns nothing, so a tenant at rest would miss a change", i, f.reads.unwatched)
		}
	}
	if unwatchedReaders < 3 {
		t.Errorf("%d observers read something unwatched, want at least those of files, pull secrets and policies", unwatchedReaders)
	}
}

func checkNoticesUnwatchedChanges(t *testing.T, c client.WithWatch) {
	f := newRestFixture(t, c, "resting")
	patch := func(o client.Object, text string) {
		f.must(c.Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(text))))
	}
	for _, step := range []struct {
		what   string
		change func()
	}{
		{"pull secret", func() { patch(f.pullSecret, `{"stringData":{"b":"1"}}`) }},
		{"file", func() { patch(f.file, `{"stringData":{"a":"2"}}`) }},
		{"add-ons", func() {
			f.patchStatus(f.tc, `{"workers":{"addons":[{"name":"coredns","state":"Ready","nextImage":"coredns:2"}]}}`)
		}},
		{"status", func() { f.patchStatus(f.tc, `{"conditions":null}`) }},
		{"pause", func() { patch(f.tc, `{"metadata":{"annotations":{"`+clusterapi.PausedAnnotation+`":""}}}`) }},
	} {
		check := f.rest(f.unprobed())
		step.change()
		f.expireSources()
		if check(t.Context()) {
			t.Errorf("the check has missed a change of the %s", step.what)
		}
	}
}

func checkIgnoresSamplesOfIdleness(t *testing.T, c client.WithWatch) {
	f := newRestFixture(t, c, "sampled")
	check := f.rest(f.unprobed())
	f.patchStatus(f.tc, `{"idle":{"requestDigest":"other"}}`)
	if !check(t.Context()) {
		t.Error("each sample of a busy tenant would cost a reconcile")
	}
}

// Without its CA a probe fails before it connects.
func checkRepeatsTheProbe(t *testing.T, c client.WithWatch) {
	f := newRestFixture(t, c, "probed")
	f.lose(plan.CA)
	check := f.rest(plan.Observed{Now: f.clock.Now(), Tenant: f.tc})
	f.must(c.Create(t.Context(), &corev1.Secret{Namespace: f.tc.Status.Namespace, Name: plan.CA}))
	if check(t.Context()) {
		t.Error("the check has missed that the probe fails for another reason")
	}
}
