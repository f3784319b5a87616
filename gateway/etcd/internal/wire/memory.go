package wire

import (
	"context"

	"golang.org/x/sync/semaphore"
)

// Memory is a large request's share of a bounded pool of bytes. A request that has to wait moves to the pool of its
// queue, so that it delays no request outside that queue. The nil Memory is that of a small request.
type Memory struct {
	pool *semaphore.Weighted
	size int64
}

// Reserve waits until the pool has room.
func Reserve(ctx context.Context, pool *semaphore.Weighted, size int) (*Memory, error) {
	if err := pool.Acquire(ctx, int64(size)); err != nil {
		return nil, err
	}
	return &Memory{pool, int64(size)}, nil
}

// MoveTo reports whether the other pool had room.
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
