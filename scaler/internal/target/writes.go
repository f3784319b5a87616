package target

import (
	"strconv"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// staleCacheTimeout is how long to wait for a write to show up in the cache. A write that takes longer is assumed lost,
// as after the API server was restored from a backup.
const staleCacheTimeout = time.Minute

// Writes remembers the generations that the scaler wrote, so that stale cache reads can be detected. It is safe for
// concurrent use.
type Writes struct {
	clock clock.PassiveClock
	last  sync.Map // UID of a TenantCluster or workload -> write
}

type write struct {
	generation int64
	at         time.Time
}

// NewWrites returns an empty Writes.
func NewWrites(clock clock.PassiveClock) *Writes { return &Writes{clock: clock} }

// Record remembers the generation that a write produced.
func (w *Writes) Record(uid types.UID, generation int64) {
	w.last.Store(uid, write{generation, w.clock.Now()})
}

// CacheIsStale reports whether a cached object predates the scaler's last write to it.
func (w *Writes) CacheIsStale(cached client.Object) bool {
	return w.isStale(cached.GetUID(), cached.GetGeneration())
}

// RecordStored remembers the namespace's resource version after a component's size was stored in its annotations.
func (w *Writes) RecordStored(c *Component, ns *corev1.Namespace) { w.Record(c.UID, versionOf(ns)) }

// versionOf returns a namespace's resource version as a number, in place of the generation that namespaces lack.
func versionOf(ns *corev1.Namespace) int64 {
	version, err := strconv.ParseInt(ns.ResourceVersion, 10, 64)
	if err != nil {
		return 0
	}
	return version
}

func (w *Writes) isStale(uid types.UID, generation int64) bool {
	value, found := w.last.Load(uid)
	if !found {
		return false
	}
	if last := value.(write); generation < last.generation && w.clock.Since(last.at) < staleCacheTimeout {
		return true
	}
	w.last.CompareAndDelete(uid, value)
	return false
}
