package estimator

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

const (
	// scoreWindowSlots is the window of the scores' moving averages, in 5-minute slots. It outweighs one bad hour.
	scoreWindowSlots = 3 * model.Day
	// changeCost is the cost of one in-place resize. The unit of cost is a whole request left idle for one slot.
	changeCost = 6
	// Auto switches to an algorithm whose loss stays below switchLossRatio of the current one's for switchAfterSlots.
	switchLossRatio  = 0.97
	switchAfterSlots = 36
	// minAppliedChange is the smallest relative change that the backtest assumes an autoscaler applies.
	minAppliedChange = 0.1
)

// decreaseThreshold is the share of the current recommendation below which a lower target is followed. On service
// traces, 0.65 halves the CPU resizes and adds at most three percentage points of unused capacity.
var decreaseThreshold = [model.Resources]float64{model.CPU: 0.65, model.Memory: 0.9}

// Auto is the default algorithm. It recommends CPU with a margin that is calibrated to the target exceedance, and
// memory by the algorithm that has scored best on this container. Call Learn first, once per pass.
func Auto(c *model.Container, r model.Resource) Recommendation {
	learned, u := &c.Learned[r], c.Usage(r)
	if u.Samples() == 0 {
		return abstain(reasonNoSamples)
	}
	if r == model.CPU {
		return calibrated(c)
	}
	a := All[learned.Chosen]
	rec := a.Recommend(c, r)
	rec.Reason = a.Name + " scores best: " + rec.Reason
	if projected := projectedMemory(u, r); projected > rec.Target { // The best algorithm for flat usage reacts too late to growth.
		rec = withBounds(projected, "1h peak plus 3h of projected growth")
	}
	rec = atLeastCurrentUsage(c, r, rec.Target, rec.Reason)
	if previous := float64(learned.Held); rec.Target < previous && rec.Target > previous*decreaseThreshold[r] {
		return withBounds(previous, rec.Reason)
	}
	return rec
}

// Loss is the cost that auto minimizes: idle capacity, plus penalties for shortage and for resizes.
func Loss(r model.Resource, s model.Score) float64 {
	return float64(s.Over + shortageCost[r]*s.Under + changeCost*s.Changes)
}

// shortageCost is the cost of one slot with usage above the request, in the unit of changeCost. On service traces, VPA
// accepts 10 to 20 points of unused CPU to avoid one point of exceedance. For memory, a shortage is an OOM kill.
var shortageCost = [model.Resources]float32{model.CPU: 13, model.Memory: 200}

// Learn is Settings.Learn with the default settings.
func Learn(c *model.Container) {
	s := DefaultSettings()
	s.Learn(c)
}

// Learn updates what Auto recommends, and scores all algorithms on the slots since the last call.
func (s *Settings) Learn(c *model.Container) {
	if c.Usage(model.CPU).Samples() > 0 {
		elapsed := advanceSlot(c, model.CPU)
		if elapsed > 0 && !s.SkipBacktest {
			backtest(c, model.CPU)
		}
		s.calibrate(c, elapsed)
	}
	if c.Usage(model.Memory).Samples() > 0 {
		elapsedSlots := advanceSlot(c, model.Memory)
		if elapsedSlots > 0 {
			backtest(c, model.Memory)
		}
		c.Learned[model.Memory].Held = float32(Auto(c, model.Memory).Target)
	}
}

// advanceSlot moves Learned to the newest slot, and returns the number of slots since the last call, modulo 256.
func advanceSlot(c *model.Container, r model.Resource) int {
	learned := &c.Learned[r]
	elapsed := uint8(c.Usage(r).Newest()) - learned.Slot
	learned.Slot += elapsed
	learned.Raised += min(elapsed, math.MaxUint8-learned.Raised) // slots since the last increase, saturating
	return int(elapsed)
}

// backtest scores each algorithm by the request that it would have set (Score.Held), against the peak of the previous
// slot and the first sample of the new one. The first day of history is not scored.
func backtest(c *model.Container, r model.Resource) {
	u, learned := c.Usage(r), &c.Learned[r]
	var buffer [2]float64
	used := u.Recent(len(buffer), buffer[:0])
	scoredSpan := u.Span() - 24*time.Hour
	sampleShare := 1 / float32(samplesPerSlot(c, u))
	rate := float32(1 / min(scoreWindowSlots, max(1, float64(scoredSpan/model.Slot))))
	for i, a := range All {
		s := &learned.Scores[i]
		if scoredSpan >= 0 && s.Held > 0 {
			updateScore(s, float32(used[0]), float32(used[1]), sampleShare, rate)
		}
		target := float32(a.Recommend(c, r).Target)
		if s.Held == 0 && target > 0 {
			*s = learned.Scores[learned.Chosen] // A newly active algorithm starts with the selected one's score.
			s.Held = target
		}
		simulateResize(s, r, target, rate)
	}
	if scoredSpan >= 0 && r == model.Memory {
		selectAlgorithm(learned, r)
	}
}

// updateScore adds one slot to the averages of shortage (Under) and idle capacity (Over). A negative peak is a gap.
func updateScore(s *model.Score, previousPeak, firstSample, sampleShare, rate float32) {
	under := float32(0)
	if max(previousPeak, firstSample) > s.Held {
		under = sampleShare
	}
	s.Under += (under - s.Under) * rate
	if previousPeak >= 0 {
		s.Over += (max(0, 1-previousPeak/s.Held) - s.Over) * rate
	}
	s.Changes -= s.Changes * rate
}

// samplesPerSlot returns the mean number of samples per slot and replica. If a slot's peak exceeds the request, the
// backtest assumes that one of its samples did.
func samplesPerSlot(c *model.Container, u *model.Usage) float64 {
	slots := float64(max(1, u.Span()/model.Slot) * time.Duration(max(1, c.Replicas())))
	return max(1, float64(u.Samples())/slots)
}

// simulateResize sets the simulated request to the target if they differ enough. It has no cooldown.
func simulateResize(s *model.Score, r model.Resource, target, rate float32) {
	up, down := float64(s.Held)*(1+minAppliedChange), float64(s.Held)*min(1-minAppliedChange, decreaseThreshold[r])
	if target <= 0 || float64(target) <= up && float64(target) >= down {
		return
	}
	s.Changes += rate
	s.Held = target
}

// selectAlgorithm switches to the best algorithm once it has led clearly for long enough, which learned.Slots counts.
func selectAlgorithm(learned *model.Learned, r model.Resource) {
	best := learned.Chosen
	for i := range All {
		if learned.Scores[i].Held > 0 && Loss(r, learned.Scores[i]) < Loss(r, learned.Scores[best]) {
			best = uint8(i)
		}
	}
	switch {
	case best == learned.Chosen || Loss(r, learned.Scores[best]) > switchLossRatio*Loss(r, learned.Scores[learned.Chosen]):
		learned.Slots = 0
	case learned.Slots >= switchAfterSlots:
		learned.Chosen, learned.Slots = best, 0
	default:
		learned.Slots++
	}
}
