package prober

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxOpenConnections limits the connections kept open in the process. Beyond it, checks connect each time.
	maxOpenConnections = 512
	// maxConnectionAge forces reconnects, so that faults that affect only new connections are detected.
	maxConnectionAge = 4 * time.Minute
)

var openConnections atomic.Int64

// connections holds the connections that an object's periodic check reuses. A reconcile closes them and connects anew,
// because it has to see what a new client would.
type connections struct {
	mu     sync.Mutex
	byName map[string]connection
}

type connection struct {
	client  any
	close   func()
	expires time.Time
}

type connectionsKey struct{}

// Connect calls open, except that a periodic check reuses its connection of that name. Call done after using it.
func Connect[C any](ctx context.Context, name string, open func() (C, func(), error)) (_ C, done func(), _ error) {
	pool, inPeriodicCheck := ctx.Value(connectionsKey{}).(*connections)
	if !inPeriodicCheck {
		return open()
	}
	c, found := pool.take(name)
	if !found {
		client, closeClient, err := open()
		if err != nil {
			return client, nil, err
		}
		c = connection{client, closeClient, time.Now().Add(maxConnectionAge - rand.N(maxConnectionAge/2))}
	}
	return c.client.(C), func() { pool.put(name, c) }, nil
}

func (k *connections) take(name string) (connection, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	c, found := k.byName[name]
	if !found {
		return c, false
	}
	delete(k.byName, name)
	openConnections.Add(-1)
	if time.Now().After(c.expires) {
		c.close()
		return c, false
	}
	return c, true
}

func (k *connections) put(name string, c connection) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, exists := k.byName[name]; exists || openConnections.Load() >= maxOpenConnections {
		c.close()
		return
	}
	if k.byName == nil {
		k.byName = map[string]connection{}
	}
	k.byName[name] = c
	openConnections.Add(1)
}

func (k *connections) close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.byName {
		openConnections.Add(-1)
		go c.close() // It may wait for a peer that does not answer.
	}
	k.byName = nil
}
