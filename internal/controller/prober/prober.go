// Package prober makes the requests to tenants, etcd members and agents for all controllers of the process, outside their
// workers. Register a controller with Complete, and use two functions in its reconciles:
//
//   - Observe runs the part of a reconcile that may wait for the network, and then hands the rest back to a worker.
//   - PollWhileUnchanged replaces periodic reconciles by a check, which starts one only if something has changed.
//
// Poll combines the two.
//
// Each such call is a probe. Probes are rate-limited, and those caused by an event run before periodic ones. Objects
// whose last probe was slow use a separate queue with low concurrency, so that an outage does not delay the others.
package prober

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

const (
	// DefaultRate is enough for 3,000 exposed tenants with workers and a backup.
	DefaultRate = 500
	// Slots limit a queue's concurrency. A probe holds one until it ends, or for slotTimeout. An Observe call that no
	// event caused, as after startup, also waits for the meta cluster's API server, so it gets routineSlotTimeout.
	slotTimeout, routineSlotTimeout = 200 * time.Millisecond, time.Second
	// The slow queue is for objects whose last probe took longer than slowProbe, which is below every timeout.
	fastSlots, slowSlots, slowProbe = 32, 8, 1500 * time.Millisecond
)

type probeQueue = priorityqueue.PriorityQueue[*object]

var (
	probeLimiter = rate.NewLimiter(DefaultRate, fastSlots)
	// The prober starts when it is first needed. It lives as long as the process, and a probe as long as its controller.
	started              sync.Once
	fastQueue, slowQueue probeQueue
)

func probeQueues() (fast, slow probeQueue) {
	started.Do(func() {
		fastQueue, slowQueue = priorityqueue.New[*object]("prober"), priorityqueue.New[*object]("prober-slow")
		go dispatch(fastQueue, fastSlots)
		go dispatch(slowQueue, slowSlots)
	})
	return fastQueue, slowQueue
}

// SetRate sets how many probes start in a second at most.
func SetRate(perSecond int) { probeLimiter.SetLimit(rate.Limit(perSecond)) }

func dispatch(queue probeQueue, slots int) {
	semaphore := make(chan struct{}, slots)
	for {
		semaphore <- struct{}{}
		o, _ := queue.Get()
		_ = probeLimiter.Wait(context.Background()) // It fails only for a context that ends.
		timeout, done := o.slotTimeout(), make(chan struct{})
		go func() {
			defer close(done)
			defer queue.Done(o)
			o.probe()
		}()
		go func() {
			holdSlot(done, timeout)
			<-semaphore
		}()
	}
}

// holdSlot waits until a probe ends or its slot times out. It waits longer while the process is short of CPU, because
// more probes would then all time out, and healthy tenants would be reported as down.
func holdSlot(done <-chan struct{}, timeout time.Duration) {
	for {
		select {
		case <-done:
			return
		case <-time.After(timeout):
		}
		runnable := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
		metrics.Read(runnable)
		if runnable[0].Value.Uint64() <= uint64(runtime.GOMAXPROCS(0)) {
			return
		}
		timeout = slotTimeout / 4
	}
}
