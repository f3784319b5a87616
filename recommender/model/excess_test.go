package model

import (
	"reflect"
	"testing"
	"time"
)

func TestExcessIsTheTimeAboveTheRecommendation(t *testing.T) {
	for name, tc := range map[string]struct {
		usage    map[string]float64
		interval time.Duration
		want     float32
	}{
		"below":                   {map[string]float64{"a": 100}, time.Minute, 0},
		"above":                   {map[string]float64{"a": 200}, time.Minute, 600},
		"one of two replicas":     {map[string]float64{"a": 200, "b": 50}, time.Minute, 600},
		"both replicas":           {map[string]float64{"a": 200, "b": 200}, time.Minute, 600},
		"a gap counts for a slot": {map[string]float64{"a": 200}, time.Hour, 3000},
	} {
		c := NewContainer()
		for i := range 11 {
			now := start.Add(time.Duration(i) * tc.interval)
			for pod, amount := range tc.usage {
				c.Add(now, CPU, Sample{pod, now, amount})
			}
			c.Learned[CPU].Held = 100
		}
		if got := c.Usage(CPU).Excess; got != tc.want {
			t.Errorf("%s: got %v seconds, want %v", name, got, tc.want)
		}
	}
}

// The allocator adds a header of 8 bytes, and the next size class is 128 bytes larger.
func TestContainerFitsItsSizeClass(t *testing.T) {
	if size := reflect.TypeFor[Container]().Size(); size > 1152-8 {
		t.Errorf("a Container has %d bytes", size)
	}
}
