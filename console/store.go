package console

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"sync"
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const listPageSize = 500

// errListExpired replaces the API server's Expired error, and makes the reflector restart the list. On Expired, the
// reflector would send one request without a limit, and mistake the single page that it gets for the whole list.
var errListExpired = errors.New("the list expired before its last page; retrying")

// store is a cache of one kind, shared by all viewers. Its objects are trimmed and must not be modified.
type store struct {
	kind, resource string
	informer       toolscache.SharedIndexInformer
	start          func()                // Idempotent.
	failure        atomic.Pointer[error] // The error of the last list or watch request; nil after a success.
	version        atomic.Int64          // Counts changes.
}

// newStore returns a store that is not started yet. An empty namespace means all.
func newStore(ctx context.Context, c client.WithWatch, namespace, kind string, indexers toolscache.Indexers) *store {
	s := &store{kind: kind, resource: strings.ToLower(kind) + "s"}
	indexers[toolscache.NamespaceIndex] = toolscache.MetaNamespaceIndexFunc
	source := pagedSource{&toolscache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			list := newObject(kind + "List").(client.ObjectList)
			err := c.List(ctx, list, client.InNamespace(namespace), client.Limit(listPageSize), client.Continue(o.Continue))
			if apierrors.IsResourceExpired(err) {
				err = errListExpired
			}
			s.setLastError(err)
			if err != nil {
				return nil, err
			}
			return list, apimeta.EachListItem(list, func(o runtime.Object) error { trim(o); return nil })
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			w, err := c.Watch(ctx, newObject(kind+"List").(client.ObjectList), &client.ListOptions{Namespace: namespace, Raw: &o})
			s.setLastError(err)
			return w, err
		},
	}}
	s.informer = toolscache.NewSharedIndexInformer(source, newObject(kind), 0, indexers)
	// These fail only for an informer that has started. The UI reports failures, so they are not logged.
	_ = s.informer.SetTransform(func(o any) (any, error) { trim(o); return o, nil })
	_ = s.informer.SetWatchErrorHandler(func(*toolscache.Reflector, error) {})
	changed := func(any) { s.version.Add(1) }
	_, _ = s.informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		AddFunc: changed, DeleteFunc: changed, UpdateFunc: func(_, o any) { changed(o) },
	})
	s.start = sync.OnceFunc(func() { go s.informer.RunWithContext(ctx) })
	return s
}

// pagedSource opts out of streaming lists, which decode the JSON of each object several times.
type pagedSource struct{ *toolscache.ListWatch }

func (pagedSource) IsWatchListSemanticsUnSupported() bool { return true }

func newObject(kind string) runtime.Object {
	o, err := scheme().New(v1alpha1.GroupVersion.WithKind(kind))
	if err != nil {
		panic(err) // Kinds are constants.
	}
	return o
}

func (s *store) setLastError(err error) {
	if err == nil {
		s.failure.Store(nil)
		return
	}
	s.failure.Store(&err)
}

// startAndCheckSynced starts the store if necessary, and fails until it has listed all objects once.
func (s *store) startAndCheckSynced() error {
	s.start()
	failure := s.failure.Load()
	switch {
	case s.informer.HasSynced():
		return nil
	case failure == nil:
		return loading("Loading %ss", s.kind)
	case apierrors.IsNotFound(*failure):
		return notFound("The CRD of %s is not installed; install or upgrade the metapilot-crds chart.", s.kind)
	case apierrors.IsForbidden(*failure):
		return forbidden("%v. If you have access to only one namespace, start the console with --namespace.", *failure)
	}
	return fmt.Errorf("listing %ss: %w", s.kind, *failure)
}

// requireSynced starts the stores and returns an error until all have synced. It warns if one has lost its watch.
func (r *request) requireSynced(reg *region, stores ...*store) error {
	for _, s := range stores {
		s.start()
	}
	for _, s := range stores {
		if err := s.startAndCheckSynced(); err != nil {
			return err
		}
	}
	for _, s := range stores {
		if failure := s.failure.Load(); failure != nil {
			r.warn("Disconnected from region %s, so this may be outdated: %v", reg.Name, *failure)
			break
		}
	}
	return nil
}

func namespacesOf(stores []*store) sets.Set[string] {
	namespaces := sets.New[string]()
	for _, s := range stores {
		namespaces.Insert(s.informer.GetIndexer().ListIndexFuncValues(toolscache.NamespaceIndex)...)
	}
	return namespaces
}

// objects iterates over the objects in the visible namespaces, in no particular order.
func objects[T client.Object](s *store, visible func(namespace string) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, item := range s.informer.GetStore().List() {
			if o := item.(T); visible(o.GetNamespace()) && !yield(o) {
				return
			}
		}
	}
}

// lookup returns the objects that have a value in an index.
func lookup[T client.Object](s *store, index, value string) (found []T) {
	items, _ := s.informer.GetIndexer().ByIndex(index, value) // It fails only for an unknown index.
	for _, item := range items {
		found = append(found, item.(T))
	}
	return found
}

// indexBy returns an index by namespace and the name that a function derives. An empty name is not indexed.
func indexBy[T client.Object](name func(T) string) toolscache.IndexFunc {
	return func(item any) ([]string, error) {
		if o := item.(T); name(o) != "" {
			return []string{o.GetNamespace() + "/" + name(o)}, nil
		}
		return nil, nil
	}
}
