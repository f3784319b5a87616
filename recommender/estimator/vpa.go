package estimator

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// VPA's defaults: pkg/recommender/main.go and logic/recommender.go of v1.7.3.
const (
	vpaTarget, vpaLower, vpaUpper = 0.9, 0.5, 0.95
	vpaMargin                     = 0.15
	vpaDay                        = 24 * time.Hour
)

// VPA returns exactly what the Vertical Pod Autoscaler recommends, before it applies its per-pod minimums.
func VPA(c *model.Container, r model.Resource) Recommendation {
	u := c.Usage(r)
	if u.Samples() == 0 {
		return abstain(reasonNoSamples)
	}
	confidence := vpaConfidence(c.Usage(model.CPU))
	estimate := func(percentile, multiplier, exponent float64) float64 {
		base := vpaBase(u, r, percentile)
		return vpaScale(base, math.Pow(1+multiplier/confidence, exponent))
	}
	return Recommendation{
		Target: vpaBase(u, r, vpaTarget),
		Lower:  estimate(vpaLower, 0.001, -2),
		Upper:  estimate(vpaUpper, 1, 1),
		Reason: "90th percentile of all samples plus 15%",
	}
}

// vpaBase is a percentile with its margin.
func vpaBase(u *model.Usage, r model.Resource, percentile float64) float64 {
	amount := u.Percentile(percentile)
	if r == model.CPU {
		amount *= 1000
	}
	amount = math.Trunc(amount)
	return amount + vpaScale(amount, vpaMargin)
}

// vpaScale multiplies, caps and truncates an amount as VPA does.
func vpaScale(amount, factor float64) float64 { return math.Trunc(min(amount*factor, vpaMaxAmount)) }

const vpaMaxAmount = 1e14

// vpaConfidence returns the length of the history in days, assuming at least one sample a minute.
func vpaConfidence(cpu *model.Usage) float64 {
	return min(float64(cpu.End()-cpu.First())/vpaDay.Seconds(), float64(cpu.Samples())/vpaDay.Minutes())
}
