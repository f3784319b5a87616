package trace

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// Each calls replay for the indices of n series, on all cores, and waits for the calls to return.
func Each(n int, replay func(series int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				replay(i)
			}
		})
	}
	workers.Wait()
}
