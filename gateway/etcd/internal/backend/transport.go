package backend

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/http2"

	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
)

const (
	dialTimeout = 2 * time.Second
	// streamWindow is the most that is buffered of a response whose client does not read.
	streamWindow = 64 << 10
	// A silent member is dropped sooner than kube-apiserver's own keepalive gives up, and pinged no more often than
	// etcd allows.
	pingAfter, pingTimeout = 6 * time.Second, 18 * time.Second
	idleTimeout            = 5 * time.Second

	frameHeaderSize, settingSize = 9, 6
	// smallestFrameSize is the least that HTTP/2 allows as the maximum size of a frame.
	smallestFrameSize = 16 << 10
)

// ErrNotSent means that a member could not be reached, so that the request can be sent to another one.
var ErrNotSent = errors.New("cannot connect")

// transport reaches one member with one set of credentials. All clients share its connections.
type transport struct {
	grpc *http2.Transport
	// http is for /health and /version: without TLS, etcd treats every HTTP/2 connection as gRPC.
	http *http.Transport
	user string // the common name of the certificate
}

func newTransport(secure bool, c *certs.Credentials) (*transport, error) {
	tlsConfig := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: c.Pool, Certificates: c.Certificates}
	dialer := &net.Dialer{Timeout: dialTimeout}
	t := &transport{
		user: c.CommonName(),
		http: &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: tlsConfig.Clone(), IdleConnTimeout: idleTimeout},
	}
	dial := dialer.DialContext
	tlsConfig.NextProtos = []string{http2.NextProtoTLS}
	if secure {
		dial = (&tls.Dialer{NetDialer: dialer, Config: tlsConfig}).DialContext
	}
	// The flow-control window can be set only through a net/http transport.
	var err error
	t.grpc, err = http2.ConfigureTransports(&http.Transport{HTTP2: &http.HTTP2Config{
		MaxReceiveBufferPerStream: streamWindow, MaxReadFrameSize: streamWindow,
		SendPingTimeout: pingAfter, PingTimeout: pingTimeout,
	}})
	if err != nil {
		return nil, err
	}
	t.grpc.ConnPool, t.grpc.AllowHTTP, t.grpc.DisableCompression, t.grpc.IdleConnTimeout = nil, true, true, idleTimeout
	t.grpc.DialTLSContext = func(ctx context.Context, network, address string, _ *tls.Config) (net.Conn, error) {
		// Other requests wait for the same connection, so canceling this request must not cancel the dial.
		conn, err := dial(context.WithoutCancel(ctx), network, address)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNotSent, err)
		}
		return &smallFrames{Conn: conn}, nil
	}
	return t, nil
}

// smallFrames lowers the maximum frame size in the server's first SETTINGS frame. The transport keeps a buffer of that
// size for each open watch, which with etcd's setting is 512 KiB.
type smallFrames struct {
	net.Conn
	reader io.Reader
}

func (c *smallFrames) Read(p []byte) (int, error) {
	if c.reader == nil {
		frame, err := readSettings(c.Conn)
		if err != nil {
			return 0, err
		}
		c.reader = io.MultiReader(bytes.NewReader(frame), c.Conn)
	}
	return c.reader.Read(p)
}

func readSettings(r io.Reader) ([]byte, error) {
	var frame bytes.Buffer
	header, err := http2.ReadFrameHeader(io.TeeReader(r, &frame))
	if err != nil || header.Type != http2.FrameSettings {
		return frame.Bytes(), err
	}
	if _, err := io.CopyN(&frame, r, int64(header.Length)); err != nil {
		return nil, err
	}
	for s := frame.Bytes()[frameHeaderSize:]; len(s) >= settingSize; s = s[settingSize:] {
		if http2.SettingID(binary.BigEndian.Uint16(s)) == http2.SettingMaxFrameSize {
			binary.BigEndian.PutUint32(s[2:], smallestFrameSize)
		}
	}
	return frame.Bytes(), nil
}
