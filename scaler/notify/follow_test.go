package notify

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	cachetesting "k8s.io/client-go/tools/cache/testing"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// objects is a cache whose informers list what the test has made.
type objects struct {
	cache.Cache
	records, scalers     *cachetesting.FakeControllerSource
	ofRecords, ofScalers toolscache.SharedIndexInformer
}

func newObjects() *objects {
	o := &objects{records: cachetesting.NewFakeControllerSource(), scalers: cachetesting.NewFakeControllerSource()}
	o.ofRecords = toolscache.NewSharedIndexInformer(o.records, &v1alpha1.ScalingRecord{}, 0, toolscache.Indexers{})
	o.ofScalers = toolscache.NewSharedIndexInformer(o.scalers, &v1alpha1.ClusterScaler{}, 0, toolscache.Indexers{})
	return o
}

func (o *objects) informer(of client.Object) toolscache.SharedIndexInformer {
	if _, is := of.(*v1alpha1.ScalingRecord); is {
		return o.ofRecords
	}
	return o.ofScalers
}

func (o *objects) GetInformer(_ context.Context, of client.Object, _ ...cache.InformerGetOption) (cache.Informer, error) {
	return o.informer(of), nil
}

func (o *objects) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	have, there, err := o.informer(into).GetStore().GetByKey(key.String())
	if err != nil || !there {
		return fmt.Errorf("there is no %s: %w", key, err)
	}
	if r, is := into.(*v1alpha1.ScalingRecord); is {
		have.(*v1alpha1.ScalingRecord).DeepCopyInto(r)
	}
	return nil
}

// heldAt is a record of growth that was held.
func heldAt(name string, at time.Time) *v1alpha1.ScalingRecord {
	r := &v1alpha1.ScalingRecord{}
	r.Namespace, r.Name = "fleet", name
	r.Spec.Scaler, r.Spec.Component, r.Spec.Decision, r.Spec.DecidedAt = name, "etcd", v1alpha1.DecisionHold, metav1.NewMicroTime(at)
	return r
}

// The day before a start is resent completely, although it exceeds the queue, and after new events.
func TestLastDayIsResent(t *testing.T) {
	const day = 1500
	r := newReceiver(t)
	var away atomic.Bool
	away.Store(true)
	r.answer = func(w http.ResponseWriter, _ *http.Request, _ int) {
		if away.Load() {
			w.WriteHeader(http.StatusNotFound) // its route is missing
		}
	}
	o := r.serve()
	o.Replay = 24 * time.Hour
	s, err := New(o, r.clock)
	if err != nil {
		t.Fatal(err)
	}
	s.queue = newQueue(day / 3)
	all := newObjects()
	for i := range day {
		all.records.Add(heldAt(fmt.Sprint("r", i), noon.Add(-time.Duration(i)*time.Minute/2)))
	}
	all.records.Add(heldAt("old", noon.Add(-25*time.Hour)))
	go all.ofRecords.RunWithContext(t.Context())
	go all.ofScalers.RunWithContext(t.Context())
	gone := counted(dropped)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error)
	go func() { ended <- Follower{Cache: all, Sender: s}.Start(ctx) }()
	eventually(t, func() string {
		if n := s.queue.size(); n != shortQueue {
			return fmt.Sprintf("%d events wait", n)
		}
		return ""
	})
	all.records.Add(heldAt("news", noon))
	eventually(t, func() string {
		if s.queue.size() == shortQueue {
			return "the news does not wait with them"
		}
		return ""
	})
	away.Store(false)
	eventually(t, func() string {
		if r.clock.Step(time.Second); len(r.ids()) < day+1 {
			return fmt.Sprintf("%d events came", len(r.ids()))
		}
		return ""
	})
	if ids := r.ids(); slices.Index(ids, "fleet/news/held") > 2*shortQueue || slices.Contains(ids, "fleet/old/held") {
		t.Errorf("they came as %v", ids)
	}
	if gone() != 0 {
		t.Errorf("%g were dropped", gone())
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
