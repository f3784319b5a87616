package replay

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Totals sums up one or more replays.
type Totals struct {
	Time     time.Duration   // the replayed time
	Unseen   time.Duration   // the part of Time without usage data
	Requests Sum             // requested resources over time, for all replicas
	Kills    int             // OOM kills
	Short    Shortage        // time without enough CPU or memory
	Up, Down int             // applied scale-ups and scale-downs
	Restarts int             // rolling restarts
	Regrets  int             // rollbacks of a scale-down
	Would    int             // recorded dry-run decisions
	Holds    map[string]Hold // blocked changes, by guard
}

// Shortage is how long the busiest replica was above its CPU request, and how long it was down after OOM kills.
type Shortage struct{ CPU, Memory time.Duration }

// Hold is how often and how long one guard blocked a change.
type Hold struct {
	Times int
	For   time.Duration
}

// Sum is requests multiplied by time, in millicore-seconds and KiB-seconds. Integers make sums order-independent.
type Sum struct{ MilliSeconds, KiBSeconds int64 }

// CoreHours returns the requested core-hours.
func (s Sum) CoreHours() float64 { return float64(s.MilliSeconds) / 1000 / 3600 }

// GiBHours returns the requested GiB-hours.
func (s Sum) GiBHours() float64 { return float64(s.KiBSeconds) / (1 << 20) / 3600 }

func (s *Sum) add(a model.Amounts, replicas int, d time.Duration) {
	seconds := int64(d/time.Second) * int64(replicas)
	s.MilliSeconds, s.KiBSeconds = s.MilliSeconds+a.CPU*seconds, s.KiBSeconds+(a.Memory>>10)*seconds
}

// Add adds the totals of another replay.
func (t *Totals) Add(o *Totals) {
	t.Time, t.Unseen = t.Time+o.Time, t.Unseen+o.Unseen
	t.Requests.MilliSeconds, t.Requests.KiBSeconds = t.Requests.MilliSeconds+o.Requests.MilliSeconds, t.Requests.KiBSeconds+o.Requests.KiBSeconds
	t.Short.CPU, t.Short.Memory = t.Short.CPU+o.Short.CPU, t.Short.Memory+o.Short.Memory
	t.Kills, t.Up, t.Down = t.Kills+o.Kills, t.Up+o.Up, t.Down+o.Down
	t.Restarts, t.Regrets, t.Would = t.Restarts+o.Restarts, t.Regrets+o.Regrets, t.Would+o.Would
	if t.Holds == nil && len(o.Holds) > 0 {
		t.Holds = map[string]Hold{}
	}
	for guard, h := range o.Holds {
		sum := t.Holds[guard]
		t.Holds[guard] = Hold{sum.Times + h.Times, sum.For + h.For}
	}
}
