package duequeue

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"
)

func TestOrderAndTiming(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, start := New[string](clock.RealClock{}), time.Now()
		q.Add("low", start, Low)
		q.Add("demoted", start, High)
		q.Add("medium", start, Medium)
		q.Add("promoted", start, Low)
		q.Add("postponed", start, High)
		q.Add("advanced", start.Add(time.Hour), Low)

		q.Update("demoted", start.Add(time.Hour), Low)
		q.Update("promoted", start, High)
		q.Add("postponed", start.Add(2*time.Minute), High)
		q.Update("advanced", start.Add(time.Minute), Low)
		time.AfterFunc(2*time.Hour, q.ShutDown)

		var got []string
		for item, ok := q.Get(); ok; item, ok = q.Get() {
			got = append(got, fmt.Sprint(item, " ", time.Since(start)))
			q.Update(item, start, High) // must not queue it again
		}
		want := []string{"promoted 0s", "medium 0s", "low 0s", "demoted 0s", "advanced 1m0s", "postponed 2m0s"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
