// Package prober makes the requests to tenants, etcd members and agents for all controllers of the process, outside their
// workers. Register a controller with Complete, and use two functions in its reconciles:
//
//   - Observe runs the part of a reconcile that may wait for the network, and then hands the rest back to a worker.
//   - Rest replaces periodic reconciles by a check, which starts one only if something has changed.
//
// Poll combines the two.
//
// The prober starts a limited number of probes a second: first for objects with an event, then periodic ones. Objects
// whose last probe was slow share a few slots of their own, so that an outage neither delays nor floods anything.
package prober

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

const (
	// DefaultRate is enough for 3,750 tenants with workers and a backup.
	DefaultRate = 500
	// A probe holds one of fastSlots until it ends or has taken slotTimeout. After that it waits for the network, and
	// no longer competes for the CPU.
	fastSlots, slotTimeout = 32, 200 * time.Millisecond
	// slowSlots is for objects whose last probe took longer than slowProbe, which is below every timeout.
	slowSlots, slowProbe = 256, 1500 * time.Millisecond
)

type lane = priorityqueue.PriorityQueue[*object]

var (
	budget = rate.NewLimiter(DefaultRate, fastSlots)
	// The prober starts when it is first needed. It lives as long as the process, and a probe as long as its controller.
	started            sync.Once
	fastLane, slowLane lane
)

func lanes() (fast, slow lane) {
	started.Do(func() {
		fastLane, slowLane = priorityqueue.New[*object]("prober"), priorityqueue.New[*object]("prober-slow")
		go dispatch(fastLane, fastSlots, slotTimeout)
		go dispatch(slowLane, slowSlots, time.Hour)
	})
	return fastLane, slowLane
}

// SetRate sets how many probes start in a second at most.
func SetRate(perSecond int) { budget.SetLimit(rate.Limit(perSecond)) }

func dispatch(queue lane, slots int, timeout time.Duration) {
	taken := make(chan struct{}, slots)
	for {
		taken <- struct{}{}
		o, _ := queue.Get()
		_ = budget.Wait(context.Background()) // It fails only for a context that ends.
		go func() {
			defer queue.Done(o)
			release := sync.OnceFunc(func() { <-taken })
			defer release()
			defer time.AfterFunc(timeout, release).Stop()
			o.probe()
		}()
	}
}
