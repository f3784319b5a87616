package prober

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/internal/controller/shard"
)

const period = 5 * time.Millisecond

// start runs a real controller with one worker, and returns a function that sends it an event.
func start(t *testing.T, r reconcile.Func) (event func(name string)) {
	t.Helper()
	f := newScheduler(r, Options{Gate: &shard.Gate{}})
	ready := make(chan struct{})
	var queue eventQueue
	options := f.controllerOptions()
	options.Reconciler, options.SkipNameValidation = f, new(true)
	options.NewQueue = func(name string, limiter rateLimiter) requestQueue {
		defer close(ready)
		queue = f.newQueue(name, limiter).(eventQueue)
		return queue
	}
	c, err := controller.NewUnmanaged(t.Name(), options)
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = c.Start(t.Context()) }()
	<-ready
	return func(name string) { queue.Add(reconcile.Request{Name: name}) }
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	err := wait.PollUntilContextTimeout(t.Context(), time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return done(), nil })
	if err != nil {
		t.Fatalf("waiting for %s: %v", what, err)
	}
}

func TestUnreachableObjectsOccupyNoWorker(t *testing.T) {
	var hanging, finished atomic.Int32
	event := start(t, func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
		return Observe(ctx, func(ctx context.Context) Step {
			if strings.HasPrefix(request.Name, "down") {
				hanging.Add(1)
				<-ctx.Done()
			}
			return func(context.Context) (reconcile.Result, error) {
				finished.Add(1)
				return reconcile.Result{}, nil
			}
		})
	})
	for i := range 3 * fastSlots {
		event(fmt.Sprint("down-", i))
	}
	await(t, "all probes to hang", func() bool { return hanging.Load() == 3*fastSlots })
	event("up")
	await(t, "the reachable object", func() bool { return finished.Load() == 1 })
}

func TestRepairsResumeSoonAfterALongFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var broken, repaired atomic.Bool
		var attempts atomic.Int32
		broken.Store(true)
		event := start(t, func(context.Context, reconcile.Request) (reconcile.Result, error) {
			attempts.Add(1)
			if broken.Load() {
				return reconcile.Result{}, errors.New("failed calling webhook")
			}
			repaired.Store(true)
			return reconcile.Result{}, nil
		})
		event("a")
		time.Sleep(25 * time.Minute)
		if n := attempts.Load(); n > 50 {
			t.Errorf("%d attempts in 25 minutes, so there is no back-off", n)
		}
		broken.Store(false)
		await(t, "the repair", repaired.Load) // It allows a minute.
	})
}

func TestOnlyAChangeEndsTheRest(t *testing.T) {
	var reconciles, checks, opened, closed atomic.Int32
	var changed atomic.Bool
	event := start(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
		reconciles.Add(1)
		return PollWhileUnchanged(ctx, period, func(ctx context.Context) bool {
			_, done, _ := Connect(ctx, "api", func() (int32, func(), error) { return opened.Add(1), func() { closed.Add(1) }, nil })
			done()
			checks.Add(1)
			return !changed.Swap(false)
		}), nil
	})
	event("a")
	await(t, "checks", func() bool { return checks.Load() >= 10 })
	if reconciles.Load() != 1 || opened.Load() != 1 {
		t.Fatalf("at rest: %d reconciles and %d connections, want one of each", reconciles.Load(), opened.Load())
	}
	changed.Store(true)
	await(t, "a reconcile that closes the connection", func() bool { return reconciles.Load() == 2 && closed.Load() >= 1 })
	event("a")
	await(t, "a reconcile for the event", func() bool { return reconciles.Load() == 3 })
}

func TestTheLastEventIsNeverLostAndNothingOverlaps(t *testing.T) {
	var version, seen, active, overlaps atomic.Int32
	exclusive := func() {
		if active.Add(1) > 1 {
			overlaps.Add(1)
		}
		time.Sleep(100 * time.Microsecond)
		active.Add(-1)
	}
	event := start(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
		read := version.Load()
		exclusive()
		return Observe(ctx, func(context.Context) Step {
			exclusive()
			return func(ctx context.Context) (reconcile.Result, error) {
				exclusive()
				seen.Store(read)
				return PollWhileUnchanged(ctx, time.Millisecond, func(context.Context) bool { exclusive(); return true }), nil
			}
		})
	})
	for round := range 200 {
		for range 3 {
			version.Add(1)
			event("a")
			time.Sleep(time.Duration(round%20) * 200 * time.Microsecond)
		}
		await(t, "the last version", func() bool { return seen.Load() == version.Load() })
	}
	if overlaps.Load() > 0 {
		t.Errorf("%d steps of one object overlapped", overlaps.Load())
	}
}

func TestAPassIsRepeatedAfterAPanicOrAnError(t *testing.T) {
	var passes, reconciles atomic.Int32
	event := start(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
		reconciles.Add(1)
		return Poll(ctx, func(context.Context) (time.Duration, bool, error) {
			switch passes.Add(1) {
			case 1, 5:
				panic("a fault")
			case 2, 8:
				return period, true, errors.New("a fault")
			}
			return period, true, nil
		})
	})
	event("a")
	await(t, "passes", func() bool { return passes.Load() >= 20 })
	if got := reconciles.Load(); got != 5 {
		t.Errorf("got %d reconciles, want the first and one for each of four faults", got)
	}
}

func TestChecksShareWhatNoReconcileHasReadSince(t *testing.T) {
	source := &corev1.ConfigMap{}
	source.Name = "shared"
	c := fake.NewClientBuilder().WithObjects(source).Build()
	version := func(ctx context.Context) string {
		var read corev1.ConfigMap
		if err := Shared(c).Get(ctx, client.ObjectKeyFromObject(source), &read); err != nil {
			t.Fatal(err)
		}
		return read.ResourceVersion
	}
	check := context.WithValue(t.Context(), connectionsKey{}, &connections{})
	version(t.Context())
	first := version(check)
	if err := c.Update(t.Context(), source); err != nil {
		t.Fatal(err)
	}
	if version(check) != first || version(t.Context()) == first || version(check) == first {
		t.Error("want the old object in a check, and the new one in a reconcile and in checks after it")
	}
}
