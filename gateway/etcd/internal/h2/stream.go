package h2

import (
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// Headers are header or trailer fields, in the order in which they were sent.
type Headers []hpack.HeaderField

// Get returns the first value of a field, or "".
func (h Headers) Get(name string) string {
	for i := range h {
		if h[i].Name == name {
			return h[i].Value
		}
	}
	return ""
}

// With returns the headers with one more field.
func (h Headers) With(name, value string) Headers {
	return append(h[:len(h):len(h)], hpack.HeaderField{Name: name, Value: value})
}

// chunkSize is the unit in which received data is buffered.
const chunkSize = 4 << 10

type chunk struct {
	data       [chunkSize]byte
	start, end int
	next       *chunk
}

var chunks = sync.Pool{New: func() any { return new(chunk) }}

// Stream is one request with its response. One goroutine may read and another may write at the same time.
type Stream struct {
	conn   *Conn
	id     uint32
	ctx    context.Context
	cancel context.CancelFunc

	// The connection's mutex guards the other fields.
	readable          sync.Cond
	headers, trailers Headers
	first, last       *chunk
	waitingSince      time.Time // when the buffer was last empty or read
	err               error
	stopped           bool
	received, sent    bool // whether that direction has ended

	// credit is what the peer may still send. Together with buffered it is kept near window.
	buffered, credit, window, sendWindow int
}

func (c *Conn) newStream(id uint32) *Stream {
	s := &Stream{conn: c, id: id, credit: Window, window: Window, sendWindow: c.peerWindow}
	s.readable.L = &c.mu
	if c.handle != nil {
		s.ctx, s.cancel = context.WithCancel(context.Background())
	}
	c.streams[id] = s
	return s
}

// Conn returns the stream's connection.
func (s *Stream) Conn() *Conn { return s.conn }

// Context ends with the stream. Only a server's streams have one.
func (s *Stream) Context() context.Context { return s.ctx }

// Headers waits for the peer's headers. They are nil if a response has only trailers.
func (s *Stream) Headers() (Headers, error) {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	for s.headers == nil && !s.received {
		if s.err != nil {
			return nil, s.err
		}
		s.readable.Wait()
	}
	return s.headers, nil
}

// Trailers returns the peer's trailers, once Read has returned io.EOF.
func (s *Stream) Trailers() Headers {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	return s.trailers
}

func (s *Stream) buffer(data []byte) {
	if s.buffered == 0 {
		s.waitingSince = time.Now()
	}
	s.conn.buffered += len(data)
	for s.buffered += len(data); len(data) > 0; {
		if s.last == nil || s.last.end == chunkSize {
			c := chunks.Get().(*chunk)
			if s.last == nil {
				s.first = c
			} else {
				s.last.next = c
			}
			s.last = c
		}
		n := copy(s.last.data[s.last.end:], data)
		s.last.end, data = s.last.end+n, data[n:]
	}
}

// consume removes n bytes from the first chunk.
func (s *Stream) consume(n int) {
	c := s.first
	c.start, s.buffered, s.conn.buffered = c.start+n, s.buffered-n, s.conn.buffered-n
	if s.conn.handle == nil {
		s.conn.acknowledge(n)
	}
	if c.start == c.end {
		if s.first = c.next; s.first == nil {
			s.last = nil
		}
		c.start, c.end, c.next = 0, 0, nil
		chunks.Put(c)
	}
}

// Read reads the body. A body that has been received completely can be read even if the stream was reset afterwards.
func (s *Stream) Read(p []byte) (n int, err error) {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	for s.first == nil {
		if s.received {
			return 0, io.EOF
		}
		if s.err != nil || s.stopped {
			return 0, cmp.Or(s.err, ErrClosed)
		}
		s.replenish()
		s.readable.Wait()
	}
	for s.first != nil && n < len(p) {
		copied := copy(p[n:], s.first.data[s.first.start:s.first.end])
		s.consume(copied)
		n += copied
	}
	if s.first != nil {
		s.waitingSince = time.Now()
	}
	s.replenish()
	return n, nil
}

// StopReading makes Read fail instead of waiting. The response can still be written.
func (s *Stream) StopReading() {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	s.stopped = true
	s.readable.Signal()
}

// Expect lets the peer send n bytes beyond Window, from the next Read on.
func (s *Stream) Expect(n int) {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	s.window = Window + n
}

func (s *Stream) replenish() {
	if free := s.window - s.buffered - s.credit; free >= s.window/2 && !s.received && s.err == nil {
		s.credit += free
		_ = s.conn.framer.WriteWindowUpdate(s.id, uint32(free))
	}
}

// WriteHeaders sends the headers of a response or, with end, its trailers.
func (s *Stream) WriteHeaders(h Headers, end bool) error {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	if s.err != nil || s.sent {
		return ErrClosed
	}
	s.conn.writeHeaders(s.id, h, end)
	s.sent = end
	return nil
}

// Send writes part of the body, as fast as the peer reads it. With end it is the last part.
func (s *Stream) Send(p []byte, end bool) error {
	c := s.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	for s.err == nil && !s.sent {
		n := max(0, min(len(p), frameSize, s.sendWindow, c.sendWindow))
		if n == 0 && len(p) > 0 || c.congested(pendingLimit) {
			c.writable.Wait()
			continue
		}
		s.sendWindow, c.sendWindow, s.sent = s.sendWindow-n, c.sendWindow-n, end && n == len(p)
		_ = c.framer.WriteData(s.id, s.sent, p[:n])
		if p = p[n:]; len(p) == 0 {
			return nil
		}
	}
	return ErrClosed
}

// Close releases the stream, and cancels it unless it has ended. It may be called from any goroutine, and repeatedly.
func (s *Stream) Close() { s.Reset(http2.ErrCodeCancel) }

// Reset is Close with another error code.
func (s *Stream) Reset(code http2.ErrCode) {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()
	s.close(code)
}

func (s *Stream) close(code http2.ErrCode) {
	if s.err == nil && (!s.sent || !s.received) {
		if s.sent && s.conn.handle != nil { // The response is complete, and the rest of the request is not needed.
			code = http2.ErrCodeNo
		}
		_ = s.conn.framer.WriteRSTStream(s.id, code)
	}
	s.abort(ErrClosed)
	s.received = s.received && s.first == nil // A reader must not take discarded data for the end of the body.
	for s.first != nil {
		s.consume(s.first.end - s.first.start)
	}
}

func (s *Stream) abort(cause error) {
	if s.err != nil {
		return
	}
	c := s.conn
	s.err = cause
	delete(c.streams, s.id)
	s.readable.Signal()
	if !s.sent {
		c.writable.Broadcast()
	}
	if s.cancel != nil {
		s.cancel()
	}
	if c.refusing {
		c.notify()
	}
}
