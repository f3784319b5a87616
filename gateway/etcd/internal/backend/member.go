package backend

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

const (
	probeInterval = time.Second
	probeTimeout  = 3 * time.Second
	// redialInterval is the delay after a failed probe.
	redialInterval = 250 * time.Millisecond
	// authInterval is how often a gateway whose certificate names a user checks whether etcd has auth enabled.
	authInterval = 10 * time.Second
	maxOwnReply  = 1 << 20

	// anonymousHeader makes etcd ignore the common name of the connection's certificate, as it does for its own HTTP
	// gateway. etcd logs a warning each time.
	anonymousHeader = "Grpcgateway-Accept"
)

// probeResult is the state of a member at its last probe.
type probeResult struct {
	transport *transport // nil while the member cannot be reached
	status    *pb.StatusResponse
	err       error
	// stale is the last status of a member that can be reached, but whose probes fail, such as under overload.
	stale *pb.StatusResponse
}

// member is the connection to one etcd member. Its run goroutine probes the member's health.
type member struct {
	url         *url.URL
	files       *certs.Files
	stop        context.CancelFunc
	probeResult atomic.Pointer[probeResult]
	lost        chan struct{} // starts the next probe early
	// authOffAt is when the last check began, or nil unless it found auth disabled. authEnableAt is when a client last
	// asked to enable auth.
	authOffAt, authEnableAt atomic.Pointer[time.Time]

	// Only run uses these.
	transport             *transport
	credentials           *certs.Credentials
	token                 string
	authChecked, loggedIn time.Time
}

func (m *member) run(ctx context.Context, onProbed func()) {
	for ctx.Err() == nil {
		result := m.probe(ctx)
		m.probeResult.Store(result)
		onProbed()
		wait, lost := redialInterval, (<-chan struct{})(nil)
		if result.err == nil {
			wait, lost = probeInterval, m.lost
		}
		select {
		case <-ctx.Done():
		case <-lost:
		case <-time.After(wait):
		}
	}
}

func (m *member) probe(ctx context.Context) *probeResult {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if err := m.loadCredentials(); err != nil {
		return &probeResult{err: err}
	}
	result := &probeResult{transport: m.transport}
	result.status, result.err = m.status(ctx)
	if errors.Is(result.err, ErrNotSent) {
		return &probeResult{err: result.err}
	}
	if last := m.probeResult.Load(); result.err != nil {
		result.stale = cmp.Or(last.status, last.stale)
	}
	if result.err == nil && m.transport.user != "" && time.Since(m.authChecked) > authInterval {
		m.checkAuth(ctx)
	}
	return result
}

func (m *member) checkAuth(ctx context.Context) {
	m.authChecked = time.Now()
	request := &pb.RangeRequest{Key: []byte("health"), Serializable: true}
	if m.call(ctx, m.transport, "/etcdserverpb.KV/Range", http.Header{anonymousHeader: {"*/*"}}, request, &pb.RangeResponse{}) != nil {
		m.authOffAt.Store(nil)
		return
	}
	m.authOffAt.Store(new(m.authChecked))
}

// isAuthOff reports whether etcd is known to have auth disabled. A check soon after AuthEnable may have overtaken it.
func (m *member) isAuthOff() bool {
	off, enable := m.authOffAt.Load(), m.authEnableAt.Load()
	return off != nil && (enable == nil || off.Sub(*enable) > authInterval)
}

// loadCredentials replaces the transport when the files have changed. The old connections close once they are idle.
func (m *member) loadCredentials() error {
	credentials, err := m.files.Load()
	if err != nil || m.credentials != nil && (m.files == nil || m.credentials == credentials) {
		return err
	}
	t, err := newTransport(m.url.Scheme == "https", credentials)
	if err == nil {
		m.transport, m.credentials = t, credentials
	}
	return err
}

// status returns no status and no error for a member that responds, but denies the gateway's own requests.
func (m *member) status(ctx context.Context) (*pb.StatusResponse, error) {
	metadata := http.Header{}
	if m.token != "" {
		metadata.Set("Token", m.token)
	}
	reply := &pb.StatusResponse{}
	err := m.call(ctx, m.transport, statusMethod, metadata, &pb.StatusRequest{}, reply)
	switch {
	case denied(err):
		m.logIn(ctx)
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

func (m *member) logIn(ctx context.Context) {
	c := m.credentials
	if c.Username == "" || time.Since(m.loggedIn) < authInterval { // Checking a password is expensive for etcd.
		return
	}
	m.token, m.loggedIn = m.authenticate(ctx, m.transport, c), time.Now()
}

// authenticate returns no token if it fails. The next request is then denied, unless etcd has auth disabled.
func (m *member) authenticate(ctx context.Context, t *transport, c *certs.Credentials) (token string) {
	request, reply := &pb.AuthenticateRequest{Name: c.Username, Password: c.Password}, &pb.AuthenticateResponse{}
	_ = m.call(ctx, t, "/etcdserverpb.Auth/Authenticate", http.Header{}, request, reply)
	return reply.Token
}

// call makes a unary gRPC request that the gateway itself has built. It modifies metadata.
func (m *member) call(
	ctx context.Context, t *transport, method string, metadata http.Header, request, reply proto.Message,
) error {
	metadata.Set("Content-Type", wire.ContentType)
	metadata.Set("Te", "trailers")
	metadata.Set("User-Agent", "etcd-gateway")
	response, err := m.send(ctx, t, method, metadata, bytes.NewReader(wire.Frame(request)))
	var body []byte
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(io.LimitReader(response.Body, maxOwnReply))
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return errors.New("it did not respond in time")
	case err != nil:
		return err
	case len(body) == maxOwnReply:
		return fmt.Errorf("its response has %d bytes or more", maxOwnReply)
	}
	trailers, err := wire.TrailersOf(response)
	if err != nil {
		return err
	}
	if err := wire.Error(trailers); err != nil {
		return err
	}
	return proto.Unmarshal(body[min(len(body), wire.PrefixSize):], reply)
}

// send starts a gRPC call, and returns once the member has sent its headers.
func (m *member) send(
	ctx context.Context, t *transport, method string, headers http.Header, body io.Reader,
) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, m.url.String()+method, body)
	if err != nil {
		return nil, err
	}
	request.Header = headers
	response, err := t.grpc.RoundTrip(request)
	if errors.Is(err, ErrNotSent) {
		m.markUnreachable(err)
	}
	if err == nil && response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, fmt.Errorf("it did not respond with gRPC, but with %s", response.Status)
	}
	return response, err
}

// markUnreachable keeps requests away from the member until the next probe, and triggers that probe.
func (m *member) markUnreachable(err error) {
	m.probeResult.Store(&probeResult{err: err})
	select {
	case m.lost <- struct{}{}:
	default:
	}
}

// withoutOwnUser makes etcd ignore the user in the gateway's certificate, unless the client is that same user.
func (m *member) withoutOwnUser(t *transport, headers http.Header, user string) http.Header {
	if t.user != "" && t.user != user && !m.isAuthOff() {
		headers = headers.Clone()
		headers.Set(anonymousHeader, "*/*")
	}
	return headers
}
