package profile

import (
	"math"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

// fillStatus sets the recommendations and usage statistics in a status.
func (h *history) fillStatus(s *v1alpha1.WorkloadProfileStatus, now time.Time, t target, c algorithmChoice, recs []containerRecommendation) {
	s.Algorithm, s.TargetExceedance = c.algorithm.Name, ""
	if c.algorithm.Name == "auto" {
		s.TargetExceedance = c.targetExceedance
	}
	if len(recs) == 0 {
		return // Keep the previous recommendations.
	}
	s.Replicas, s.Containers = 0, nil
	if !h.lastSample.IsZero() {
		s.LastSample = timeOf(h.lastSample)
	}
	for _, rec := range recs {
		usage := h.containers[rec.container]
		s.Replicas = max(s.Replicas, int32(usage.Replicas()))
		container := v1alpha1.ContainerProfile{
			Name: rec.container, Recommended: recommendedSize(currentResources(t, rec.container), rec),
			CPU: resourceProfile(usage, model.CPU, now, rec), Memory: resourceProfile(usage, model.Memory, now, rec),
			OOMFloor: floorOf(usage.Floor()), BadSamples: badSamples(usage),
		}
		if s.TargetExceedance != "" {
			percent := int32(math.Round(100 * (settingsFor(s.TargetExceedance).Margin(usage) - 1)))
			container.CPU.MarginPercent = &percent
		}
		s.Containers = append(s.Containers, container)
	}
}

func resourceProfile(c *model.Container, r model.Resource, now time.Time, rec containerRecommendation) v1alpha1.ResourceProfile {
	u, bounded, summary := c.Usage(r), rec.byResource[r], c.Summary(r, now)
	p := v1alpha1.ResourceProfile{Reason: reasonFor(bounded), Samples: int64(u.Samples()), GapsPercent: summary.GapsPercent}
	if bounded.Target > 0 {
		p.Target, p.Lower, p.Upper = toQuantity(r, bounded.Target), toQuantity(r, bounded.Lower), toQuantity(r, bounded.Upper)
		p.Uncapped = toQuantity(r, bounded.Uncapped)
	}
	if u.Samples() == 0 {
		return p
	}
	p.Since, p.AsleepSeconds = timeOf(time.Unix(u.First(), 0)), int64(summary.Asleep/time.Second)
	p.Usage, p.Recent = usageWindows(u, r), recentPeaks(c, r)
	if r == model.CPU {
		p.Mean, p.StdDev = toQuantity(r, summary.Mean), toQuantity(r, summary.StdDev)
	}
	if summary.Usual > 0 {
		p.Usual = toQuantity(r, summary.Usual)
	}
	if growth := u.Trend(trendSlots) * slotsPerHour; growth != 0 {
		p.GrowthPerHour = toSignedQuantity(r, growth)
	}
	p.Algorithms = algorithmProfiles(c, r)
	return p
}

const (
	slotsPerHour = 12
	trendSlots   = 6 * slotsPerHour
)

func toSignedQuantity(r model.Resource, n float64) *resource.Quantity {
	q := toQuantity(r, math.Abs(n))
	if n < 0 {
		q.Neg()
	}
	return q
}

// usageWindows returns percentiles of the 5-minute peaks of the last hour and day, and of the week's 3-hour peaks.
func usageWindows(u *model.Usage, r model.Resource) (all []v1alpha1.UsageWindow) {
	for _, w := range []struct {
		name  string
		peaks []float64
	}{
		{"1h", u.Recent(slotsPerHour, nil)},
		{"24h", u.Recent(model.Day, nil)},
		{"168h", u.Weekly(model.Week, nil)},
	} {
		seen := slices.DeleteFunc(w.peaks, func(p float64) bool { return p < 0 })
		if len(seen) == 0 {
			continue
		}
		slices.Sort(seen)
		at := func(share float64) resource.Quantity {
			return *toQuantity(r, seen[min(len(seen)-1, int(math.Ceil(share*float64(len(seen))))-1)])
		}
		all = append(all, v1alpha1.UsageWindow{Window: w.name, P50: at(0.5), P90: at(0.9), P95: at(0.95), P99: at(0.99), Max: at(1)})
	}
	return all
}

// recentPeaks returns the half-hour peaks for charts, in millicores or MiB. A gap is -1.
func recentPeaks(c *model.Container, r model.Resource) (all []int64) {
	for _, highest := range c.HalfHourPeaks(r) {
		switch {
		case highest < 0:
			all = append(all, -1)
		case r == model.Memory:
			all = append(all, int64(math.Ceil(highest/(1<<20))))
		default:
			all = append(all, int64(math.Ceil(highest)))
		}
	}
	return all
}

// algorithmProfiles returns each algorithm's recommendation and backtest score.
func algorithmProfiles(c *model.Container, r model.Resource) (all []v1alpha1.AlgorithmProfile) {
	learned := &c.Learned[r]
	for i, a := range estimator.All {
		rec := a.Recommend(c, r)
		entry := v1alpha1.AlgorithmProfile{Name: a.Name, Chosen: r == model.Memory && int(learned.Chosen) == i, Reason: rec.Reason}
		if rec.Target > 0 {
			entry.Target, entry.Lower, entry.Upper = toQuantity(r, rec.Target), toQuantity(r, rec.Lower), toQuantity(r, rec.Upper)
		}
		if s := learned.Scores[i]; s.Held > 0 && c.Usage(r).Span() > 24*time.Hour { // Held is the simulated request.
			idle := int32(math.Round(float64(s.Over) * 100))
			entry.Score, entry.Exceeded = milliQuantity(estimator.Loss(r, s)), milliQuantity(float64(s.Under))
			entry.IdlePercent, entry.ChangesPerDay = &idle, milliQuantity(float64(s.Changes)*model.Day)
		}
		all = append(all, entry)
	}
	return all
}

func milliQuantity(n float64) *resource.Quantity {
	return resource.NewMilliQuantity(int64(math.Round(n*1000)), resource.DecimalSI)
}

func floorOf(f model.Floor) *v1alpha1.OOMFloor {
	if f.Need == 0 {
		return nil
	}
	return &v1alpha1.OOMFloor{
		Bytes: *toQuantity(model.Memory, f.Need), Limit: *toQuantity(model.Memory, f.Limit), LastKill: *timeOf(time.Unix(int64(f.At), 0)),
		Kills: int32(f.Kills), ContraryHours: int32(f.Slots) / slotsPerHour,
	}
}

func badSamples(c *model.Container) (all []v1alpha1.BadSamples) {
	for _, f := range []model.Fault{model.Invalid, model.OutOfOrder, model.Future, model.ClockJump} {
		if n := c.Faults(f); n > 0 {
			all = append(all, v1alpha1.BadSamples{Fault: f.String(), Count: int32(n)})
		}
	}
	return all // Duplicates are expected: sources are polled more often than they update.
}
