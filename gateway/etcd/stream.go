package etcd

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"

	"github.com/metapilot/metapilot/gateway/etcd/internal/backend"
	"github.com/metapilot/metapilot/gateway/etcd/internal/routing"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

// maxStreamRequest bounds a watch or keep-alive request.
const maxStreamRequest = 64 << 10

// untilReconnect marks the call as endless. It returns a context that ends with the call, or when the client has to open
// a new stream.
func (c *call) untilReconnect(table *routing.Table) (context.Context, func()) {
	c.endless = true
	ctx, cancel := context.WithCancel(c.client.Context())
	stopRoutes, stopDrain := context.AfterFunc(table.Expired, cancel), context.AfterFunc(c.draining, cancel)
	return ctx, func() {
		stopRoutes()
		stopDrain()
		cancel()
	}
}

// duplex is a bidirectional streaming call. It opens a stream to each cluster that it uses, and ends when any of those
// streams ends.
type duplex struct {
	*call
	table *routing.Table
	ctx   context.Context
	// forward passes one message from etcd to the client.
	forward func(io.Reader, wire.Prefix) error

	upstreams map[*backend.Cluster]*io.PipeWriter // used only by the goroutine that reads requests
	relays    sync.WaitGroup
	end       func(http.Header, error)
}

// run passes each request to send, until the call ends.
func (d *duplex) run(send func(framed []byte) error) (trailers http.Header, err error) {
	ctx, cancel := d.untilReconnect(d.table)
	defer cancel()
	var once sync.Once
	d.ctx, d.upstreams = ctx, map[*backend.Cluster]*io.PipeWriter{}
	d.end = func(t http.Header, e error) {
		once.Do(func() {
			trailers, err = t, e
			if ctx.Err() != nil && d.client.Context().Err() == nil {
				trailers, err = nil, errReconnect
			}
		})
		cancel()
	}
	defer context.AfterFunc(ctx, func() { d.client.Body.Close() })()
	if err := d.readRequests(send); err != nil {
		d.end(nil, err)
	}
	d.relays.Wait()
	return trailers, err
}

func (d *duplex) readRequests(send func([]byte) error) error {
	d.upstream(d.table.Home())
	for {
		framed, err := wire.Read(d.client.Body, maxStreamRequest)
		if errors.Is(err, io.EOF) {
			for _, upstream := range d.upstreams {
				upstream.Close()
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
func (d *duplex) upstream(cluster *backend.Cluster) io.Writer {
	if requests := d.upstreams[cluster]; requests != nil {
		return requests
	}
	body, requests := io.Pipe()
	d.upstreams[cluster] = requests
	context.AfterFunc(d.ctx, func() { body.Close() }) // The transport does not notice the context while it reads.
	d.relays.Go(func() {
		response, err := cluster.Send(d.ctx, d.method, d.caller, body)
		if err != nil {
			d.end(nil, err)
			return
		}
		defer response.Body.Close()
		d.end(relay(response, d.forward))
	})
	return requests
}

func (d *duplex) sendTo(cluster *backend.Cluster, framed []byte) {
	_, _ = d.upstream(cluster).Write(framed) // The stream's relay goroutine reports failures, with etcd's status.
}
