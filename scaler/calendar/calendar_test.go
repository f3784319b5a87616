package calendar

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/policy"
)

func at(t testing.TB, text string) time.Time {
	t.Helper()
	parsed, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// bruteForce checks for each minute whether a window opens in it.
func bruteForce(t *testing.T, w v1alpha1.MaintenanceWindow, now time.Time) (open bool, until time.Time) {
	t.Helper()
	s, err := Parse(w.Schedule, w.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	minute, last := now.Truncate(time.Minute), time.Time{}
	next := s.Next(minute.Add(-w.Duration.Duration - time.Minute))
	for at := minute.Add(-w.Duration.Duration); ; at = at.Add(time.Minute) {
		if at.Equal(next) {
			last, next = at, s.Next(at)
		}
		covered := !last.IsZero() && at.Sub(last) < w.Duration.Duration
		switch {
		case at.Before(minute):
		case !covered:
			return at.After(minute), at
		case at.Sub(now) > 72*time.Hour:
			return true, at
		}
	}
}

// The cache agrees with brute force, also for repeated queries forwards and backwards in time.
func TestCachedWindowsMatchBruteForce(t *testing.T) {
	d := rand.New(rand.NewPCG(5, 5))
	pick := func(of ...string) string { return of[d.IntN(len(of))] }
	c, opened := New(), 0
	for range 100 {
		schedule := fmt.Sprintf("%s %s * * %s", pick("*", "0", "*/7", "5,50", "0-58"), pick("*", "3", "9-17", "*/5", "0,23"), pick("*", "*", "1-5", "0", "6,0"))
		w := lasting(schedule, pick("1m", "7m", "55m", "1h", "5h", "16h", "24h", "30h"), "")
		now := at(t, "2026-11-23T00:00:00Z")
		for range 12 {
			now = now.Add(time.Duration(d.IntN(40*3600)-3600) * time.Second)
			open, until := bruteForce(t, w, now)
			got := c.At(w, now)
			long := until.Sub(now) > 70*time.Hour
			if got.Open != open || open && !long && !got.Until.Equal(until) || long && !got.Endless && got.Until.Before(until) {
				t.Fatalf("%s for %s at %s: %+v, want %t until %s", schedule, w.Duration.Duration, now, got, open, until)
			}
			if open {
				opened++
			}
		}
	}
	if opened < 150 {
		t.Errorf("only %d were open", opened)
	}
}

func TestFreezes(t *testing.T) {
	no := false
	shop := v1alpha1.Freeze{Schedule: "0 0 27 11 *", Duration: lasting("", "96h", "").Duration, Reason: "Black Friday"}
	strict := v1alpha1.Freeze{Schedule: "0 12 27 11 *", Duration: lasting("", "2h", "").Duration, Reason: "the sale", Rescues: &no}
	for name, tc := range map[string]struct {
		at              string
		freezes         []v1alpha1.Freeze
		choice, rescues string // until when, and why; empty if it is not held
		doubt           string
	}{
		"none":                {"2026-11-27T13:00:00Z", nil, "", "", ""},
		"before":              {"2026-11-26T23:59:59Z", []v1alpha1.Freeze{shop, strict}, "", "", ""},
		"in one":              {"2026-11-28T13:00:00Z", []v1alpha1.Freeze{shop, strict}, "2026-12-01T00:00:00Z change freeze: Black Friday (spec.freezes of ScalingPolicy x/shop)", "", ""},
		"in two":              {"2026-11-27T13:00:00Z", []v1alpha1.Freeze{strict, shop}, "2026-12-01T00:00:00Z change freeze: Black Friday (spec.freezes of ScalingPolicy x/shop)", "2026-11-27T14:00:00Z change freeze: the sale (spec.freezes of ScalingPolicy x/shop)", ""},
		"in overlapping":      {"2026-11-27T13:00:00Z", []v1alpha1.Freeze{{Schedule: "0 0 * 11 *", Duration: lasting("", "24h", "").Duration, Reason: "November"}}, "2026-12-01T00:00:00Z change freeze: November (spec.freezes of ScalingPolicy x/shop)", "", ""},
		"for ever":            {"2026-11-27T13:00:00Z", []v1alpha1.Freeze{shop, {Schedule: "* * * * *", Duration: lasting("", "168h", "").Duration, Reason: "never again"}}, "0001-01-01T00:00:00Z change freeze: never again (spec.freezes of ScalingPolicy x/shop); it never ends", "", ""},
		"each day, in Berlin": {"2026-11-27T13:00:00Z", []v1alpha1.Freeze{{Schedule: "0 0 * * *", TimeZone: "Europe/Berlin", Duration: lasting("", "24h", "").Duration, Reason: "a day"}}, "0001-01-01T00:00:00Z change freeze: a day (spec.freezes of ScalingPolicy x/shop); it never ends", "", ""},
		"for 11 months":       {"2026-11-27T13:00:00Z", []v1alpha1.Freeze{{Schedule: "0 0 1 8 *", Duration: lasting("", "8000h", "").Duration, Reason: "long"}}, "2027-06-30T08:00:00Z change freeze: long (spec.freezes of ScalingPolicy x/shop)", "", ""},
		"never":               {"2026-11-27T13:00:00Z", []v1alpha1.Freeze{{Schedule: "0 0 30 2 *", Duration: shop.Duration, Reason: "no day"}}, "", "", ""},
		"unreadable":          {"2026-11-27T13:00:00Z", []v1alpha1.Freeze{{Schedule: "0 0 * * *", TimeZone: "Berlin", Duration: shop.Duration, Reason: "a typo"}}, "", "", `unknown time zone "Berlin"`},
	} {
		t.Run(name, func(t *testing.T) {
			p := v1alpha1.ScalingPolicy{Spec: v1alpha1.ScalingPolicySpec{Freezes: tc.freezes}}
			p.Namespace, p.Name = "x", "shop"
			cs := &v1alpha1.ClusterScaler{}
			cs.Namespace = "x"
			f := New().Freeze(policy.For(model.Policy{}, cs, []v1alpha1.ScalingPolicy{p}), at(t, tc.at))
			words := func(w model.Wait) string {
				if w.Says == "" {
					return ""
				}
				return w.Until.Format(time.RFC3339) + " " + w.Says
			}
			if words(f.Choices) != tc.choice || words(f.Rescues) != tc.rescues || !strings.Contains(f.Doubt, tc.doubt) || (f.Doubt == "") != (tc.doubt == "") {
				t.Errorf("%+v, want %q, %q and %q", f, tc.choice, tc.rescues, tc.doubt)
			}
		})
	}
}

// What opens every minute for a week, or every minute of eleven months, is no work for whoever asks, and little for the first.
func BenchmarkAt(b *testing.B) {
	for _, w := range []v1alpha1.MaintenanceWindow{lasting("* * * * *", "168h", ""), lasting("* * * 1-11 *", "1m", ""), lasting("0-58 * * * *", "1m", "Europe/Berlin"), lasting("0 3 30 2 *", "1h", "")} {
		b.Run("first/"+w.Schedule, func(b *testing.B) {
			for b.Loop() {
				New().At(w, at(b, "2026-02-23T03:30:00Z"))
			}
		})
		b.Run("again/"+w.Schedule, func(b *testing.B) {
			c, now := New(), at(b, "2026-02-23T03:30:00Z")
			for b.Loop() {
				c.At(w, now)
			}
		})
	}
}
