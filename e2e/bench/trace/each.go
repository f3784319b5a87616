package trace

import (
	"context"
	"runtime"

	"k8s.io/client-go/util/workqueue"
)

// InParallel calls work for each index from 0 to n-1, on all cores, and waits for the calls to return.
func InParallel(n int, work func(index int)) {
	workqueue.ParallelizeUntil(context.Background(), runtime.GOMAXPROCS(0), n, work)
}
