package backend

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/url"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
	"github.com/metapilot/metapilot/gateway/etcd/internal/h2"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	probeInterval = time.Second
	probeTimeout  = 3 * time.Second
	// redialInterval follows a probe that has failed.
	redialInterval = 250 * time.Millisecond
	// authInterval is how often a gateway whose certificate names a user checks whether etcd has auth enabled.
	authInterval = 10 * time.Second
	maxOwnReply  = 1 << 20

	// anonymousHeader makes etcd ignore the common name of the connection's certificate, as it does for its own HTTP
	// gateway. etcd logs a warning each time.
	anonymousHeader = "grpcgateway-accept"
)

// view is what the last probe of a member has found.
type view struct {
	conn   *h2.Conn
	user   string // the common name of the connection's certificate
	status *pb.StatusResponse
	err    error
}

// member is an etcd member with one connection, which all clients share.
type member struct {
	url   *url.URL
	files *certs.Files
	stop  context.CancelFunc
	view  atomic.Pointer[view]
	// authOff is true while etcd is known to have auth disabled.
	authOff atomic.Bool

	// Only run uses these.
	token                 string
	authChecked, loggedIn time.Time
}

func (m *member) run(ctx context.Context, changed func()) {
	for ctx.Err() == nil {
		v := m.probe(ctx)
		m.view.Store(v)
		changed()
		wait, lost := redialInterval, (<-chan struct{})(nil)
		if v.err == nil {
			wait, lost = probeInterval, v.conn.Done()
		}
		select {
		case <-ctx.Done():
		case <-lost:
		case <-time.After(wait):
		}
	}
	if conn := m.view.Load().conn; conn != nil {
		conn.Drain()
	}
}

func (m *member) probe(ctx context.Context) *view {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	v := *m.view.Load()
	credentials, err := m.files.Load()
	if err == nil && (v.conn == nil || !v.conn.Usable()) {
		v.user = credentials.CommonName()
		v.conn, err = m.dial(ctx, credentials)
	}
	if err != nil {
		return &view{err: err}
	}
	v.status, v.err = m.status(ctx, v.conn, credentials)
	if v.err == nil && v.user != "" && time.Since(m.authChecked) > authInterval {
		request := &pb.RangeRequest{Key: []byte("health"), Serializable: true}
		err := m.call(ctx, v.conn, "/etcdserverpb.KV/Range", h2.Headers{}.With(anonymousHeader, "*/*"), request, &pb.RangeResponse{})
		m.authOff.Store(err == nil)
		m.authChecked = time.Now()
	}
	return &v
}

func (m *member) dial(ctx context.Context, c *certs.Credentials) (*h2.Conn, error) {
	dial := (&net.Dialer{}).DialContext
	if m.url.Scheme == "https" {
		dial = (&tls.Dialer{Config: &tls.Config{
			MinVersion: tls.VersionTLS12, RootCAs: c.Pool, Certificates: c.Certificates, NextProtos: []string{"h2"},
		}}).DialContext
	}
	socket, err := dial(ctx, "tcp", m.url.Host)
	if err != nil {
		return nil, err
	}
	return h2.NewClient(socket), nil
}

// status returns no status and no error for a member that responds, but denies the gateway's own requests.
func (m *member) status(ctx context.Context, conn *h2.Conn, c *certs.Credentials) (*pb.StatusResponse, error) {
	var metadata h2.Headers
	if m.token != "" {
		metadata = metadata.With("token", m.token)
	}
	reply := &pb.StatusResponse{}
	err := m.call(ctx, conn, "/etcdserverpb.Maintenance/Status", metadata, &pb.StatusRequest{}, reply)
	switch {
	case denied(err):
		m.logIn(ctx, conn, c)
		return nil, nil
	case err != nil:
		return nil, err
	case reply.IsLearner:
		return reply, errors.New("it is a learner")
	case reply.Leader == 0:
		return reply, errors.New("it has no leader")
	}
	return reply, nil
}

// denied reports whether etcd has responded with an error of its auth store. Status returns those as Unknown.
func denied(err error) bool {
	s, fromEtcd := status.FromError(err)
	code := s.Code()
	return fromEtcd && (code == codes.Unknown || code == codes.InvalidArgument || code == codes.PermissionDenied ||
		code == codes.Unauthenticated)
}

func (m *member) logIn(ctx context.Context, conn *h2.Conn, c *certs.Credentials) {
	if c.Username == "" || time.Since(m.loggedIn) < authInterval { // Checking a password is expensive for etcd.
		return
	}
	request, reply := &pb.AuthenticateRequest{Name: c.Username, Password: c.Password}, &pb.AuthenticateResponse{}
	_ = m.call(ctx, conn, "/etcdserverpb.Auth/Authenticate", nil, request, reply) // The next probe is denied again.
	m.token, m.loggedIn = reply.Token, time.Now()
}

// call makes a request of the gateway's own.
func (m *member) call(
	ctx context.Context, conn *h2.Conn, method string, metadata h2.Headers, request, reply wire.Message,
) error {
	s, err := conn.Open(append(h2.Headers{
		{Name: ":method", Value: "POST"}, {Name: ":scheme", Value: m.url.Scheme}, {Name: ":path", Value: method},
		{Name: ":authority", Value: m.url.Host}, {Name: "content-type", Value: "application/grpc"},
		{Name: "te", Value: "trailers"}, {Name: "user-agent", Value: "etcd-gateway"},
	}, metadata...))
	if err != nil {
		return err
	}
	defer s.Close()
	defer context.AfterFunc(ctx, s.Close)()
	_ = s.Send(wire.Frame(request), true) // Reading reports why it failed.
	body, err := io.ReadAll(io.LimitReader(s, maxOwnReply))
	if ctx.Err() != nil {
		return errors.New("it did not respond in time")
	}
	if err != nil {
		return err
	}
	if s.Trailers().Get("grpc-status") == "" {
		return errors.New("it did not respond with gRPC")
	}
	if err := wire.Error(s.Trailers()); err != nil {
		return err
	}
	return reply.Unmarshal(body[min(len(body), wire.PrefixSize):])
}

// withoutOwnUser gives a client the identity of the gateway's certificate only if that is its own.
func (m *member) withoutOwnUser(v *view, headers h2.Headers, user string) h2.Headers {
	if v.user != "" && v.user != user && !m.authOff.Load() {
		return headers.With(anonymousHeader, "*/*")
	}
	return headers
}

// open forwards a client's headers.
func (m *member) open(headers h2.Headers, user string) (*h2.Stream, error) {
	v := m.view.Load()
	if v.conn == nil {
		return nil, h2.ErrRefused
	}
	return v.conn.Open(m.withoutOwnUser(v, headers, user))
}
