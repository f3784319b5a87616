package estimator

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
)

// replayCPU feeds one sample per slot. It returns the exceedance and the mean recommendation of the second half.
func replayCPU(c *model.Container, target string, days int, usage func(slot int) float64) (exceedance, mean float64) {
	settings := SettingsFor(&v1alpha1.WorkloadProfileSpec{TargetExceedance: target})
	settings.SkipBacktest = true
	half := days * model.Day / 2
	for slot := range 2 * half {
		at, used := start.Add(time.Duration(slot)*model.Slot), usage(slot)
		if request := Auto(c, model.CPU).Target; slot >= half {
			mean += request / float64(half)
			if used > request {
				exceedance += 1 / float64(half)
			}
		}
		c.Add(at, model.CPU, model.Sample{Replica: "a", At: at, Amount: used})
		settings.Learn(c)
	}
	return exceedance, mean
}

func TestExceedanceFollowsTheTarget(t *testing.T) {
	previous := math.Inf(1)
	for _, target := range []string{"0.1%", "0.5%", "2%"} {
		random := rand.New(rand.NewPCG(1, 2))
		got, mean := replayCPU(model.NewContainer(), target, 120, func(int) float64 { return 100 * math.Exp(random.NormFloat64()) })
		want, _ := ParseTargetExceedance(target)
		if got > 1.2*want || got < want/4 {
			t.Errorf("target %s: usage exceeded the recommendation %.3f%% of the time", target, 100*got)
		}
		if mean >= previous {
			t.Errorf("target %s requests %.0fm, and a stricter one only %.0fm", target, mean, previous)
		}
		previous = mean
	}
}

// One spike a day is 0.35% of the samples, and twenty times the usual usage: no margin would reach it.
func TestSpikesAreCoveredOnlyIfTheTargetRequiresIt(t *testing.T) {
	spikes := func(slot int) float64 {
		if slot%model.Day == 100 {
			return 2000
		}
		return 100
	}
	if got, mean := replayCPU(model.NewContainer(), "1%", 60, spikes); mean > 150 {
		t.Errorf("target 1%%: %.0fm requested, with an exceedance of %.2f%%", mean, 100*got)
	}
	if got, _ := replayCPU(model.NewContainer(), "0.2%", 600, spikes); got > 0.0022 {
		t.Errorf("target 0.2%%: the exceedance is %.2f%%", 100*got)
	}
}

func TestMarginGrowsWithMissesAndRecovers(t *testing.T) {
	settings, c := DefaultSettings(), model.NewContainer()
	now := feed(c, start, 3*24*time.Hour, steady(200, 1<<30))
	calm := settings.Margin(c)
	for _, spike := range []float64{1000, 2000, 4000} {
		now = feed(c, now, time.Minute, steady(spike, 1<<30))
		now = feed(c, now, time.Hour, steady(200, 1<<30))
	}
	if got := settings.Margin(c); got <= calm {
		t.Errorf("the margin is %v after misses, and was %v", got, calm)
	}
	feed(c, now, 2*24*time.Hour, steady(200, 1<<30))
	if got := settings.Margin(c); math.Abs(got-calm) > 1e-6 {
		t.Errorf("the margin is %v after two calm days, want %v", got, calm)
	}
}

func TestLevelShiftDownIsFollowedWithinTwoDays(t *testing.T) {
	c := model.NewContainer()
	now := feed(c, start, 5*24*time.Hour, steady(2000, 1<<30))
	feed(c, now, 2*24*time.Hour, steady(200, 1<<30))
	if got := Auto(c, model.CPU).Target; got < 200 || got > 260 {
		t.Errorf("got %.0fm for a usage of 200m", got)
	}
}

func TestDailyLowEndsBeforeUsageRises(t *testing.T) {
	exceedance, mean := replayCPU(model.NewContainer(), "", 12, func(slot int) float64 {
		cpu, _ := day(start.Add(time.Duration(slot) * model.Slot))
		return cpu
	})
	if exceedance > 0 || mean > 0.8*peak {
		t.Errorf("the exceedance is %.2f%%, and the mean recommendation %.0fm", 100*exceedance, mean)
	}
}

func TestParseTargetExceedance(t *testing.T) {
	for text, want := range map[string]float64{DefaultTargetExceedance: DefaultSettings().TargetExceedance, "0.01%": 0.0001, "5%": 0.05} {
		if got, err := ParseTargetExceedance(text); err != nil || math.Abs(got-want) > 1e-12 {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "0.25", "0%", "0.00%", "0.001%", "5.1%", "-1%", "NaN%"} {
		if _, err := ParseTargetExceedance(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestDailyMemoryRhythmIsNotALeak(t *testing.T) {
	const dailyPeak = 3 << 30
	rhythm := func(at time.Time) (float64, float64) {
		return 100, dailyPeak * (2 - math.Cos(2*math.Pi*at.Sub(start).Hours()/24)) / 3
	}
	c := model.NewContainer()
	now := feed(c, start, 3*24*time.Hour, rhythm)
	settled := Auto(c, model.Memory).Target
	for range 2 * 24 {
		now = feed(c, now, time.Hour, rhythm)
		if got := Auto(c, model.Memory); got.Target < dailyPeak || got.Target > min(settled, 1.35*dailyPeak) {
			t.Fatalf("%v: %.2f times the daily peak: %s", now, got.Target/dailyPeak, got.Reason)
		}
		if got := PeakTrend(c, model.Memory); got.Reason != "based on the 2d peak" {
			t.Fatalf("%v: peak-trend: %s", now, got.Reason)
		}
	}
	// A leak on top of the rhythm is projected once it leaves the usual range.
	leakStart := now
	feed(c, now, 10*time.Hour, func(at time.Time) (float64, float64) {
		_, usual := rhythm(at)
		return 100, usual + at.Sub(leakStart).Hours()*(256<<20)
	})
	if got, used := Auto(c, model.Memory), c.Usage(model.Memory).Peak(1); got.Target < 1.35*used {
		t.Errorf("%.2f times the usage during a leak: %s", got.Target/used, got.Reason)
	}
}

func TestOwnTargetExceedanceOverridesThatOfThePolicy(t *testing.T) {
	for own, want := range map[string]float64{"": 0.02, "1%": 0.01} {
		got := SettingsFor(&v1alpha1.WorkloadProfileSpec{TargetExceedance: own, PolicyTargetExceedance: "2%"})
		if math.Abs(got.TargetExceedance-want) > 1e-12 {
			t.Errorf("with its own target %q: got %v, want %v", own, got.TargetExceedance, want)
		}
	}
}
