package vpa

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/recommender/model"
)

var (
	gridPercentiles = []float64{0.5, 0.8, 0.9, 0.95, 0.97, 0.98, 0.99, 0.993, 0.995, 0.997, 0.998, 0.999, 0.9995, 1}
	gridMargins     = func() (all []float64) {
		for percent := range 51 {
			all = append(all, float64(percent)/100)
		}
		return append(all, 0.6, 0.75, 1, 1.5, 2)
	}()
)

// Grid has VPA's results for many settings on one set of CPU series, for tuning it in hindsight.
type Grid []Trial

// Trial has the results of one setting.
type Trial struct {
	Settings Settings
	Results  trace.Results
}

// NewGrid replays the series with every combination of percentile, margin and the given half-lives. Recommendations are
// applied by trace.Follow, whose threshold is also that of VPA's updater.
func NewGrid(series []trace.Series, warmUp time.Duration, halfLives ...time.Duration) (g Grid) {
	for _, halfLife := range halfLives {
		for _, percentile := range gridPercentiles {
			for _, margin := range gridMargins {
				s := Default
				s.CPUPercentile, s.Margin, s.CPUHalfLife = percentile, margin, halfLife
				g = append(g, Trial{s, make(trace.Results, len(series))})
			}
		}
	}
	trace.InParallel(len(series), func(i int) {
		estimates := map[time.Duration]map[float64][]float64{}
		for _, halfLife := range halfLives {
			estimates[halfLife] = Percentiles(series[i], halfLife, gridPercentiles)
		}
		for _, trial := range g {
			estimate, margin := estimates[trial.Settings.CPUHalfLife][trial.Settings.CPUPercentile], trial.Settings.Margin
			trial.Results[i] = trace.Score(series[i], warmUp, trace.Follow(func(sample int) float64 {
				return estimate[sample] + math.Trunc(estimate[sample]*margin)
			}))
		}
	})
	return g
}

// Percentiles returns VPA's estimate without a margin, by percentile and sample.
func Percentiles(s trace.Series, halfLife time.Duration, percentiles []float64) map[float64][]float64 {
	settings := Default
	settings.CPUHalfLife = halfLife
	estimates, recommender := map[float64][]float64{}, New(settings)
	for _, p := range s.Points {
		recommender.AddSample("pod", model.CPU, p.At, p.Amount)
		for _, percentile := range percentiles {
			estimates[percentile] = append(estimates[percentile], recommender.cpuPercentile(percentile))
		}
	}
	return estimates
}

// Results returns the results of one setting, or nil if it is not in the grid.
func (g Grid) Results(s Settings) trace.Results {
	for _, trial := range g {
		if trial.Settings == s {
			return trial.Results
		}
	}
	return nil
}

// Tuned returns the cheapest setting whose exceedance is at most the given one, on all series but leftOut. If no
// setting achieves that, it returns the one that comes closest.
func (g Grid) Tuned(exceed float64, leftOut int) (best Settings, total trace.Result) {
	total.Exceed = math.Inf(1)
	for _, trial := range g {
		r := trial.Results.Without(leftOut).Total()
		miss, bestMiss := max(r.Exceed, exceed), max(total.Exceed, exceed)
		if miss < bestMiss || miss == bestMiss && r.Requested < total.Requested {
			best, total = trial.Settings, r
		}
	}
	return best, total
}
