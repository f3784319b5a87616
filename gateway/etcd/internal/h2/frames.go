package h2

import (
	"errors"
	"slices"

	"golang.org/x/net/http2"
)

var errProtocol = errors.New("the peer violates the HTTP/2 protocol")

func (c *Conn) readLoop(reader *http2.Framer) {
	for {
		frame, err := reader.ReadFrame()
		c.heard.Store(true)
		c.mu.Lock()
		if err == nil {
			err = c.receive(frame)
		}
		if invalid, ok := errors.AsType[http2.StreamError](err); ok {
			err = nil
			c.reset(invalid.StreamID, invalid.Code, invalid)
		}
		if c.congested(pendingAbuse) {
			err = errors.New("the peer does not read")
		}
		c.mu.Unlock()
		if err != nil {
			c.fail(errors.New("connection lost: " + err.Error())) // Wrapping io.EOF would look like the end of a body.
			return
		}
	}
}

func (c *Conn) reset(id uint32, code http2.ErrCode, cause error) {
	_ = c.framer.WriteRSTStream(id, code)
	if s := c.streams[id]; s != nil {
		s.abort(cause)
	}
}

func (c *Conn) receive(frame http2.Frame) error {
	switch f := frame.(type) {
	case *http2.MetaHeadersFrame:
		return c.receiveHeaders(f)
	case *http2.DataFrame:
		return c.receiveData(f)
	case *http2.WindowUpdateFrame:
		c.receiveWindowUpdate(f)
	case *http2.RSTStreamFrame:
		c.receiveReset(f)
	case *http2.SettingsFrame:
		if !f.IsAck() {
			return errors.Join(f.ForeachSetting(c.applySetting), c.framer.WriteSettingsAck())
		}
	case *http2.PingFrame:
		return c.receivePing(f)
	case *http2.GoAwayFrame:
		c.receiveGoAway(f)
	case *http2.PushPromiseFrame:
		return errProtocol
	}
	return nil
}

func (c *Conn) receiveHeaders(f *http2.MetaHeadersFrame) error {
	if f.Truncated {
		return http2.StreamError{StreamID: f.StreamID, Code: http2.ErrCodeFrameSize}
	}
	s := c.streams[f.StreamID]
	switch {
	case s == nil:
		return c.accept(f)
	case f.StreamEnded():
		s.trailers, s.received = slices.Clip(f.Fields), true
	case s.headers == nil:
		s.headers = slices.Clip(f.Fields)
	default:
		return http2.StreamError{StreamID: f.StreamID, Code: http2.ErrCodeProtocol}
	}
	s.readable.Signal()
	return nil
}

// accept starts the handler of a new stream. Handlers count against the limit until they return, even if the client
// has reset their streams.
func (c *Conn) accept(f *http2.MetaHeadersFrame) error {
	if c.handle == nil || f.StreamID <= c.lastID { // The stream has been closed.
		return nil
	}
	if f.StreamID%2 == 0 {
		return errProtocol
	}
	if c.lastID = f.StreamID; c.refusing || c.handlers >= 2*maxStreams {
		return http2.StreamError{StreamID: f.StreamID, Code: http2.ErrCodeRefusedStream}
	}
	s := c.newStream(f.StreamID)
	s.headers, s.received = slices.Clip(f.Fields), f.StreamEnded()
	c.handlers++
	go func() {
		c.handle(s)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.handlers--
		s.close(http2.ErrCodeInternal)
	}()
	return nil
}

func (c *Conn) receiveData(f *http2.DataFrame) error {
	s, data, length := c.streams[f.StreamID], f.Data(), int(f.Length)
	if s == nil || s.received {
		c.acknowledge(length)
		return nil
	}
	// A client may use the protocol's initial window until it has seen the settings.
	if s.credit -= length; s.credit < Window-initialWindow {
		c.acknowledge(length)
		return http2.StreamError{StreamID: f.StreamID, Code: http2.ErrCodeFlowControl}
	}
	if c.handle == nil {
		length -= len(data) // The rest is acknowledged when it is read.
	}
	c.acknowledge(length)
	s.buffer(data)
	s.received = f.StreamEnded()
	s.readable.Signal()
	return nil
}

func (c *Conn) receiveWindowUpdate(f *http2.WindowUpdateFrame) {
	if f.StreamID == 0 {
		c.sendWindow += int(f.Increment)
	} else if s := c.streams[f.StreamID]; s != nil {
		s.sendWindow += int(f.Increment)
	}
	c.writable.Broadcast()
}

func (c *Conn) receiveReset(f *http2.RSTStreamFrame) {
	s := c.streams[f.StreamID]
	switch {
	case s == nil:
	case f.ErrCode == http2.ErrCodeRefusedStream:
		s.abort(ErrRefused)
	default:
		s.abort(http2.StreamError{StreamID: f.StreamID, Code: f.ErrCode})
	}
}

func (c *Conn) applySetting(setting http2.Setting) error {
	if err := setting.Valid(); err != nil {
		return err
	}
	switch setting.ID {
	case http2.SettingInitialWindowSize:
		for _, s := range c.streams {
			s.sendWindow += int(setting.Val) - c.peerWindow
		}
		c.peerWindow = int(setting.Val)
		c.writable.Broadcast()
	case http2.SettingMaxConcurrentStreams:
		c.peerStreams = int(min(setting.Val, maxStreamID))
	case http2.SettingHeaderTableSize:
		c.encoder.SetMaxDynamicTableSize(setting.Val)
	default: // Frames never exceed the default size, and nothing is pushed.
	}
	return nil
}

func (c *Conn) receivePing(f *http2.PingFrame) error {
	switch {
	case !f.IsAck():
		return c.framer.WritePing(true, f.Data)
	case f.Data == drainPing && c.draining && !c.refusing:
		c.refuse()
		return c.framer.WriteGoAway(c.lastID, http2.ErrCodeNo, nil)
	}
	return nil
}

func (c *Conn) receiveGoAway(f *http2.GoAwayFrame) {
	if c.handle != nil {
		return
	}
	c.refuse()
	for id, s := range c.streams {
		if id > f.LastStreamID {
			s.abort(ErrRefused)
		}
	}
}
