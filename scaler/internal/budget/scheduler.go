package budget

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	ctrlsource "sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/scaler/fleet"
)

const (
	// schedulePeriod is the shortest interval between two computations of the queue.
	schedulePeriod = time.Second
	// idleFactor stretches that interval so that a large queue takes at most 2% of a core.
	idleFactor = 50
)

// Scheduler feeds a Tracker from the cache and keeps its scale-down queue up to date.
type Scheduler struct {
	tracker  *Tracker
	clock    clock.PassiveClock
	recorder events.EventRecorder
	synced   []toolscache.InformerSynced
	admitted chan event.GenericEvent
}

// NewScheduler registers the Tracker's event handlers, which also run on a standby replica.
func NewScheduler(
	ctx context.Context, t *Tracker, informers ctrlcache.Informers, policiesInstalled bool,
	clock clock.PassiveClock, recorder events.EventRecorder,
) (*Scheduler, error) {
	s := &Scheduler{tracker: t, clock: clock, recorder: recorder, admitted: make(chan event.GenericEvent)}
	deleteScaler := func(cs *v1alpha1.ClusterScaler) { t.deleteScaler(cs, clock.Now()) }
	deleteTenant := func(tc *v1alpha1.TenantCluster) { t.deleteTenant(tc, clock.Now()) }
	handlers := map[client.Object]toolscache.ResourceEventHandler{
		&v1alpha1.ClusterScaler{}: handlerFor(t.setScaler, deleteScaler),
		&v1alpha1.TenantCluster{}: handlerFor(t.setTenant, deleteTenant),
		// A record keeps counting after it has been deleted.
		&v1alpha1.ScalingRecord{}: handlerFor(func(r *v1alpha1.ScalingRecord) { t.setRecord(r, clock.Now()) }, nil),
	}
	if policiesInstalled {
		handlers[&v1alpha1.ScalingPolicy{}] = handlerFor(t.setPolicy, t.deletePolicy)
	}
	for kind, h := range handlers {
		informer, err := informers.GetInformer(ctx, kind)
		if err != nil {
			return nil, fmt.Errorf("watching %T for the fleet budgets: %w", kind, err)
		}
		registration, err := informer.AddEventHandler(h)
		if err != nil {
			return nil, fmt.Errorf("watching %T for the fleet budgets: %w", kind, err)
		}
		s.synced = append(s.synced, registration.HasSynced)
	}
	return s, nil
}

// handlerFor adapts typed callbacks to an informer. onDelete may be nil.
func handlerFor[T client.Object](onSet, onDelete func(T)) toolscache.ResourceEventHandler {
	return toolscache.ResourceEventHandlerFuncs{
		AddFunc:    func(obj any) { onSet(obj.(T)) },
		UpdateFunc: func(_, obj any) { onSet(obj.(T)) },
		DeleteFunc: func(obj any) {
			if tombstone, ok := obj.(toolscache.DeletedFinalStateUnknown); ok {
				obj = tombstone.Obj
			}
			if deleted, ok := obj.(T); ok && onDelete != nil {
				onDelete(deleted)
			}
		},
	}
}

// Source enqueues a ClusterScaler when the queue admits one of its scale-downs.
func (s *Scheduler) Source() ctrlsource.Source {
	return ctrlsource.Channel(s.admitted, &handler.EnqueueRequestForObject{})
}

// Start recomputes the queue until the context ends. It waits until the Tracker has seen all existing objects.
func (s *Scheduler) Start(ctx context.Context) error {
	s.tracker.silent = !shard.From(ctx).IsDefault()
	ticker := time.NewTicker(schedulePeriod)
	defer ticker.Stop()
	for {
		if !slices.ContainsFunc(s.synced, func(synced toolscache.InformerSynced) bool { return !synced() }) {
			start := time.Now()
			admitted, suspensions := s.tracker.reschedule(s.clock.Now())
			s.tracker.freeQueuePositions()
			ticker.Reset(max(schedulePeriod, idleFactor*time.Since(start)))
			s.publish(ctx, admitted, suspensions)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// publish emits an event for each new suspension, and enqueues the ClusterScalers whose scale-downs were admitted.
func (s *Scheduler) publish(ctx context.Context, admitted []fleet.Key, suspensions []fleet.Suspension) {
	for _, stop := range suspensions {
		ctrl.Log.WithName("fleet").Info("Scale-down suspended", "scope", stop.Scope(), "until", stop.Until, "reason", stop.Says)
		s.recorder.Eventf(s.tracker.eventSubject(stop), nil, corev1.EventTypeWarning, "DownsStopped", "Scale",
			"%s, until %s", stop.Says, stop.Until.UTC().Format("2006-01-02 15:04 MST"))
	}
	for _, key := range admitted {
		cs := &v1alpha1.ClusterScaler{Namespace: key.Namespace, Name: key.Name}
		select {
		case s.admitted <- event.GenericEvent{Object: cs}:
		case <-ctx.Done():
		}
	}
}

// freeQueuePositions frees the schedule's list of queue positions. The controller reads only Tracker.queueStates.
func (t *Tracker) freeQueuePositions() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.schedule.Places = nil
}

// eventSubject returns the object for the event about a suspension: the ScalingPolicy that sets the budget, or else the
// ClusterScaler with the latest rollback.
func (t *Tracker) eventSubject(stop fleet.Suspension) client.Object {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.activePolicy != nil {
		return t.activePolicy
	}
	var latest entry
	for _, e := range t.scaleDowns {
		if (stop.Fleet || t.groupOf(e.key) == stop.Group) && e.rolledBackAt.After(latest.rolledBackAt) {
			latest = e
		}
	}
	return &v1alpha1.ClusterScaler{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "ClusterScaler",
		Namespace: latest.key.Namespace, Name: latest.key.Name,
	}
}
