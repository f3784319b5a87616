// Package h2 is the part of HTTP/2 that a gRPC proxy needs, on top of the framer of golang.org/x/net/http2. Unlike
// grpc-go it never holds a whole message, and unlike net/http it writes the frames of many streams with one system
// call. See ADR 52.
package h2

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	// Window is how many unread bytes a stream buffers, unless Stream.Expect widens it.
	Window = 32 << 10
	// connectionWindow bounds the unread bytes of all streams on a connection to a server.
	connectionWindow = 8 << 20
	// initialWindow and frameSize are the protocol's defaults, which every peer accepts.
	initialWindow, frameSize = 65535, 16 << 10
	// maxStreams is the limit of concurrent streams on a connection from a client.
	maxStreams     = 2048
	maxStreamID    = 1<<31 - 1
	maxHeaderBytes = 32 << 10
	hpackTableSize = 4096
	// stallTimeout is how long data may stay unread while that window is short.
	stallTimeout = 2 * time.Second
	// pendingLimit is how many unwritten bytes block senders. Control frames cannot wait, so a peer that provokes
	// them without reading is disconnected at pendingAbuse.
	pendingLimit, pendingAbuse = 64 << 10, 4 << 20
	// pingInterval is the silence after which a peer is pinged. It is dropped after silentIntervals of them, which is
	// sooner than kube-apiserver's own keepalive gives up, and pings no more often than etcd allows.
	pingInterval, silentIntervals = 6 * time.Second, 4
)

// Errors of streams.
var (
	// ErrRefused means that the server has not processed the stream, so that it can be sent again.
	ErrRefused = errors.New("the server did not accept the stream")
	// ErrClosed means that this side has closed the stream or its connection.
	ErrClosed = errors.New("closed")
)

// buffers holds the output buffers of connections, so that an idle connection has none.
var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// Conn is either end of an HTTP/2 connection.
type Conn struct {
	socket net.Conn
	handle func(*Stream) // nil for a client
	wake   chan struct{}
	done   chan struct{}
	heard  atomic.Bool

	mu       sync.Mutex
	writable sync.Cond // signaled when a window opens, output is written or a stream ends
	framer   *http2.Framer
	pending  *bytes.Buffer
	encoder  *hpack.Encoder
	block    bytes.Buffer
	streams  map[uint32]*Stream
	handlers int
	lastID   uint32
	err      error
	// draining is set once a shutdown has begun, and refusing once no stream may start.
	draining, refusing bool

	sendWindow, peerWindow, peerStreams int
	// buffered counts the unread bytes of all streams, and unacknowledged those that the peer does not know were read.
	buffered, unacknowledged int
}

// output appends frames to the pending bytes. The connection's mutex is held.
type output struct{ *Conn }

func (o output) Write(p []byte) (int, error) {
	if o.pending == nil {
		o.pending = buffers.Get().(*bytes.Buffer)
		o.notify()
	}
	return o.pending.Write(p)
}

func newConn(socket net.Conn, handle func(*Stream)) *Conn {
	c := &Conn{
		socket: socket, handle: handle, wake: make(chan struct{}, 1), done: make(chan struct{}),
		streams: map[uint32]*Stream{}, sendWindow: initialWindow, peerWindow: initialWindow, peerStreams: maxStreamID,
	}
	c.writable.L = &c.mu
	c.framer, c.encoder = http2.NewFramer(output{c}, nil), hpack.NewEncoder(&c.block)
	return c
}

// NewClient starts the client's end of a connection.
func NewClient(socket net.Conn) *Conn {
	c := newConn(socket, nil)
	_, _ = io.WriteString(output{c}, http2.ClientPreface) // Writes to the buffer cannot fail, here and elsewhere.
	c.start(http2.Setting{ID: http2.SettingEnablePush})
	return c
}

// NewServer starts the server's end of a connection. It runs handle in a goroutine for each stream, and closes the
// stream afterwards. The socket's deadline limits the wait for the client's preface.
func NewServer(socket net.Conn, handle func(*Stream)) (*Conn, error) {
	preface := make([]byte, len(http2.ClientPreface))
	if _, err := io.ReadFull(socket, preface); err != nil {
		return nil, err
	}
	if string(preface) != http2.ClientPreface {
		return nil, errors.New("the client does not speak HTTP/2")
	}
	if err := socket.SetDeadline(time.Time{}); err != nil {
		return nil, err
	}
	c := newConn(socket, handle)
	c.start(http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: maxStreams})
	return c, nil
}

func (c *Conn) start(setting http2.Setting) {
	_ = c.framer.WriteSettings(setting, http2.Setting{ID: http2.SettingInitialWindowSize, Val: Window})
	_ = c.framer.WriteWindowUpdate(0, connectionWindow-initialWindow)
	reader := http2.NewFramer(nil, bufio.NewReaderSize(c.socket, 4<<10))
	reader.ReadMetaHeaders, reader.MaxHeaderListSize = hpack.NewDecoder(hpackTableSize, nil), maxHeaderBytes
	reader.SetMaxReadFrameSize(frameSize)
	reader.SetReuseFrames()
	go c.readLoop(reader)
	go c.writeLoop()
	go c.keepAlive()
}

// Done is closed when the connection has ended.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Usable reports whether streams can start on the connection.
func (c *Conn) Usable() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.refusing
}

// Close ends the connection and all of its streams at once.
func (c *Conn) Close() { c.fail(ErrClosed) }

// drainPing is echoed by a client after it has seen the first GOAWAY, and thus after its last new stream.
var drainPing = [8]byte{'d', 'r', 'a', 'i', 'n'}

// Drain ends the connection once its streams have ended. A server tells its client to reconnect, and loses no stream
// that is already on its way.
func (c *Conn) Drain() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.handle == nil {
		c.refuse()
	} else if !c.draining {
		c.draining = true
		_ = c.framer.WriteGoAway(maxStreamID, http2.ErrCodeNo, nil)
		_ = c.framer.WritePing(false, drainPing)
	}
}

func (c *Conn) refuse() {
	c.refusing = true
	c.writable.Broadcast()
	c.notify()
}

func (c *Conn) notify() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *Conn) fail(err error) {
	c.mu.Lock()
	if c.err != nil {
		c.mu.Unlock()
		return
	}
	c.err = err
	c.refuse()
	for _, s := range c.streams {
		s.abort(err)
	}
	c.mu.Unlock()
	close(c.done)
	c.socket.Close()
}

func (c *Conn) writeLoop() {
	for {
		select {
		case <-c.done:
			return
		case <-c.wake:
		}
		runtime.Gosched() // Other streams that are ready add their frames to the same write.
		c.mu.Lock()
		// A server leaves closing to its client, whose unread responses a reset could otherwise discard.
		batch, finished := c.pending, c.handle == nil && c.refusing && len(c.streams) == 0
		c.pending = nil
		c.writable.Broadcast()
		c.mu.Unlock()
		if err := c.write(batch); err != nil {
			c.fail(err)
		}
		if finished {
			c.Close()
		}
	}
}

func (c *Conn) write(batch *bytes.Buffer) error {
	if batch == nil {
		return nil
	}
	_, err := batch.WriteTo(c.socket)
	batch.Reset()
	buffers.Put(batch)
	return err
}

// Busy reports whether a stream is open or output is pending.
func (c *Conn) Busy() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.streams) > 0 || c.pending != nil
}

func (c *Conn) keepAlive() {
	ticker := time.NewTicker(pingInterval)
	defer ticker.Stop()
	for silent := 0; silent < silentIntervals; {
		select {
		case <-c.done:
			return
		case <-ticker.C:
		}
		if silent++; c.heard.Swap(false) {
			silent = 0
		}
		c.mu.Lock()
		if silent == 1 && (c.handle != nil || len(c.streams) > 0) { // etcd allows no pings without a stream.
			_ = c.framer.WritePing(false, [8]byte{})
		}
		c.mu.Unlock()
	}
	c.fail(errors.New("the peer has stopped responding"))
}

// congested reports whether senders have to wait for the socket.
func (c *Conn) congested(limit int) bool { return c.pending != nil && c.pending.Len() >= limit }

// acknowledge returns received bytes to the connection's window.
func (c *Conn) acknowledge(n int) {
	if c.unacknowledged += n; c.unacknowledged >= connectionWindow/16 {
		_ = c.framer.WriteWindowUpdate(0, uint32(c.unacknowledged))
		c.unacknowledged = 0
	}
}

func (c *Conn) writeHeaders(id uint32, fields []hpack.HeaderField, end bool) {
	c.block.Reset()
	for _, f := range fields {
		_ = c.encoder.WriteField(f)
	}
	first := c.block.Next(frameSize)
	_ = c.framer.WriteHeaders(http2.HeadersFrameParam{
		StreamID: id, BlockFragment: first, EndStream: end, EndHeaders: c.block.Len() == 0,
	})
	for c.block.Len() > 0 {
		next := c.block.Next(frameSize)
		_ = c.framer.WriteContinuation(id, c.block.Len() == 0, next)
	}
}

// evictStalled cancels the streams that nobody reads once they take half of the window, which the others need.
func (c *Conn) evictStalled() {
	if c.buffered < connectionWindow/2 {
		return
	}
	for _, s := range c.streams {
		if s.buffered > 0 && time.Since(s.waitingSince) > stallTimeout {
			s.close(http2.ErrCodeCancel)
		}
	}
}

// Open starts a stream. It returns ErrRefused if the connection takes no more.
func (c *Conn) Open(headers Headers) (*Stream, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastID >= maxStreamID-2 || len(c.streams) >= c.peerStreams {
		c.refuse() // The caller opens another connection.
	}
	if c.refusing {
		return nil, ErrRefused
	}
	c.evictStalled()
	c.lastID = (c.lastID + 1) | 1
	s := c.newStream(c.lastID)
	c.writeHeaders(s.id, headers, false)
	return s, nil
}
