package secretscope

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// store caches Secrets with one watch per namespace, which all views share.
type store struct {
	binder binder
	core   rest.Interface

	mu       sync.RWMutex
	watches  map[string]*namespaceWatch
	handlers map[*registration]toolscache.ResourceEventHandler
	closed   bool
}

type namespaceWatch struct {
	secrets toolscache.Store
	synced  <-chan struct{}
	stop    context.CancelFunc
}

// secrets returns the cached Secrets of a namespace, after getting access if necessary. A missing namespace has none.
// An unreadable namespace is an error, so that no controller concludes that its CAs are lost.
func (s *store) secrets(ctx context.Context, namespace string) (toolscache.Store, error) {
	s.mu.RLock()
	w := s.watches[namespace]
	s.mu.RUnlock()
	if w == nil {
		err := s.binder.grant(ctx, namespace)
		if errors.Is(err, errNoNamespace) {
			return toolscache.NewStore(toolscache.MetaNamespaceKeyFunc), nil
		}
		if err != nil {
			return nil, err
		}
		w = s.startWatch(ctx, namespace)
	}
	ctx, cancel := context.WithTimeout(ctx, grantTimeout)
	defer cancel()
	select {
	case <-w.synced:
		return w.secrets, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("waiting for the list of Secrets in namespace %s: %w", namespace, ctx.Err())
	}
}

// startWatch returns the watch of a namespace's Secrets, and starts it if there is none.
func (s *store) startWatch(ctx context.Context, namespace string) *namespaceWatch {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.watches[namespace]; w != nil {
		return w
	}
	secrets, informer := toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: toolscache.NewListWatchFromClient(s.core, "secrets", namespace, fields.Everything()),
		ObjectType:    &corev1.Secret{}, Handler: s, Transform: trim,
	})
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // The watch outlives the reconcile that starts it.
	w := &namespaceWatch{secrets: secrets, synced: informer.HasSyncedChecker().Done(), stop: cancel}
	if !s.closed {
		s.watches[namespace] = w
		go informer.RunWithContext(ctx)
	}
	return w
}

// trim drops the content of Secrets that no view selects, such as Helm releases.
func trim(object any) (any, error) {
	if secret, ok := object.(*corev1.Secret); ok {
		secret.ManagedFields = nil
		_, tenant := secret.Labels[v1alpha1.TenantLabel]
		if _, etcd := secret.Labels[v1alpha1.EtcdClusterLabel]; !tenant && !etcd {
			secret.Data, secret.Annotations = nil, nil
		}
	}
	return object, nil
}

// stopWatch ends the watch of a namespace, if there is one, and drops its cached Secrets.
func (s *store) stopWatch(namespace string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.watches[namespace]; w != nil {
		w.stop()
		delete(s.watches, namespace)
	}
}

// Start ends all watches when the manager stops.
func (s *store) Start(ctx context.Context) error {
	<-ctx.Done()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, w := range s.watches {
		w.stop()
	}
	return nil
}

// subscribe adds a handler, and sends it the Secrets that are cached already.
func (s *store) subscribe(handler toolscache.ResourceEventHandler) *registration {
	r := &registration{}
	s.mu.Lock()
	s.handlers[r] = handler
	watches := slices.Collect(maps.Values(s.watches))
	s.mu.Unlock()
	for _, w := range watches {
		for _, secret := range w.secrets.List() {
			handler.OnAdd(secret, true)
		}
	}
	return r
}

func (s *store) unsubscribe(r *registration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.handlers, r)
}

func (s *store) subscribers() []toolscache.ResourceEventHandler {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Collect(maps.Values(s.handlers))
}

// OnAdd passes an event of any namespace to all handlers.
func (s *store) OnAdd(secret any, initial bool) {
	for _, handler := range s.subscribers() {
		handler.OnAdd(secret, initial)
	}
}

// OnUpdate passes an event of any namespace to all handlers.
func (s *store) OnUpdate(before, after any) {
	for _, handler := range s.subscribers() {
		handler.OnUpdate(before, after)
	}
}

// OnDelete passes an event of any namespace to all handlers.
func (s *store) OnDelete(secret any) {
	for _, handler := range s.subscribers() {
		handler.OnDelete(secret)
	}
}
