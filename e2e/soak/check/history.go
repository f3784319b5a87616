package check

import (
	"fmt"
	"maps"
	"sync"
	"time"
)

type key struct {
	resource Resource
	name     string
}

func (k key) String() string { return string(k.resource) + "/" + k.name }

// value is what the object holds.
func (k key) value() string { return "value of " + k.name }

type recordState string

const (
	created recordState = "created"
	deleted recordState = "deleted"
	dropped recordState = "dropped by a restore"
)

// record is the last acknowledged change of an object. Objects whose state is uncertain have none.
type record struct {
	state       recordState
	sent, acked time.Time
}

func (r record) String() string {
	return fmt.Sprintf("%s at %s", r.state, r.acked.Format("15:04:05.000"))
}

// history holds what the tenant has acknowledged.
type history struct {
	mutex   sync.Mutex
	objects map[key]record
	restore *Restore
	// epoch changes when a restore begins or ends. A request that spans two epochs proves nothing.
	epoch  int
	writes int
}

// Writes returns the number of acknowledged writes.
func (c *Checker) Writes() int {
	c.history.mutex.Lock()
	defer c.history.mutex.Unlock()
	return c.history.writes
}

func (h *history) currentEpoch() int {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return h.epoch
}

// record stores the result of a write that was sent in the epoch.
func (h *history) record(epoch int, k key, r record, err error) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	delete(h.objects, k)
	if err == nil && epoch == h.epoch {
		h.objects[k] = r
		h.writes++
	}
}

// reliableRecords returns a resource's records that no running restore may undo, or none if the epoch is over.
func (h *history) reliableRecords(epoch int, resource Resource) map[key]record {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	records := map[key]record{}
	for k, r := range h.objects {
		if epoch == h.epoch && k.resource == resource && (h.restore == nil || r.acked.Before(h.restore.keepUntil)) {
			records[k] = r
		}
	}
	return records
}

// Restore is a period in which the tenant may lose writes. Call exactly one of its methods to end it.
type Restore struct {
	history          *history
	keepUntil, began time.Time
}

// BeginRestore allows the loss of the writes that are acknowledged from keepUntil until the restore ends. Call it
// before the restore is requested, or the data destroyed. A tenant has one restore at a time.
func (c *Checker) BeginRestore(keepUntil time.Time) *Restore {
	h := &c.history
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.restore = &Restore{history: h, keepUntil: keepUntil, began: time.Now()}
	h.epoch++
	return h.restore
}

// Cancel ends a restore that has changed nothing, so that all writes must still be there.
func (r *Restore) Cancel() {
	r.end(func(key, record) {})
}

// End ends a restore that may have dropped any of the writes that it was allowed to.
func (r *Restore) End() {
	r.end(func(k key, _ record) { delete(r.history.objects, k) })
}

// EndAt is like End for a restore to a point in time: objects that were created between dropFrom and the start of the
// restore must be gone.
func (r *Restore) EndAt(dropFrom time.Time) {
	now := time.Now()
	r.end(func(k key, last record) {
		delete(r.history.objects, k)
		if last.state == created && last.sent.After(dropFrom) && last.acked.Before(r.began) {
			r.history.objects[k] = record{state: dropped, sent: now, acked: now}
		}
	})
}

// end calls revise for each record that the restore was allowed to undo.
func (r *Restore) end(revise func(key, record)) {
	h := r.history
	h.mutex.Lock()
	defer h.mutex.Unlock()
	for k, last := range maps.Clone(h.objects) {
		if !last.acked.Before(r.keepUntil) {
			revise(k, last)
		}
	}
	h.restore = nil
	h.epoch++
}
