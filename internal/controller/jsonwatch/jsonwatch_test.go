package jsonwatch

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta/testrestmapper"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/randfill"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

var must = require.NoError

func newScheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	scheme := runtime.NewScheme()
	must(t, v1alpha1.AddToScheme(scheme))
	return scheme
}

// All objects of a stream are decoded before one is compared: none may share the decoder's buffer.
func TestEveryKindDecodesAsInClientGo(t *testing.T) {
	scheme := newScheme(t)
	usual := runtime.WithoutVersionDecoder{Decoder: serializer.NewCodecFactory(scheme).UniversalDeserializer()}
	fill := randfill.NewWithSeed(1).NilChance(0.3).NumElements(0, 2).Funcs(
		func(q *resource.Quantity, r randfill.Continue) { q.SetMilli(r.Int63n(1 << 40)) },
		func(e *runtime.RawExtension, r randfill.Continue) {
			e.Raw = fmt.Appendf(nil, `{"maxPods":%d}`, r.Intn(250))
		},
		func(f *metav1.FieldsV1, r randfill.Continue) {
			*f = *metav1.NewFieldsV1(fmt.Sprintf(`{"f:%d":{}}`, r.Int()))
		},
	)
	for name, of := range scheme.KnownTypes(v1alpha1.GroupVersion) {
		kind, is := reflect.New(of).Interface().(client.Object)
		if !is {
			continue
		}
		var stream bytes.Buffer
		var got, want [50]runtime.Object
		d := newDecoder(io.NopCloser(&stream), kind)
		for i := range want {
			fill.Fill(kind)
			kind.GetObjectKind().SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(name))
			raw, err := json.Marshal(kind)
			must(t, err)
			want[i], err = runtime.Decode(usual, raw)
			must(t, err)
			fmt.Fprintf(&stream, `{"type":"ADDED","object":%s}`+"\n", raw)
			_, got[i], err = d.Decode()
			must(t, err)
		}
		for i := range want {
			if !reflect.DeepEqual(got[i], want[i]) {
				t.Fatalf("a %s is\n%+v, want\n%+v", name, got[i], want[i])
			}
		}
	}
}

// A reflector lists everything again after an error, and goes on where it was after an end.
func TestHowWatchesEnd(t *testing.T) {
	const added = `{"object":{"metadata":{"name":"one"},"ofALaterVersion":1},"type":"ADDED"}` + "\n"
	for name, c := range map[string]struct {
		text string
		end  error
		want string
	}{
		"in order":        {added, io.EOF, "ADDED"},
		"within an event": {added + added[:20], io.EOF, "ADDED"},
		"within a chunk":  {added, io.ErrUnexpectedEOF, "ADDED"},
		"reset":           {added + added[:20], syscall.ECONNRESET, "ADDED"},
		"timed out":       {added, syscall.ETIMEDOUT, "ADDED"},
		"too old":         {`{"type":"ERROR","object":{"kind":"Status","status":"Failure","reason":"Expired","code":410}}`, io.EOF, "Expired"},
		"no JSON":         {"<html>", io.EOF, "InternalError"},
		"no type":         {added + `{"object":{}}`, io.EOF, "ADDED InternalError"},
		"no object":       {added + `{"type":"DELETED"}`, io.EOF, "ADDED InternalError"},
	} {
		d := newDecoder(io.NopCloser(io.MultiReader(strings.NewReader(c.text), iotest.ErrReader(c.end))), &v1alpha1.ClusterScaler{})
		var got []string
		for e := range watch.NewStreamWatcher(d, apierrors.NewClientErrorReporter(500, "GET", "")).ResultChan() {
			if e.Type == watch.Error {
				got = append(got, string(apierrors.ReasonForError(apierrors.FromObject(e.Object))))
			} else {
				got = append(got, string(e.Type))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCacheSeesWhatItIsNarrowedTo(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../../charts/metapilot-crds/templates"}})
	chosen := labels.Set{"chosen": "yes"}
	for name, c := range map[string]struct {
		options cache.Options
		first   string
	}{
		"all":           {cache.Options{}, "other"},
		"label":         {cache.Options{DefaultLabelSelector: chosen.AsSelector()}, "chosen"},
		"label of kind": {cache.Options{ByObject: map[client.Object]cache.ByObject{&v1alpha1.ClusterScaler{}: {Label: chosen.AsSelector()}}}, "chosen"},
		"namespace":     {cache.Options{DefaultNamespaces: map[string]cache.Config{"default": {}}}, "chosen"},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := ctrl.NewManager(env.Config, ctrl.Options{Scheme: newScheme(t), Cache: c.options, NewCache: NewCache, Metrics: metricsserver.Options{BindAddress: "0"}})
			must(t, err)
			informer, err := m.GetCache().GetInformer(t.Context(), &v1alpha1.ClusterScaler{})
			must(t, err)
			added := make(chan string, 2)
			_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{AddFunc: func(o any) { added <- o.(client.Object).GetName() }})
			must(t, err)
			go func() { _ = m.Start(t.Context()) }() // a cache that fails sees nothing
			m.GetCache().WaitForCacheSync(t.Context())
			for _, meta := range []metav1.ObjectMeta{{Namespace: "kube-system", Name: "other"}, {Namespace: "default", Name: "chosen", Labels: chosen}} {
				o := &v1alpha1.ClusterScaler{ObjectMeta: meta}
				must(t, m.GetClient().Create(t.Context(), o))
				must(t, m.GetClient().Delete(t.Context(), o))
			}
			select {
			case got := <-added:
				if got != c.first {
					t.Errorf("it sees %s first, want %s", got, c.first)
				}
			case <-time.After(time.Minute):
				t.Error("it sees nothing")
			}
		})
	}
}

func TestAWatchThatCannotBeginIsLeftToClientGo(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer server.Close()
	scheme, resumed := newScheme(t), ""
	w := watcher{
		&rest.Config{Host: server.URL}, &cache.Options{Scheme: scheme, Mapper: testrestmapper.TestOnlyStaticRESTMapper(scheme), HTTPClient: server.Client()}, &v1alpha1.ClusterScaler{},
		&toolscache.ListWatch{WatchFuncWithContext: func(_ context.Context, o metav1.ListOptions) (watch.Interface, error) {
			resumed = o.ResourceVersion
			return watch.NewEmptyWatch(), nil
		}},
	}
	if _, err := w.watch(t.Context(), metav1.ListOptions{ResourceVersion: "7"}); err != nil || resumed != "7" {
		t.Errorf("it goes on from %q, %v", resumed, err)
	}
}
