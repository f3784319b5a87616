package etcd

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/h2"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

// maxStreamRequest bounds a watch or keep-alive request.
const maxStreamRequest = 64 << 10

// untilReconnect returns a context that ends with the call, or when the client has to open a new stream.
func (c *call) untilReconnect(table *routing.Table) (context.Context, func()) {
	ctx, cancel := context.WithCancel(c.client.Context())
	stopRoutes, stopDrain := context.AfterFunc(table.Expired, cancel), context.AfterFunc(c.draining, cancel)
	return ctx, func() {
		stopRoutes()
		stopDrain()
		cancel()
	}
}

// duplex is a call in which both sides stream. It has an upstream for each cluster that it uses, and ends with the
// first of them.
type duplex struct {
	*call
	table *routing.Table
	ctx   context.Context
	// forward takes each message of an upstream.
	forward func(*h2.Stream, wire.Prefix) error

	upstreams map[*backend.Cluster]*h2.Stream // used only by the goroutine that reads requests
	relays    sync.WaitGroup
	end       func(h2.Headers, error)
}

// run passes each request to send, until the call ends.
func (d *duplex) run(send func(framed []byte) error) (trailers h2.Headers, err error) {
	ctx, cancel := d.untilReconnect(d.table)
	defer cancel()
	var once sync.Once
	d.ctx, d.upstreams = ctx, map[*backend.Cluster]*h2.Stream{}
	d.end = func(t h2.Headers, e error) {
		once.Do(func() {
			if trailers, err = t, e; ctx.Err() != nil && d.client.Context().Err() == nil {
				trailers, err = nil, errReconnect
			}
		})
		cancel()
	}
	defer context.AfterFunc(ctx, d.client.StopReading)()
	if err := d.readRequests(send); err != nil {
		d.end(nil, err)
	}
	d.relays.Wait()
	return trailers, err
}

func (d *duplex) readRequests(send func([]byte) error) error {
	if _, err := d.upstream(d.table.Home()); err != nil {
		return err
	}
	for {
		framed, err := wire.Read(d.client, maxStreamRequest)
		if errors.Is(err, io.EOF) {
			for _, upstream := range d.upstreams {
				_ = upstream.Send(nil, true) // Its relay reports a failure.
			}
			return nil
		}
		if err == nil {
			err = send(framed)
		}
		if err != nil {
			return err
		}
	}
}

// upstream returns the stream to a cluster, and opens it on first use.
func (d *duplex) upstream(cluster *backend.Cluster) (*h2.Stream, error) {
	if s := d.upstreams[cluster]; s != nil {
		return s, nil
	}
	s, err := cluster.Open(d.ctx, d.headers, d.user)
	if err != nil {
		return nil, err
	}
	d.upstreams[cluster] = s
	d.relays.Go(func() {
		defer s.Close()
		defer context.AfterFunc(d.ctx, s.Close)()
		d.end(d.relay(s, func(prefix wire.Prefix) error { return d.forward(s, prefix) }))
	})
	return s, nil
}

func (d *duplex) sendTo(cluster *backend.Cluster, framed []byte) error {
	upstream, err := d.upstream(cluster)
	if err == nil {
		_ = upstream.Send(framed, false) // Its relay reports a failure, with etcd's status.
	}
	return err
}
