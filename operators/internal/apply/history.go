package apply

import (
	"fmt"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Back-off for writing the same content to the same object again and again.
const (
	freeWrites  = 10 // a lagging cache or a few manual edits cause no delay
	maxDelay    = time.Minute
	quietPeriod = 5 * time.Minute // without a write, after which counting starts again
)

// History remembers an Applier's writes, so that it fights neither a mutating webhook nor another controller in a hot
// loop. The zero value is ready to use, and it is safe for concurrent use.
type History struct {
	// Now is the clock; time.Now if nil.
	Now func() time.Time

	lock   sync.Mutex
	writes map[string]map[string]write // by namespace, then by kind and name
}

// Histories has a History for each owner, such as an EtcdBackup, that shares its namespace with other owners.
type Histories struct{ byOwner sync.Map }

// Of returns an owner's History.
func (h *Histories) Of(owner client.Object) *History {
	history, _ := h.byOwner.LoadOrStore(client.ObjectKeyFromObject(owner), &History{})
	return history.(*History)
}

// Forget drops the History of an owner that is gone.
func (h *Histories) Forget(owner client.ObjectKey) { h.byOwner.Delete(owner) }

// write is the latest write of one object.
type write struct {
	digest   string         // of the wanted content
	accepted map[string]any // that content after mutating webhooks; nil if they changed nothing
	count    int            // successive writes of that content
	at       time.Time
}

// Forget drops what is known about a namespace and the objects in it.
func (h *History) Forget(namespace string) {
	h.lock.Lock()
	defer h.lock.Unlock()
	delete(h.writes, namespace)
}

// last returns the latest write of the object if it had the same content. A nil History knows of none.
func (h *History) last(want *unstructured.Unstructured) write {
	if h == nil {
		return write{}
	}
	h.lock.Lock()
	defer h.lock.Unlock()
	namespace, key := locate(want)
	if w := h.writes[namespace][key]; w.digest == want.GetAnnotations()[digestAnnotation] {
		return w
	}
	return write{}
}

func (h *History) record(want *unstructured.Unstructured, accepted map[string]any) {
	if h == nil {
		return
	}
	w := write{digest: want.GetAnnotations()[digestAnnotation], accepted: accepted, count: 1, at: h.now()}
	if last := h.last(want); w.at.Sub(last.at) < quietPeriod {
		w.count += last.count
	}
	h.lock.Lock()
	defer h.lock.Unlock()
	namespace, key := locate(want)
	if h.writes == nil {
		h.writes = map[string]map[string]write{}
	}
	if h.writes[namespace] == nil {
		h.writes[namespace] = map[string]write{}
	}
	h.writes[namespace][key] = w
}

// backOff returns an error while it is too early to repeat a write.
func (h *History) backOff(last write) error {
	if last.count < freeWrites {
		return nil
	}
	const doublings = 6 // enough to pass maxDelay
	delay := min(time.Second<<min(last.count-freeWrites, doublings), maxDelay)
	if h.now().Sub(last.at) >= delay {
		return nil
	}
	return fmt.Errorf("another client keeps changing it (see its managedFields); backing off for %s", delay)
}

func (h *History) now() time.Time {
	if h.Now == nil {
		return time.Now()
	}
	return h.Now()
}

func locate(u *unstructured.Unstructured) (namespace, key string) {
	namespace = u.GetNamespace()
	if u.GetKind() == "Namespace" {
		namespace = u.GetName()
	}
	return namespace, u.GetKind() + "/" + u.GetName()
}
