package profile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
)

// pass feeds and fills every profile once. What goes wrong with one keeps nobody else from theirs.
func (r *Recommender) pass(ctx context.Context) {
	begun := r.Clock.Now()
	profiles, rivals, err := r.profiles(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list WorkloadProfiles")
		return
	}
	r.profiled.Store(int64(len(profiles)))
	vpas, err := r.autoscalers(ctx)
	all := slices.Concat(profiles, rivals) // of every shard
	problem := errors.Join(err, r.adopt(ctx, vpas, all))
	profiles, leave := r.acquire(ctx, profiles)
	defer leave()
	rivals, leaveRivals := r.acquire(ctx, rivals)
	defer leaveRivals()
	r.recall(ctx, profiles)
	used := r.ask(ctx, profiles)
	r.past = archive{until: r.Clock.Now().Add(r.Options.Period / 2)} // the rest is for what is used now
	due, missing := r.attendAll(ctx, profiles, used, vpas)
	problem = errors.Join(problem, missing, r.writeAll(ctx, due))
	for _, p := range rivals {
		problem = errors.Join(problem, r.reportDuplicate(ctx, p))
	}
	r.forget(all)
	maps.DeleteFunc(r.told, func(types.UID, testimony) bool { return len(r.told) > mostTold })
	if problem != nil && ctx.Err() == nil {
		ctrl.LoggerFrom(ctx).Error(problem, "Failed to update some WorkloadProfiles; retrying in the next pass")
	}
	passSeconds.Observe(r.Clock.Since(begun).Seconds())
	known.Set(float64(len(profiles)))
}

// written is a profile that was fed, on its way to be told.
type written struct {
	profile *v1alpha1.WorkloadProfile
	target  target
	history *history
	vpas    []*vpav1.VerticalPodAutoscaler
}

// attendAll feeds the profiles one after the other. Kills that are told of meanwhile go first.
func (r *Recommender) attendAll(ctx context.Context, profiles []*v1alpha1.WorkloadProfile, used usage, vpas map[string][]*vpav1.VerticalPodAutoscaler) (due []written, problem error) {
	for _, p := range profiles {
		r.alive()
		select {
		case pod := <-r.suspects:
			r.rescue(ctx, pod)
		default:
		}
		t, err := r.attend(ctx, p, used)
		problem = errors.Join(problem, err)
		due = append(due, written{p, t, r.history(p), vpas[about(p.Namespace, p.Spec.TargetRef)]})
	}
	return due, problem
}

// writeAll saves and tells what is due, several at a time: each touches its own history alone.
func (r *Recommender) writeAll(ctx context.Context, due []written) error {
	problems := make([]error, len(due))
	var all sync.WaitGroup
	next := make(chan int)
	for range r.Workers {
		all.Go(func() {
			for i := range next {
				problems[i] = r.write(ctx, due[i])
			}
		})
	}
	for i := range due {
		next <- i
	}
	close(next)
	all.Wait()
	return errors.Join(problems...)
}

func (r *Recommender) write(ctx context.Context, w written) error {
	r.alive()
	ctx, cancel := context.WithTimeout(ctx, 2*brief)
	defer cancel()
	for _, v := range w.vpas {
		w.history.inherit(w.profile, v)
	}
	problem := r.finish(ctx, w.profile, w.target, w.history)
	for _, v := range w.vpas {
		advice := w.target.current(w.history.adviseAutoscaler(r.Clock.Now(), w.profile, r.choose(w.profile, w.target), v))
		problem = errors.Join(problem, r.serve(ctx, v, w.target, w.history, advice))
	}
	return problem
}

// profiles are those that are worked on, and those whose workload has an older one already.
func (r *Recommender) profiles(ctx context.Context, of ...client.ListOption) (work, rivals []*v1alpha1.WorkloadProfile, err error) {
	var list v1alpha1.WorkloadProfileList
	if err := r.Client.List(ctx, &list, append(of, client.UnsafeDisableDeepCopy)...); err != nil {
		return nil, nil, err
	}
	first := map[string]*v1alpha1.WorkloadProfile{}
	for i := range list.Items {
		p := &list.Items[i]
		if !p.DeletionTimestamp.IsZero() {
			continue
		}
		target := about(p.Namespace, p.Spec.TargetRef)
		switch rival := first[target]; {
		case rival == nil:
			first[target] = p
		case older(p, rival):
			first[target], rivals = p, append(rivals, rival)
		default:
			rivals = append(rivals, p)
		}
	}
	work = slices.SortedFunc(maps.Values(first), func(a, b *v1alpha1.WorkloadProfile) int { // those of a namespace share the answer about its past
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return work, rivals, nil
}

// mostTold is how many pods' events are kept, before they are asked for anew.
const mostTold = 1000

func older(a, b *v1alpha1.WorkloadProfile) bool {
	if x, y := a.CreationTimestamp.Time, b.CreationTimestamp.Time; !x.Equal(y) {
		return x.Before(y)
	}
	return a.Name < b.Name
}

func (r *Recommender) history(p *v1alpha1.WorkloadProfile) *history {
	h := r.histories[p.UID]
	if h == nil {
		h = newHistory()
		r.histories[p.UID] = h
	}
	return h
}

// forget drops the histories of profiles that were removed. Those that are refused keep theirs.
func (r *Recommender) forget(profiles []*v1alpha1.WorkloadProfile) {
	there := map[types.UID]bool{}
	for _, p := range profiles {
		there[p.UID] = true
	}
	maps.DeleteFunc(r.histories, func(uid types.UID, _ *history) bool { return !there[uid] })
}

// attend feeds one profile with what was used.
func (r *Recommender) attend(ctx context.Context, p *v1alpha1.WorkloadProfile, used usage) (target, error) {
	bounded, cancel := context.WithTimeout(ctx, brief)
	defer cancel()
	t, err := r.find(bounded, p)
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
func (r *Recommender) observe(ctx context.Context, p *v1alpha1.WorkloadProfile, t target, h *history, used usage) {
	for _, c := range h.containers {
		c.MatchVPA = r.matchesVPA(p, t)
	}
	since, awake := t.awakeSince(r.Clock.Now())
	if awake {
		h.wake(since)
	}
	r.absorb(ctx, p, h, t.pods)
	if r.fill(ctx, p, t, h) {
		r.feed(h, t, used, r.countsStartup(p, t))
		if !awake {
			h.sleep(r.Clock.Now())
		}
	}
	h.learn(settingsFor(r.targetExceedance(p)))
	h.clean(t)
}

// feed counts what the pods of a target have used.
func (r *Recommender) feed(h *history, t target, used usage, countsStartup bool) {
	now := r.Clock.Now()
	for _, pod := range t.pods {
		for _, one := range used[client.ObjectKeyFromObject(pod)] {
			if !t.has(one.Container) {
				continue // whoever says so is mistaken
			}
			if !countsStartup && duringStartup(pod, one.Reading) {
				h.container(one.Container).AddStartup(model.Sample{Replica: one.Pod, At: one.At, Amount: one.Amount})
				continue
			}
			fault := h.add(now, one.Source, one.Reading)
			count(one.Source, fault)
		}
	}
}

// finish saves and tells, if it is time to.
func (r *Recommender) finish(ctx context.Context, p *v1alpha1.WorkloadProfile, t target, h *history) error {
	now := r.Clock.Now()
	if h.kills > 0 || now.Sub(h.checkpoint.saved) >= apart(p.UID, r.pace(r.Options.Save)) {
		r.save(ctx, p, h)
	}
	return r.report(ctx, p, t, h)
}

// writesEach is how many statuses of profiles, and how many checkpoints, are written in a second when nothing is new: each costs an API server some ms of CPU.
const writesEach = 50

// slowest is the longest pause that a fleet's size makes: the cluster-scaler takes a profile for out of date 30 minutes after its last sample.
const slowest = 20 * time.Minute

// pace is the time between two writes of a profile, which is longer in a large fleet.
func (r *Recommender) pace(period time.Duration) time.Duration {
	return max(period, min(slowest, time.Duration(r.profiled.Load())*time.Second/writesEach))
}

// apart spreads what is due in a period by up to a quarter, so that not all profiles are written at once.
func apart(uid types.UID, period time.Duration) time.Duration {
	sum := fnv.New32a()
	sum.Write([]byte(uid))
	return period - time.Duration(sum.Sum32()%1024)*period/4096
}

// learned tells of kills.
func (r *Recommender) learned(p *v1alpha1.WorkloadProfile, h *history, taught []string) {
	kills.Add(float64(len(taught)))
	for _, name := range taught {
		f := h.containers[name].Floor()
		r.Recorder.Eventf(p, nil, corev1.EventTypeWarning, "OOMKilled", "Learn",
			"container %s of %s was OOM-killed at %s; recommending at least %s",
			name, named(p.Spec.TargetRef), amount(model.Memory, f.Limit), amount(model.Memory, f.Need))
	}
}

func labelsOf(pod *corev1.Pod) labels.Set { return pod.Labels }
