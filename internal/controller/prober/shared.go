package prober

import (
	"context"
	"reflect"
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// sharedTTL is how long periodic checks reuse an object that one of them has read.
const sharedTTL = 5 * time.Second

var sharedObjects = cache.NewExpiring()

// Shared wraps an uncached reader of objects that many tenants may refer to. Periodic checks share its results for a
// few seconds, whereas reconciles always read from the API server.
func Shared(apiReader client.Reader) client.Reader { return sharedReader{apiReader} }

type sharedReader struct{ client.Reader }

type sharedKey struct {
	kind reflect.Type
	name client.ObjectKey
}

func (r sharedReader) Get(ctx context.Context, name client.ObjectKey, into client.Object, options ...client.GetOption) error {
	key := sharedKey{reflect.TypeOf(into), name}
	if inPeriodicCheck := ctx.Value(connectionsKey{}) != nil; !inPeriodicCheck {
		sharedObjects.Delete(key) // The next check must not see an older object than this reconcile.
		return r.Reader.Get(ctx, name, into, options...)
	}
	if stored, found := sharedObjects.Get(key); found {
		reflect.ValueOf(into).Elem().Set(reflect.ValueOf(stored.(client.Object).DeepCopyObject()).Elem())
		return nil
	}
	err := r.Reader.Get(ctx, name, into, options...)
	if err == nil {
		sharedObjects.Set(key, into.DeepCopyObject(), sharedTTL)
	}
	return err
}
