package profile

import (
	"math"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

const day = 24 * time.Hour

// lifecycle runs the passes over one workload, without an API server.
type lifecycle struct {
	*Recommender
	t       *testing.T
	clock   *clocktesting.FakeClock
	profile v1alpha1.WorkloadProfile
	target  target
	history *history
	writes  int // that a changed statistic has caused
}

func newLifecycle(t *testing.T) *lifecycle {
	l := &lifecycle{t: t, clock: clocktesting.NewFakeClock(start.Add(7 * time.Hour)), history: newHistory()}
	l.Recommender = &Recommender{Clock: l.clock, Options: Options{Algorithm: "auto", Period: time.Minute}}
	l.startPod()
	return l
}

func (l *lifecycle) startPod() {
	now := metav1.NewTime(l.clock.Now())
	l.target.pods = []*corev1.Pod{{
		Name: "app-0",
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app"}}},
		Status: corev1.PodStatus{StartTime: &now, ContainerStatuses: []corev1.ContainerStatus{{
			Name: "app", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}},
		}}},
	}}
}

// run makes a pass each minute, with samples of CPU and memory if amounts are given, and returns the status after it.
func (l *lifecycle) run(d time.Duration, amounts ...float64) v1alpha1.ContainerProfile {
	h, p := l.history, &l.profile
	for left := d; left > 0; left -= time.Minute {
		l.clock.Step(time.Minute)
		now, c := l.clock.Now(), l.chooseAlgorithm(p, l.target)
		var readings []source.MergedReading
		for r, amount := range amounts {
			readings = append(readings, source.MergedReading{Source: "test",
				Pod: "app-0", Container: "app", Resource: model.Resource(r), At: now, Window: time.Minute, Amount: amount})
		}
		l.observe(l.t.Context(), p, l.target, h, podReadings{{Name: "app-0"}: readings})
		recs := h.recommend(now, p, c)
		changed := h.statisticsChanged(&p.Status, now, recs)
		if changed {
			l.writes++
		}
		if changed || left == time.Minute {
			h.fillStatus(&p.Status, now, l.target, c, recs)
		}
		h.recordPublished(recs)
	}
	return p.Status.Containers[0]
}

// hibernate has the recommender down for most of the sleep, and restores it from its checkpoint.
func (l *lifecycle) hibernate(d time.Duration) {
	l.target.pods = nil
	l.run(10 * time.Minute)
	l.history = l.decodeCheckpoint(l.t.Context(), checkpointOf(&l.profile, l.history, l.clock.Now()))
	l.clock.Step(d - 11*time.Minute)
	l.run(time.Minute)
	l.startPod()
}

func TestStartupIsNotHistory(t *testing.T) {
	l := newLifecycle(t)
	for i := range 3 {
		l.startPod()
		l.run(2*time.Minute, 330, 200*mi)
		if cpu := l.run(time.Hour, 40, 200*mi).CPU; cpu.Target.MilliValue() > 50 || cpu.Usage[2].Max.MilliValue() > 41 {
			t.Errorf("start %d: target %v and peak %v for a usage of 40m", i, cpu.Target, &cpu.Usage[2].Max)
		}
	}
}

func TestStartupCountsForJobsAndVPA(t *testing.T) {
	job, vpa := newLifecycle(t), newLifecycle(t)
	job.target.pods[0].OwnerReferences = []metav1.OwnerReference{{Kind: "Job", Controller: new(true)}}
	vpa.profile.Spec.Algorithm = "vpa"
	for name, l := range map[string]*lifecycle{"job": job, "vpa": vpa} {
		if cpu := l.run(time.Minute, 330, 200*mi).CPU; fromQuantity(model.CPU, cpu.Target) < 330 {
			t.Errorf("%s: target %v for a usage of 330m", name, cpu.Target)
		}
	}
}

func TestCrashLoopGetsAProvisionalRecommendation(t *testing.T) {
	l := newLifecycle(t)
	for range 15 {
		l.startPod()
		l.run(time.Minute, 330, 200*mi)
	}
	if got := l.run(time.Minute).CPU.Target; fromQuantity(model.CPU, got) != 330 {
		t.Errorf("target %v in the crash loop, want 330m", got)
	}
	if got := l.run(5*time.Minute, 40, 200*mi).CPU.Target; got.MilliValue() > 50 {
		t.Errorf("target %v after the crash loop, for a usage of 40m", got)
	}
}

func TestHibernatingWorkloadShrinks(t *testing.T) {
	l := newLifecycle(t)
	got := l.run(2*time.Hour, 1000, 800*mi)
	for range 20 {
		l.hibernate(11 * time.Hour)
		got = l.run(13*time.Hour, 30, 200*mi)
		if got.CPU.GapsPercent > 2 {
			t.Fatalf("%d%% gaps at %v", got.CPU.GapsPercent, l.clock.Now())
		}
	}
	if got.CPU.Target.MilliValue() > 50 || got.Memory.Target.Value() > 260*mi || got.CPU.AsleepSeconds != 20*11*3600 {
		t.Errorf("targets %v and %v after %ds asleep", got.CPU.Target, got.Memory.Target, got.CPU.AsleepSeconds)
	}
}

func TestLongSleepKeepsTheHistory(t *testing.T) {
	for algorithm, held := range map[string]time.Duration{"auto": 2 * time.Hour, "headroom": 2 * time.Hour, "vpa": 55 * time.Minute} {
		l := newLifecycle(t)
		l.profile.Spec.Algorithm = algorithm
		before := l.run(3*day, 400, 800*mi)
		l.hibernate(30*day + 5*time.Hour)
		if gaps := l.profile.Status.Containers[0].CPU.GapsPercent; gaps != 0 {
			t.Errorf("%s: %d%% gaps while asleep", algorithm, gaps)
		}
		after := l.run(held, 20, 100*mi)
		if after.CPU.Target.MilliValue() < 400 || after.Memory.Target.Cmp(*before.Memory.Target) < 0 ||
			after.CPU.Mean.MilliValue() < 380 || after.Memory.Usual.Value() < 800*mi {
			t.Errorf("%s: targets %v and %v, mean %v, usual %v", algorithm, after.CPU.Target, after.Memory.Target, after.CPU.Mean, after.Memory.Usual)
		}
	}
}

func TestFrequentShortSleepsDoNotBlockDecreases(t *testing.T) {
	l := newLifecycle(t)
	got := l.run(time.Hour, 1000, 200*mi)
	for range 4 * 24 {
		l.hibernate(15 * time.Minute)
		got = l.run(45*time.Minute, 30, 200*mi)
	}
	if got.CPU.Target.MilliValue() > 50 {
		t.Errorf("target %v for a usage of 30m: %s", got.CPU.Target, got.CPU.Reason)
	}
}

func TestOutageNextToASleepIsAGap(t *testing.T) {
	l := newLifecycle(t)
	l.run(2*day, 400, 800*mi)
	l.run(3 * time.Hour) // The source is down.
	l.hibernate(2 * day)
	l.clock.Step(3 * time.Hour) // The recommender is down.
	if gaps := l.run(time.Hour, 400, 800*mi).CPU.GapsPercent; math.Abs(float64(gaps)-25) > 1 {
		t.Errorf("%d%% gaps, want 25%%", gaps)
	}
}

func TestOnlyRealChangesOfStatisticsCauseAWrite(t *testing.T) {
	l := newLifecycle(t)
	l.run(day, 100, 200*mi)
	l.run(5*time.Hour, 105, 204*mi)
	l.run(30*time.Minute, 100, 900*mi)
	if l.writes != 0 {
		t.Errorf("%d writes for drift and a storm", l.writes)
	}
	l.run(31*time.Minute, 100, 900*mi)
	if l.writes != 1 {
		t.Errorf("%d writes for memory that lasts, want 1", l.writes)
	}
	l.run(time.Minute, 2000, 900*mi)
	if l.writes != 2 {
		t.Errorf("%d writes after the deviation has grown too, want 2", l.writes)
	}
}
