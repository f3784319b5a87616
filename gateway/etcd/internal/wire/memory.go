package wire

import (
	"context"

	"golang.org/x/sync/semaphore"
)

// Memory is a large request's share of a bounded pool of bytes. A request that has to wait moves to the pool of its
// queue, so that it delays no request outside that queue. Small requests have a nil *Memory.
type Memory struct {
	pool *semaphore.Weighted
	size int64
}

// Reserve waits until it can take size bytes from the pool.
func Reserve(ctx context.Context, pool *semaphore.Weighted, size int) (*Memory, error) {
	if err := pool.Acquire(ctx, int64(size)); err != nil {
		return nil, err
	}
	return &Memory{pool, int64(size)}, nil
}

// MoveTo moves the reservation to another pool without waiting. It returns false if that pool is full.
func (m *Memory) MoveTo(pool *semaphore.Weighted) bool {
	if m == nil || m.pool == pool {
		return true
	}
	if !pool.TryAcquire(m.size) {
		return false
	}
	m.Release()
	m.pool = pool
	return true
}

// Release returns the bytes to their pool.
func (m *Memory) Release() {
	if m != nil {
		m.pool.Release(m.size)
	}
}
