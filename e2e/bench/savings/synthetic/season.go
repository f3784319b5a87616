package synthetic

import (
	"math"
	"math/rand/v2"
	"time"
)

// season is how busy a tenant is by time of day, week and year. It peaks at 1 on an ordinary workday.
type season struct {
	utcOffset time.Duration
	workday   [stepsPerDay]float64
	// Factors for weekends, for 24 December to 3 January, and for the five weeks before that.
	weekend, holidays, shopping float64
}

// newSeason gives half of the tenants a strong daily cycle, as half of the NAB and Crane traces have.
func newSeason(r *rand.Rand) season {
	offsets := [...]time.Duration{-8, -8, -6, -5, -5, 0, 1, 1, 1, 2, 3, 5, 8, 9}
	s := season{utcOffset: offsets[r.IntN(len(offsets))] * time.Hour, weekend: 1, holidays: 1, shopping: 1}
	night := 0.9 + 0.1*r.Float64()
	if r.IntN(2) == 0 {
		night, s.weekend = 0.03+0.5*r.Float64(), 0.2+0.8*r.Float64()
		s.holidays = s.weekend
	}
	if isShop := r.IntN(10) == 0; isShop {
		s.shopping, s.holidays = 1.3+r.Float64(), 1
	}
	sharpness, peakHour := 0.5+5*r.Float64(), 12+4*r.Float64()
	for i := range s.workday {
		hour := float64(i) / float64(stepsPerHour)
		s.workday[i] = night + (1-night)*math.Pow((1+math.Cos(2*math.Pi*(hour-peakHour)/24))/2, sharpness)
	}
	return s
}

func (s *season) at(utc time.Time) float64 {
	local := utc.Add(s.utcOffset)
	busy := s.workday[local.Sub(local.Truncate(24*time.Hour))/step]
	if weekday := local.Weekday(); weekday == time.Saturday || weekday == time.Sunday {
		busy *= s.weekend
	}
	switch _, month, day := local.Date(); {
	case month == time.December && day >= 24 || month == time.January && day <= 3:
		return busy * s.holidays
	case month == time.December || month == time.November && day >= 20:
		return busy * s.shopping
	}
	return busy
}
