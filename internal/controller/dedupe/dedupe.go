// Package dedupe lets cached objects share the parts that they have in common. The pods and Secrets of different tenants
// differ in little more than names and keys. Sharing is safe because nothing may change an object in a cache.
package dedupe

import (
	"hash/maphash"
	"math/bits"
	"reflect"
	"sync"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// slots is the size of the hash table of shared values. A collision evicts the older value.
const slots = 1 << 14

var (
	seed = maphash.MakeSeed()

	mu          sync.Mutex
	internTable [slots]any
)

// Transform is a cache's transform function. It returns an equal object without managed fields, and does not change its
// argument, which an informer may pass twice.
func Transform(object any) (any, error) {
	if _, isObject := object.(metav1.Object); !isObject {
		return object, nil
	}
	original := reflect.ValueOf(object)
	result := reflect.New(original.Type().Elem())
	result.Elem().Set(original.Elem())
	if meta, isTyped := result.Interface().(metav1.ObjectMetaAccessor); isTyped {
		meta.GetObjectMeta().SetManagedFields(nil)
	}
	mu.Lock()
	defer mu.Unlock()
	intern(result.Elem())
	return result.Interface(), nil
}

// intern replaces the strings, pointers, slices and maps in v by equal shared values, or by copies. It returns v's hash.
func intern(v reflect.Value) uint64 {
	switch kind := v.Kind(); {
	case kind == reflect.String && v.Len() > 0:
		return loadOrStore(v, maphash.String(seed, v.String()))
	case kind == reflect.Struct:
		return internFields(v)
	case kind == reflect.Pointer && !v.IsNil():
		target := reflect.New(v.Type().Elem())
		target.Elem().Set(v.Elem())
		v.Set(target)
		return loadOrStore(v, combineHashes(1, intern(target.Elem())))
	case kind == reflect.Slice && v.Len() > 0:
		return loadOrStore(v, internSlice(v))
	case kind == reflect.Map && v.Len() > 0:
		return loadOrStore(v, internMap(v))
	}
	return hashOfScalar(v)
}

func hashOfScalar(v reflect.Value) uint64 {
	switch {
	case v.CanInt():
		return uint64(v.Int())
	case v.IsZero():
		return 0
	}
	return 1
}

func internFields(v reflect.Value) (hash uint64) {
	switch opaque := v.Addr().Interface().(type) {
	case *resource.Quantity:
		return uint64(opaque.MilliValue())
	case *metav1.Time:
		return uint64(opaque.Unix())
	}
	for i := range v.NumField() {
		if field := v.Field(i); field.CanSet() {
			hash = combineHashes(hash, intern(field))
		}
	}
	return hash
}

// internSlice copies a slice without spare capacity, so that an append cannot write to shared memory.
func internSlice(v reflect.Value) (hash uint64) {
	items := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
	reflect.Copy(items, v)
	v.Set(items)
	if v.Type().Elem().Kind() == reflect.Uint8 {
		return maphash.Bytes(seed, v.Bytes())
	}
	for i := range items.Len() {
		hash = combineHashes(hash, intern(items.Index(i)))
	}
	return hash
}

func internMap(v reflect.Value) (hash uint64) {
	entries := reflect.MakeMapWithSize(v.Type(), v.Len())
	key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
	for entry := v.MapRange(); entry.Next(); {
		key.SetIterKey(entry)
		value.SetIterValue(entry)
		hash += combineHashes(intern(key), intern(value)) // A sum does not depend on the order.
		entries.SetMapIndex(key, value)
	}
	v.Set(entries)
	return hash
}

// loadOrStore sets v to the value in its slot of the table if they are equal, and otherwise stores v. It returns hash.
func loadOrStore(v reflect.Value, hash uint64) uint64 {
	slot := &internTable[maphash.Comparable(seed, struct {
		reflect.Type
		uint64
	}{v.Type(), hash})%slots]
	if value := v.Interface(); reflect.DeepEqual(*slot, value) {
		v.Set(reflect.ValueOf(*slot))
	} else {
		*slot = value
	}
	return hash
}

func combineHashes(a, b uint64) uint64 { return (bits.RotateLeft64(a, 5) ^ b) * 0x9e3779b97f4a7c15 }
