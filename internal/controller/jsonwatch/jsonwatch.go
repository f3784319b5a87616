// Package jsonwatch speeds up the watches of Metapilot's kinds by decoding them with encoding/json/v2. Custom resources
// have no protobuf encoding, and client-go parses each JSON event several times. Lists and retries are unchanged.
package jsonwatch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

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

// NewCache is a value for manager.Options.NewCache. The manager sets the scheme, the mapper and the HTTP client.
func NewCache(config *rest.Config, o cache.Options) (cache.Cache, error) {
	next := o.NewInformer
	if next == nil {
		next = toolscache.NewSharedIndexInformer
	}
	options := o
	options.NewInformer = func(source toolscache.ListerWatcher, kind runtime.Object, resync time.Duration, indexers toolscache.Indexers) toolscache.SharedIndexInformer {
		if isMetapilotKind(kind) && !isFiltered(&o, kind) {
			source = &toolscache.ListWatch{
				ListWithContextFunc:  toolscache.ToListerWithContext(source).ListWithContext,
				WatchFuncWithContext: watcher{config, &o, kind, toolscache.ToWatcherWithContext(source)}.watch,
			}
		}
		return next(source, kind, resync, indexers)
	}
	return cache.New(config, options)
}

func isMetapilotKind(kind runtime.Object) bool {
	return reflect.TypeOf(kind).Elem().PkgPath() == reflect.TypeFor[v1alpha1.TenantCluster]().PkgPath()
}

// isFiltered reports whether a kind is cached by selector or namespace. Such a kind keeps client-go's watch.
func isFiltered(o *cache.Options, kind runtime.Object) bool {
	for object, by := range o.ByObject {
		if reflect.TypeOf(object) == reflect.TypeOf(kind) && (by.Label != nil || by.Field != nil || len(by.Namespaces) > 0) {
			return true
		}
	}
	return o.DefaultLabelSelector != nil || o.DefaultFieldSelector != nil || len(o.DefaultNamespaces) > 0
}

// watcher watches all objects of a kind.
type watcher struct {
	config   *rest.Config
	cache    *cache.Options
	kind     runtime.Object
	fallback toolscache.WatcherWithContext
}

func (w watcher) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	request, err := w.request()
	if err != nil {
		return nil, fmt.Errorf("watching %T: %w", w.kind, err)
	}
	options.Watch, options.AllowWatchBookmarks = true, true
	body, err := request.VersionedParams(&options, runtime.NewParameterCodec(w.cache.Scheme)).Stream(ctx)
	switch {
	case utilnet.IsProbableEOF(err), utilnet.IsTimeout(err): // client-go retries these; an error would cause a relist.
		return w.fallback.WatchWithContext(ctx, options)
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

// lenient accepts the same input as client-go.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// decoder implements watch.Decoder.
type decoder struct {
	body   io.Closer
	events *jsontext.Decoder
	kind   reflect.Type
	event  struct { // reused to avoid allocations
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
	case errors.Is(err, io.ErrUnexpectedEOF): // StreamWatcher compares with ==, and a wrapped error would cause a relist.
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
