package target

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// staleCacheTimeout is how long to wait for a write to show up in the cache. After that it never will: the API server
// was restored from a backup.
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
	value, found := w.last.Load(cached.GetUID())
	if !found {
		return false
	}
	if last := value.(write); cached.GetGeneration() < last.generation && w.clock.Since(last.at) < staleCacheTimeout {
		return true
	}
	w.last.CompareAndDelete(cached.GetUID(), value)
	return false
}
