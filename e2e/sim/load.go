package sim

import (
	"math"
	"math/rand/v2"
	"time"
)

// load is a container's demand for one resource over time. It is constant after settleAt.
type load struct {
	base     float64
	shape    shape
	settleAt time.Time
}

// shape returns the load multiplier for a time and a container age.
type shape func(at time.Time, age time.Duration) float64

// newLoad returns a load with a random shape.
func newLoad(r *rand.Rand, settleAt time.Time, base float64) load {
	newShape := []func(*rand.Rand, time.Duration) shape{constant, daily, steps, leak, bursts}[r.IntN(5)]
	return load{base: base, shape: newShape(r, settleAt.Sub(startTime)), settleAt: settleAt}
}

// at returns the demand of the pod with the given replica index. It falls by 7% with each index.
// After settleAt, the noise changes its sign every 15 seconds, so that it has no trend.
func (l *load) at(now, started time.Time, replica int, noise float64) float64 {
	if now.After(l.settleAt) {
		noise = 0.02
		if now.Unix()/15%2 == 0 {
			noise = -0.02
		}
		now = l.settleAt
	}
	need := l.base * l.shape(now, max(now.Sub(started), 0))
	return need * (1 - 0.07*float64(replica)) * (1 + noise)
}

// newSeasonalLoad returns a load that repeats daily or weekly.
func newSeasonalLoad(r *rand.Rand, settleAt time.Time, base float64) load {
	newShape := []func(*rand.Rand) shape{everyDay, weekly, officeHours, nightly}[r.IntN(4)]
	return load{base: base, shape: newShape(r), settleAt: settleAt}
}

func everyDay(r *rand.Rand) shape { return daily(r, 0) }

// officeHours is high from 08:00 to 18:00 on weekdays.
func officeHours(r *rand.Rand) shape {
	height := 1 + 2*r.Float64()
	return func(at time.Time, _ time.Duration) float64 {
		if hour := at.Hour(); hour >= 8 && hour < 18 && int(at.Sub(startTime).Hours()/24)%7 < 5 {
			return height
		}
		return 0.3
	}
}

// nightly is high for one hour each day.
func nightly(r *rand.Rand) shape {
	height, hour := 1+2*r.Float64(), r.IntN(24)
	return func(at time.Time, _ time.Duration) float64 {
		if at.Hour() == hour {
			return height
		}
		return 0.3
	}
}

// weekly follows a daily wave, and is lower on weekends.
func weekly(r *rand.Rand) shape {
	height, weekend := 0.5+1.5*r.Float64(), 0.3*r.Float64()
	return func(at time.Time, _ time.Duration) float64 {
		day := at.Sub(startTime).Hours() / 24
		factor := 1 + height*(1-math.Cos(2*math.Pi*day))/2
		if int(day)%7 >= 5 {
			factor *= weekend
		}
		return factor
	}
}

func constant(*rand.Rand, time.Duration) shape {
	return func(time.Time, time.Duration) float64 { return 1 }
}

func daily(r *rand.Rand, _ time.Duration) shape {
	height, phase := 0.2+1.5*r.Float64(), r.Float64()
	return func(at time.Time, _ time.Duration) float64 {
		day := at.Sub(startTime).Hours() / 24
		return 1 + height*(1-math.Cos(2*math.Pi*(day+phase)))/2
	}
}

// steps jumps to a random level at random times.
func steps(r *rand.Rand, span time.Duration) shape {
	type level struct {
		from   time.Time
		factor float64
	}
	var levels []level
	for at := startTime; at.Before(startTime.Add(span)); at = at.Add(time.Hour + time.Duration(r.Int64N(int64(span/2)))) {
		levels = append(levels, level{at, 0.5 + 2.5*r.Float64()})
	}
	return func(at time.Time, _ time.Duration) float64 {
		factor := 1.0
		for _, l := range levels {
			if !at.Before(l.from) {
				factor = l.factor
			}
		}
		return factor
	}
}

// leak grows with the container's age. It has a ceiling, because no size could fix an unbounded leak.
func leak(r *rand.Rand, _ time.Duration) shape {
	perHour, ceiling := 0.02+0.5*r.Float64(), 2+3*r.Float64()
	return func(_ time.Time, age time.Duration) float64 { return min(1+perHour*age.Hours(), ceiling) }
}

// bursts are sudden spikes of up to 7.5 times the base load.
func bursts(r *rand.Rand, span time.Duration) shape {
	type burst struct {
		from, to time.Time
		factor   float64
	}
	var all []burst
	for at := startTime.Add(time.Hour); at.Before(startTime.Add(span)); at = at.Add(3*time.Hour + time.Duration(r.Int64N(int64(20*time.Hour)))) {
		all = append(all, burst{at, at.Add(5*time.Minute + time.Duration(r.Int64N(int64(time.Hour)))), 1.5 + 6*r.Float64()})
	}
	return func(at time.Time, _ time.Duration) float64 {
		for _, s := range all {
			if !at.Before(s.from) && at.Before(s.to) {
				return s.factor
			}
		}
		return 1
	}
}
