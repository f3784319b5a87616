// Package jsonwatch has a cache decode watches of Metapilot's kinds with encoding/json/v2 (ADR 39).
//
// Custom resources have no protobuf, and client-go goes through the JSON of each event again and again. This package owns how an event becomes an object.
// Lists, and when to watch again, are left to client-go.
package jsonwatch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// NewCache is for the option NewCache of a manager, which fills in the scheme, the mapper and the HTTP client.
func NewCache(config *rest.Config, o cache.Options) (cache.Cache, error) {
	next := o.NewInformer
	if next == nil {
		next = toolscache.NewSharedIndexInformer
	}
	with := o
	with.NewInformer = func(from toolscache.ListerWatcher, kind runtime.Object, resync time.Duration, by toolscache.Indexers) toolscache.SharedIndexInformer {
		if ours(kind) && !narrowed(&o, kind) {
			from = &toolscache.ListWatch{
				ListWithContextFunc:  toolscache.ToListerWithContext(from).ListWithContext,
				WatchFuncWithContext: watcher{config, &o, kind, toolscache.ToWatcherWithContext(from)}.watch,
			}
		}
		return next(from, kind, resync, by)
	}
	return cache.New(config, with)
}

func ours(kind runtime.Object) bool {
	return reflect.TypeOf(kind).Elem().PkgPath() == reflect.TypeFor[v1alpha1.TenantCluster]().PkgPath()
}

// narrowed kinds are watched as usual: a cache does not tell an informer its namespace or its selectors.
func narrowed(o *cache.Options, kind runtime.Object) bool {
	for object, by := range o.ByObject {
		if reflect.TypeOf(object) == reflect.TypeOf(kind) && (by.Label != nil || by.Field != nil || len(by.Namespaces) > 0) {
			return true
		}
	}
	return o.DefaultLabelSelector != nil || o.DefaultFieldSelector != nil || len(o.DefaultNamespaces) > 0
}

// watcher of all objects of a kind.
type watcher struct {
	config *rest.Config
	cache  *cache.Options
	kind   runtime.Object
	usual  toolscache.WatcherWithContext
}

func (w watcher) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	request, err := w.request()
	if err != nil {
		return nil, fmt.Errorf("watching %T: %w", w.kind, err)
	}
	options.Watch, options.AllowWatchBookmarks = true, true
	body, err := request.VersionedParams(&options, runtime.NewParameterCodec(w.cache.Scheme)).Stream(ctx)
	switch {
	case utilnet.IsProbableEOF(err), utilnet.IsTimeout(err): // client-go's tries again; giving up would have the whole kind listed again
		return w.usual.WatchWithContext(ctx, options)
	case err != nil:
		return nil, err
	}
	reporter := apierrors.NewClientErrorReporter(http.StatusInternalServerError, http.MethodGet, "ClientWatchDecoding")
	return watch.NewStreamWatcherWithLogger(log.FromContext(ctx), newDecoder(body, w.kind), reporter), nil
}

func (w watcher) request() (*rest.Request, error) {
	gvk, err := apiutil.GVKForObject(w.kind, w.cache.Scheme)
	if err != nil {
		return nil, err
	}
	mapping, err := w.cache.Mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
	if err != nil {
		return nil, err
	}
	client, err := apiutil.RESTClientForGVK(gvk, true, false, w.config, serializer.NewCodecFactory(w.cache.Scheme), w.cache.HTTPClient)
	if err != nil {
		return nil, err
	}
	return client.Get().Resource(mapping.Resource.Resource).SetHeader("Accept", runtime.ContentTypeJSON), nil
}

// lenient is what client-go accepts, too.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// decoder of one watch.
type decoder struct {
	body   io.Closer
	events *jsontext.Decoder
	kind   reflect.Type
	event  struct { // kept for its buffer
		Type   watch.EventType `json:"type"`
		Object jsontext.Value  `json:"object"`
	}
}

func newDecoder(body io.ReadCloser, kind runtime.Object) *decoder {
	return &decoder{body: body, events: jsontext.NewDecoder(body, lenient), kind: reflect.TypeOf(kind).Elem()}
}

// Decode waits for the next event.
func (d *decoder) Decode() (watch.EventType, runtime.Object, error) {
	d.event.Type, d.event.Object = "", d.event.Object[:0]
	switch err := json.UnmarshalDecode(d.events, &d.event); {
	case errors.Is(err, io.ErrUnexpectedEOF): // a StreamWatcher knows it by ==; wrapped, it would have the whole kind listed again
		return "", nil, io.ErrUnexpectedEOF
	case err != nil:
		return "", nil, err
	}
	var o runtime.Object
	switch d.event.Type {
	case watch.Added, watch.Modified, watch.Deleted, watch.Bookmark:
		o = reflect.New(d.kind).Interface().(runtime.Object)
	case watch.Error:
		o = &metav1.Status{}
	default:
		return "", nil, fmt.Errorf("a watch of %s has an event of the unknown type %q", d.kind, d.event.Type)
	}
	if err := json.Unmarshal(d.event.Object, o, lenient); err != nil {
		return "", nil, fmt.Errorf("decoding a %T: %w", o, err)
	}
	o.GetObjectKind().SetGroupVersionKind(schema.GroupVersionKind{}) // as typed clients do
	return d.event.Type, o, nil
}

// Close ends the watch.
func (d *decoder) Close() { _ = d.body.Close() }
