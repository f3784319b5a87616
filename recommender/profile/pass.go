package profile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
)

// pass samples usage and updates every profile once. An error in one profile does not stop the others.
func (r *Recommender) pass(ctx context.Context) {
	start := r.Clock.Now()
	profiles, duplicates, err := r.listProfiles(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list WorkloadProfiles")
		return
	}
	r.profileCount.Store(int64(len(profiles)))
	vpas, err := r.listVPAs(ctx)
	all := slices.Concat(profiles, duplicates) // including those that this shard has yet to release
	errs := errors.Join(err, r.createVPAProfiles(ctx, vpas, all))
	profiles, leave := r.acquire(ctx, profiles)
	defer leave()
	duplicates, leaveDuplicates := r.acquire(ctx, duplicates)
	defer leaveDuplicates()
	r.loadMissedEvictions(ctx, profiles)
	used := r.readUsage(ctx, profiles)
	r.backfills = backfillState{deadline: r.Clock.Now().Add(r.Options.Period / 2)} // Backfills get half of the period.
	due, updateErr := r.updateHistories(ctx, profiles, used, vpas)
	errs = errors.Join(errs, updateErr, r.writeAll(ctx, due))
	for _, p := range duplicates {
		errs = errors.Join(errs, r.reportDuplicate(ctx, p))
	}
	r.pruneHistories(all)
	maps.DeleteFunc(r.eventCache, func(types.UID, cachedEvents) bool { return len(r.eventCache) > maxCachedPodEvents })
	if errs != nil && ctx.Err() == nil {
		ctrl.LoggerFrom(ctx).Error(errs, "Failed to update some WorkloadProfiles; retrying in the next pass")
	}
	passSeconds.Observe(r.Clock.Since(start).Seconds())
	profileCount.Set(float64(len(profiles)))
}

// pendingWrite is a profile whose history is up to date, and whose status and checkpoint may be due.
type pendingWrite struct {
	profile *v1alpha1.WorkloadProfile
	target  target
	history *history
	vpas    []*vpav1.VerticalPodAutoscaler
}

// updateHistories updates the profiles sequentially. OOM kills that arrive meanwhile are handled between two profiles.
func (r *Recommender) updateHistories(
	ctx context.Context, profiles []*v1alpha1.WorkloadProfile, used podReadings, vpas map[string][]*vpav1.VerticalPodAutoscaler,
) (due []pendingWrite, errs error) {
	for _, p := range profiles {
		r.heartbeat()
		select {
		case pod := <-r.killedPods:
			r.handleKilledPod(ctx, pod)
		default:
		}
		t, err := r.updateHistory(ctx, p, used)
		errs = errors.Join(errs, err)
		due = append(due, pendingWrite{p, t, r.history(p), vpas[targetKey(p.Namespace, p.Spec.TargetRef)]})
	}
	return due, errs
}

// writeAll writes the profiles concurrently. That is safe because each write touches only its own history.
func (r *Recommender) writeAll(ctx context.Context, due []pendingWrite) error {
	errs := make([]error, len(due))
	workqueue.ParallelizeUntil(ctx, r.Workers, len(due), func(i int) { errs[i] = r.write(ctx, due[i]) })
	return errors.Join(errs...)
}

func (r *Recommender) write(ctx context.Context, w pendingWrite) error {
	r.heartbeat()
	ctx, cancel := context.WithTimeout(ctx, 2*apiTimeout)
	defer cancel()
	for _, v := range w.vpas {
		w.history.inheritVPATargets(w.profile, v)
	}
	errs := r.saveAndReport(ctx, w.profile, w.target, w.history)
	for _, v := range w.vpas {
		recs := w.target.withoutRemoved(w.history.recommendForVPA(r.Clock.Now(), w.profile, r.chooseAlgorithm(w.profile, w.target), v))
		errs = errors.Join(errs, r.updateVPA(ctx, v, w.target, w.history, recs))
	}
	return errs
}

// listProfiles returns the oldest profile of each workload, and separately the others.
func (r *Recommender) listProfiles(
	ctx context.Context, options ...client.ListOption,
) (active, duplicates []*v1alpha1.WorkloadProfile, err error) {
	var list v1alpha1.WorkloadProfileList
	if err := r.Client.List(ctx, &list, append(options, client.UnsafeDisableDeepCopy)...); err != nil {
		return nil, nil, err
	}
	first := map[string]*v1alpha1.WorkloadProfile{}
	for i := range list.Items {
		p := &list.Items[i]
		if !p.DeletionTimestamp.IsZero() {
			continue
		}
		target := targetKey(p.Namespace, p.Spec.TargetRef)
		switch other := first[target]; {
		case other == nil:
			first[target] = p
		case older(p, other):
			first[target], duplicates = p, append(duplicates, other)
		default:
			duplicates = append(duplicates, p)
		}
	}
	// Sorting lets the profiles of a namespace share one backfill query.
	active = slices.SortedFunc(maps.Values(first), func(a, b *v1alpha1.WorkloadProfile) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return active, duplicates, nil
}

// maxCachedPodEvents bounds the number of pods whose events are cached.
const maxCachedPodEvents = 1000

func older(a, b *v1alpha1.WorkloadProfile) bool {
	return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name)) < 0
}

func (r *Recommender) history(p *v1alpha1.WorkloadProfile) *history {
	h := r.histories[p.UID]
	if h == nil {
		h = newHistory()
		r.histories[p.UID] = h
	}
	return h
}

// pruneHistories drops the histories of deleted profiles.
func (r *Recommender) pruneHistories(profiles []*v1alpha1.WorkloadProfile) {
	exists := map[types.UID]bool{}
	for _, p := range profiles {
		exists[p.UID] = true
	}
	maps.DeleteFunc(r.histories, func(uid types.UID, _ *history) bool { return !exists[uid] })
}

// updateHistory resolves a profile's target and records its usage.
func (r *Recommender) updateHistory(ctx context.Context, p *v1alpha1.WorkloadProfile, used podReadings) (target, error) {
	bounded, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	t, err := r.resolveTarget(bounded, p)
	if err != nil {
		t.fault = fault{"Unreadable", fmt.Sprintf("%v; recommendations are frozen until the workload can be read", err)}
	}
	h := r.history(p)
	if t.fault.reason == reasonTargetNotFound {
		h.sleep(r.Clock.Now())
	}
	if t.fault.reason != "" {
		return t, errors.Join(err, r.deleteIfAbandoned(bounded, p, t))
	}
	r.observe(ctx, p, t, h, used)
	return t, nil
}

// observe adds to the history what has happened to an existing workload since the last pass.
func (r *Recommender) observe(ctx context.Context, p *v1alpha1.WorkloadProfile, t target, h *history, used podReadings) {
	for _, c := range h.containers {
		c.MatchVPA = r.matchesVPA(p, t)
	}
	since, awake := t.awakeSince(r.Clock.Now())
	if awake {
		h.wake(since)
	}
	r.recordKills(ctx, p, h, t.pods)
	if r.backfill(ctx, p, t, h) {
		r.addReadings(h, t, used, r.countsStartup(p, t))
		if !awake {
			h.sleep(r.Clock.Now())
		}
	}
	h.learn(settingsFor(r.targetExceedance(p)))
	h.pruneContainers(t)
}

func (r *Recommender) addReadings(h *history, t target, used podReadings, countsStartup bool) {
	now := r.Clock.Now()
	for _, pod := range t.pods {
		for _, reading := range used[client.ObjectKeyFromObject(pod)] {
			if !t.hasContainer(reading.Container) {
				continue
			}
			if !countsStartup && duringStartup(pod, reading.Reading) {
				h.container(reading.Container).AddStartup(model.Sample{Replica: reading.Pod, At: reading.At, Amount: reading.Amount})
				continue
			}
			fault := h.add(now, reading.Source, reading.Reading)
			samples.WithLabelValues(reading.Source, fault.String()).Inc()
		}
	}
}

// saveAndReport writes the checkpoint and the status if they are due.
func (r *Recommender) saveAndReport(ctx context.Context, p *v1alpha1.WorkloadProfile, t target, h *history) error {
	now := r.Clock.Now()
	if h.unsavedKills > 0 || now.Sub(h.checkpoint.saved) >= jitter(p.UID, r.writeInterval(r.Options.Save)) {
		r.save(ctx, p, h)
	}
	return r.report(ctx, p, t, h)
}

// periodicWritesPerSecond limits the load on the API server. It applies to statuses and to checkpoints separately.
const periodicWritesPerSecond = 50

// maxWriteInterval stays below the 30 minutes after which the cluster-scaler considers a profile stale.
const maxWriteInterval = 20 * time.Minute

// writeInterval extends the period between a profile's writes in a large fleet.
func (r *Recommender) writeInterval(period time.Duration) time.Duration {
	return max(period, min(maxWriteInterval, time.Duration(r.profileCount.Load())*time.Second/periodicWritesPerSecond))
}

// jitter shortens a period by up to a quarter, depending on the UID, so that writes are spread out.
func jitter(uid types.UID, period time.Duration) time.Duration {
	sum := fnv.New32a()
	sum.Write([]byte(uid))
	return period - time.Duration(sum.Sum32()%1024)*period/4096
}

// reportKills counts new OOM kills and emits an event for each.
func (r *Recommender) reportKills(p *v1alpha1.WorkloadProfile, h *history, killedContainers []string) {
	kills.Add(float64(len(killedContainers)))
	for _, name := range killedContainers {
		f := h.containers[name].Floor()
		r.Recorder.Eventf(p, nil, corev1.EventTypeWarning, "OOMKilled", "Learn",
			"container %s of %s was OOM-killed at %s; recommending at least %s",
			name, displayName(p.Spec.TargetRef), toQuantity(model.Memory, f.Limit), toQuantity(model.Memory, f.Need))
	}
}
