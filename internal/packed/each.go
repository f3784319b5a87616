// Package packed iterates over the objects of a cache.
package packed

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Each gives all objects of a kind that a cache has, in the order of their keys. They are made one after the other: a list of a large fleet takes more memory than
// its programs have to spare.
func Each[T client.Object](ctx context.Context, from cache.Informers, take func(T)) error {
	kind := reflect.New(reflect.TypeFor[T]().Elem()).Interface().(T)
	informer, err := from.GetInformer(ctx, kind)
	if err != nil {
		return fmt.Errorf("reading each %T: %w", kind, err)
	}
	shared, is := informer.(toolscache.SharedIndexInformer)
	if !is {
		return fmt.Errorf("reading each %T: the cache's informer is a %T, which has no store", kind, informer)
	}
	return EachIn(shared.GetStore(), take)
}

// EachIn is Each of a store that is known.
func EachIn[T client.Object](store toolscache.Store, take func(T)) error {
	keys := store.ListKeys()
	slices.Sort(keys)
	for _, key := range keys {
		o, there, err := store.GetByKey(key)
		if err != nil {
			return err
		}
		if there {
			take(o.(T))
		}
	}
	return nil
}
