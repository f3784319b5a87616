package secretscope

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// view is a cache that serves the Secrets with one label from the store, and other kinds from the embedded cache.
type view struct {
	cache.Cache
	store *store
	label string
}

func secretNotFound(name string) error {
	return apierrors.NewNotFound(corev1.Resource("secrets"), name)
}

func (v view) selects(object any) bool {
	if tombstone, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
		object = tombstone.Obj
	}
	secret, ok := object.(*corev1.Secret)
	if ok {
		_, ok = secret.Labels[v.label]
	}
	return ok
}

func (v view) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	secret, ok := into.(*corev1.Secret)
	if !ok {
		return v.Cache.Get(ctx, key, into, options...)
	}
	secrets, err := v.store.secrets(ctx, key.Namespace)
	if err != nil {
		return err
	}
	found, _, err := secrets.GetByKey(key.String())
	if err != nil {
		return err
	}
	if !v.selects(found) {
		return secretNotFound(key.Name)
	}
	found.(*corev1.Secret).DeepCopyInto(secret)
	return nil
}

func (v view) List(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	list, ok := into.(*corev1.SecretList)
	if !ok {
		return v.Cache.List(ctx, into, options...)
	}
	o := new(client.ListOptions).ApplyOptions(options)
	if o.Namespace == "" || o.FieldSelector != nil {
		return errors.New("cached Secrets can be listed only in one namespace, and only by labels")
	}
	secrets, err := v.store.secrets(ctx, o.Namespace)
	if err != nil {
		return err
	}
	list.Items = nil
	for _, item := range secrets.List() {
		secret := item.(*corev1.Secret)
		if v.selects(secret) && (o.LabelSelector == nil || o.LabelSelector.Matches(labels.Set(secret.Labels))) {
			list.Items = append(list.Items, *secret.DeepCopy())
		}
	}
	return nil
}

func (v view) GetInformer(ctx context.Context, kind client.Object, o ...cache.InformerGetOption) (cache.Informer, error) {
	if _, ok := kind.(*corev1.Secret); ok {
		return informer{view: v}, nil
	}
	return v.Cache.GetInformer(ctx, kind, o...)
}

// registration identifies a handler. It is always synced, because each read waits for its own namespace instead.
type registration struct {
	_ byte // Pointers to values of size zero need not differ.
}

var alreadyDone = func() chan struct{} {
	done := make(chan struct{})
	close(done)
	return done
}()

func (*registration) HasSynced() bool                            { return true }
func (r *registration) HasSyncedChecker() toolscache.DoneChecker { return r }
func (*registration) Name() string                               { return "Secrets by namespace" }
func (*registration) Done() <-chan struct{}                      { return alreadyDone }

// informer delivers the events of a view. It does not resync.
type informer struct {
	*registration
	view view
}

func (i informer) AddEventHandler(h toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	return i.view.store.subscribe(toolscache.FilteringResourceEventHandler{FilterFunc: i.view.selects, Handler: h}), nil
}

func (i informer) AddEventHandlerWithResyncPeriod(
	h toolscache.ResourceEventHandler, _ time.Duration,
) (toolscache.ResourceEventHandlerRegistration, error) {
	return i.AddEventHandler(h)
}

func (i informer) AddEventHandlerWithOptions(
	h toolscache.ResourceEventHandler, _ toolscache.HandlerOptions,
) (toolscache.ResourceEventHandlerRegistration, error) {
	return i.AddEventHandler(h)
}

func (i informer) RemoveEventHandler(handle toolscache.ResourceEventHandlerRegistration) error {
	r, ok := handle.(*registration)
	if !ok {
		return errors.New("the handler belongs to another informer")
	}
	i.view.store.unsubscribe(r)
	return nil
}

func (informer) AddIndexers(toolscache.Indexers) error {
	return errors.New("cached Secrets cannot be indexed")
}

func (informer) IsStopped() bool { return false }
