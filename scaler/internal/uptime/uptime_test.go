package uptime

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// lead runs a leader that observes once a minute, and returns its last History.
func lead(t *testing.T, c client.Client, minutes int) History {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	tracker := NewTracker(c, c, "system")
	if err := tracker.Start(ctx, nil); err != nil {
		t.Fatal(err)
	}
	for range minutes {
		tracker.Observe(time.Now())
		time.Sleep(time.Minute)
	}
	defer synctest.Wait() // for the Lease
	return tracker.Observe(time.Now())
}

func TestOnlyAShortOutageCountsAsObserved(t *testing.T) {
	for outage, continues := range map[time.Duration]bool{time.Minute: true, 4 * time.Minute: false, 48 * time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			c, seen := fake.NewClientBuilder().Build(), time.Now()
			lead(t, c, 60)
			want := time.Now()
			time.Sleep(outage)
			h := lead(t, c, 2)
			if continues {
				want = time.Now()
			}
			if got := h.ObservedUntil(seen); !got.Equal(want) || h.Covers(seen) != continues {
				t.Errorf("after %s: observed until %s, want %s; covered: %t", outage, got, want, h.Covers(seen))
			}
			if earlier := seen.Add(-time.Hour); !h.ObservedUntil(earlier).Equal(earlier) || h.Covers(earlier) {
				t.Errorf("after %s: the time before the first leader counts as observed", outage)
			}
			if !h.Covers(time.Now()) {
				t.Errorf("after %s: a status that is written now needs to be renewed", outage)
			}
		})
	}
}

func TestStatusesTakeOverWhileTheLeaseCannotBeWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		forbid := func(context.Context, client.WithWatch, client.Object, ...client.UpdateOption) error {
			return errors.New("forbidden")
		}
		seen := time.Now()
		h := lead(t, fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{Update: forbid}).Build(), 6)
		if until := h.ObservedUntil(seen); h.Covers(seen) || !until.Equal(time.Now()) {
			t.Errorf("covered: %t; observed until %s, want now", h.Covers(seen), until)
		}
	})
}
