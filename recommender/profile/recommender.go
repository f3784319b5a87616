package profile

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/recommender/source"
	"github.com/metapilot/metapilot/recommender/source/oom"
)

// Recommender is the loop that updates all profiles. It runs on the leader, and its goroutine owns the histories.
type Recommender struct {
	Client   client.Client // reads come from the cache
	Live     client.Reader
	Recorder events.EventRecorder
	Clock    clock.WithTicker
	Sources  []source.Source // in order of precedence
	Options  Options
	Workers  int // concurrent profile writes

	histories        map[types.UID]*history // by profile
	sourceFaults     map[string]string      // from the last pass, by source name
	killedPods       chan *corev1.Pod       // pods that may have been OOM-killed
	requests         chan client.ObjectKey  // profiles with a pending reconcile request
	gate             *shard.Gate            // admits the tenants of this shard
	releases         chan releaseRequest    // tenants that leave the shard
	backfills        backfillState
	eventCache       map[types.UID]cachedEvents // by pod
	evictionAttempts int                        // attempts to load missedEvictions
	missedEvictions  map[types.UID][]oom.Kill   // not yet recorded, by profile
	lastHeartbeat    atomic.Pointer[time.Time]  // nil while the loop is not running
	profileCount     atomic.Int64
}

// cachedEvents holds the events of a pod, as listed at one resource version of the pod.
type cachedEvents struct {
	podVersion string
	events     []*corev1.Event
	ok         bool
}

// Options configures the recommender.
type Options struct {
	Algorithm string        // default algorithm
	Period    time.Duration // interval between passes
	Save      time.Duration // interval between checkpoints of a profile
	Tell      time.Duration // interval between status updates while the recommendation is unchanged

	// TargetExceedance applies to profiles that state none. Empty means estimator.DefaultTargetExceedance.
	TargetExceedance string
}

// SetupWithManager registers the loop and its event handlers.
func (r *Recommender) SetupWithManager(m ctrl.Manager) error {
	r.histories, r.sourceFaults = map[types.UID]*history{}, map[string]string{}
	r.killedPods, r.eventCache = make(chan *corev1.Pod, 1024), map[types.UID]cachedEvents{}
	r.gate, r.releases = &shard.Gate{Release: r.requestRelease}, make(chan releaseRequest)
	pods, err := m.GetCache().GetInformer(context.Background(), &corev1.Pod{})
	if err != nil {
		return err
	}
	if _, err := pods.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    r.enqueueIfKilled,
		UpdateFunc: func(_, o any) { r.enqueueIfKilled(o) },
		DeleteFunc: r.enqueueIfKilled, // An evicted pod may be deleted before the next pass.
	}); err != nil {
		return err
	}
	r.requests = make(chan client.ObjectKey, 1024)
	profiles, err := m.GetCache().GetInformer(context.Background(), &v1alpha1.WorkloadProfile{})
	if err != nil {
		return err
	}
	if _, err := profiles.AddEventHandler(cache.ResourceEventHandlerFuncs{UpdateFunc: r.enqueueRequest}); err != nil {
		return err
	}
	return errors.Join(m.AddHealthzCheck("loop", r.Healthy), m.Add(r))
}

// enqueueIfKilled passes a possibly OOM-killed pod to the loop. If the queue is full, the next pass finds the pod.
func (r *Recommender) enqueueIfKilled(o any) {
	if tombstone, ok := o.(cache.DeletedFinalStateUnknown); ok {
		o = tombstone.Obj
	}
	pod, ok := o.(*corev1.Pod)
	if !ok || !mayBeOOMKilled(pod) {
		return
	}
	select {
	case r.killedPods <- pod:
	default:
	}
}

// mayBeOOMKilled reports whether the pod was evicted, or one of its containers got SIGKILL.
func mayBeOOMKilled(pod *corev1.Pod) bool {
	return pod.Status.Reason == reasonEvicted || slices.ContainsFunc(terminations(pod), func(end *corev1.ContainerStateTerminated) bool {
		return end.Reason == reasonOOMKilled || end.ExitCode == exitCodeSIGKILL
	})
}

// hasUnexplainedKill reports whether a container got SIGKILL without the runtime reporting an OOM kill.
func hasUnexplainedKill(pod *corev1.Pod) bool {
	return slices.ContainsFunc(terminations(pod), func(end *corev1.ContainerStateTerminated) bool {
		return end.Reason != reasonOOMKilled && end.ExitCode == exitCodeSIGKILL
	})
}

func terminations(pod *corev1.Pod) (all []*corev1.ContainerStateTerminated) {
	for _, s := range pod.Status.ContainerStatuses {
		for _, end := range []*corev1.ContainerStateTerminated{s.State.Terminated, s.LastTerminationState.Terminated} {
			if end != nil {
				all = append(all, end)
			}
		}
	}
	return all
}

const (
	reasonEvicted   = "Evicted" // k8s.io/kubernetes/pkg/kubelet/eviction
	reasonOOMKilled = "OOMKilled"
	exitCodeSIGKILL = 137 // 128 + SIGKILL
)

// eventLookup returns a function that gets the events of a pod with an unexplained kill, and false on an error.
func (r *Recommender) eventLookup(ctx context.Context) func(*corev1.Pod) ([]*corev1.Event, bool) {
	return func(pod *corev1.Pod) ([]*corev1.Event, bool) {
		cached, known := r.eventCache[pod.UID]
		switch {
		case !hasUnexplainedKill(pod):
			return nil, true
		case !known || cached.podVersion != pod.ResourceVersion:
			cached = r.listPodEvents(ctx, pod)
			r.eventCache[pod.UID] = cached
		}
		return cached.events, cached.ok
	}
}

func (r *Recommender) listPodEvents(ctx context.Context, pod *corev1.Pod) cachedEvents {
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	result := cachedEvents{podVersion: pod.ResourceVersion, ok: true}
	var list corev1.EventList
	ofPod := client.MatchingFields{"involvedObject.uid": string(pod.UID)}
	if err := r.Live.List(ctx, &list, client.InNamespace(pod.Namespace), ofPod, client.Limit(pageSize)); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list pod events; cannot determine whether it was OOM-killed",
			"pod", client.ObjectKeyFromObject(pod))
		return cachedEvents{} // Without a podVersion, the next call retries.
	}
	for i := range list.Items {
		result.events = append(result.events, &list.Items[i])
	}
	return result
}

// apiTimeout is short, because a request to the API server blocks the loop.
const apiTimeout = 5 * time.Second

// NeedLeaderElection implements manager.LeaderElectionRunnable.
func (r *Recommender) NeedLeaderElection() bool { return true }

// Start runs the loop until ctx is canceled, and then saves all checkpoints.
func (r *Recommender) Start(ctx context.Context) error {
	defer r.lastHeartbeat.Store(nil)
	for shard.From(ctx) == nil { // With shards, acquire restores the checkpoints tenant by tenant.
		r.heartbeat()
		err := r.restore(ctx, func(types.UID) bool { return true })
		if err == nil {
			break
		}
		ctrl.LoggerFrom(ctx).Error(err, "Failed to restore checkpoints; recommendations are paused until this succeeds")
		select {
		case <-ctx.Done():
			return nil
		case <-r.Clock.After(restoreRetryDelay):
		}
	}
	defer r.saveOnShutdown(ctx)
	ticker := r.Clock.NewTicker(r.Options.Period)
	defer ticker.Stop()
	for {
		r.pass(ctx)
		if !r.waitForNextPass(ctx, ticker.C()) {
			return nil
		}
	}
}

const restoreRetryDelay = 5 * time.Second

// waitForNextPass handles kills, reconcile requests and shard releases until the next tick. It returns false on shutdown.
func (r *Recommender) waitForNextPass(ctx context.Context, tick <-chan time.Time) bool {
	for {
		r.heartbeat()
		select {
		case <-ctx.Done():
			return false
		case <-tick:
			return true
		case pod := <-r.killedPods:
			r.handleKilledPod(ctx, pod)
		case key := <-r.requests:
			r.handleRequest(ctx, key)
		case request := <-r.releases:
			request.done <- r.release(ctx, request.tenant)
		}
	}
}

// handleKilledPod records and checkpoints an OOM kill immediately, so that a restart cannot lose it.
func (r *Recommender) handleKilledPod(ctx context.Context, pod *corev1.Pod) {
	profiles, _, err := r.listProfiles(ctx, client.InNamespace(pod.Namespace))
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to find the WorkloadProfile of a killed pod", "pod", client.ObjectKeyFromObject(pod))
		return
	}
	profiles, leave := r.acquire(ctx, profiles)
	defer leave()
	for _, p := range profiles {
		t, err := r.resolveTarget(ctx, p)
		if err != nil || t.object == nil || !t.selector.Matches(labels.Set(pod.Labels)) || !owns(t.object, pod) {
			continue
		}
		h := r.history(p)
		killedContainers := r.recordKills(ctx, p, h, withPod(t.pods, pod))
		if len(killedContainers) == 0 {
			continue
		}
		if err := r.saveAndReport(ctx, p, t, h); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to update the WorkloadProfile after an OOM kill", "profile", client.ObjectKeyFromObject(p))
		}
	}
}

// recordKills records kills and missed evictions in one batch, because the model rejects kills that are out of order.
func (r *Recommender) recordKills(ctx context.Context, p *v1alpha1.WorkloadProfile, h *history, pods []*corev1.Pod) []string {
	killedContainers := h.recordKills(r.Clock.Now(), pods, r.eventLookup(ctx), r.missedEvictions[p.UID]...)
	delete(r.missedEvictions, p.UID)
	r.reportKills(p, h, killedContainers)
	return killedContainers
}

// withPod adds a pod that may already have left the cache.
func withPod(pods []*corev1.Pod, pod *corev1.Pod) []*corev1.Pod {
	if slices.ContainsFunc(pods, func(one *corev1.Pod) bool { return one.UID == pod.UID }) {
		return pods
	}
	return append(slices.Clone(pods), pod)
}

func (r *Recommender) saveOnShutdown(ended context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ended), shutdownTimeout)
	defer cancel()
	profiles, _, err := r.listProfiles(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to save checkpoints on shutdown")
	}
	workqueue.ParallelizeUntil(ctx, shutdownWorkers, len(profiles), func(i int) {
		if h := r.histories[profiles[i].UID]; h != nil {
			r.save(ctx, profiles[i], h)
		}
	})
}

const (
	shutdownTimeout = 20 * time.Second // within the default termination grace period of 30s
	shutdownWorkers = 16
)
