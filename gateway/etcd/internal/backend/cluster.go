// Package backend keeps connections to the members of an etcd cluster, probes them, and picks one for each request.
package backend

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
)

// ErrNoMember means that a request was not sent, because no member is connected.
var ErrNoMember = errors.New("no etcd member is reachable")

// Cluster is the members of one etcd cluster.
type Cluster struct {
	files      *certs.Files
	members    atomic.Pointer[[]*member]
	roundRobin atomic.Uint32

	mu     sync.Mutex
	probed chan struct{} // closed and replaced after each probe
}

// New returns a cluster without members.
func New(files *certs.Files) *Cluster {
	c := &Cluster{files: files, probed: make(chan struct{})}
	c.members.Store(&[]*member{})
	return c
}

// SetEndpoints connects to new members, and lets the requests to removed ones finish. The endpoints must be valid URLs,
// and calls must not overlap.
func (c *Cluster) SetEndpoints(endpoints []string) {
	var next []*member
	for _, m := range *c.members.Load() {
		if slices.Contains(endpoints, m.url.String()) {
			next = append(next, m)
		} else {
			m.stop()
		}
	}
	for _, endpoint := range endpoints {
		u, err := url.Parse(endpoint)
		if err != nil || slices.ContainsFunc(next, func(m *member) bool { return *m.url == *u }) {
			continue
		}
		ctx, stop := context.WithCancel(context.Background())
		m := &member{url: u, files: c.files, stop: stop, lost: make(chan struct{}, 1)}
		m.probeResult.Store(&probeResult{err: errors.New("it has not been probed yet")})
		next = append(next, m)
		go m.run(ctx, c.notifyProbed)
	}
	c.members.Store(&next)
}

func (c *Cluster) notifyProbed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.probed)
	c.probed = make(chan struct{})
}

// Caller is a client on whose behalf the gateway makes a request.
type Caller struct {
	Headers http.Header
	// User is the common name of the client's certificate.
	User     string
	Affinity *Affinity
}

// Send forwards a client's call, and returns once a member has sent its headers.
func (c *Cluster) Send(ctx context.Context, method string, caller Caller, body io.Reader) (*http.Response, error) {
	m, t, err := c.pick(ctx, method, caller.Affinity)
	if err != nil {
		return nil, err
	}
	return m.send(ctx, t, method, m.withoutOwnUser(t, caller.Headers, caller.User), body)
}

// Call makes a request with the permissions of a client.
func (c *Cluster) Call(ctx context.Context, method string, caller Caller, request, reply proto.Message) error {
	metadata := http.Header{}
	for _, name := range []string{"Token", "Authorization"} {
		if token := caller.Headers.Get(name); token != "" {
			metadata.Set(name, token)
		}
	}
	m, t := c.tryPick(method, caller.Affinity)
	if m == nil || !m.healthy() {
		return ErrNoMember
	}
	return m.call(ctx, t, method, m.withoutOwnUser(t, metadata, caller.User), request, reply)
}

// CallAsGateway makes a request with the gateway's own credentials. It logs in each time, so it is for rare requests.
func (c *Cluster) CallAsGateway(ctx context.Context, method string, request, reply proto.Message) error {
	own, err := c.files.Load()
	if err != nil {
		return err
	}
	m, t, err := c.pick(ctx, method, nil)
	if err != nil {
		return err
	}
	metadata := http.Header{}
	if own.Username != "" {
		if token := m.authenticate(ctx, t, own); token != "" {
			metadata.Set("Token", token)
		}
	}
	return m.call(ctx, t, method, metadata, request, reply)
}

// Get requests a path of a member's HTTP server.
func (c *Cluster) Get(ctx context.Context, uri string) (*http.Response, error) {
	m, t, err := c.pick(ctx, "", nil)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.url.String()+uri, http.NoBody)
	if err != nil {
		return nil, err
	}
	return t.http.RoundTrip(request)
}

// Health returns the number of healthy members, and what is wrong with the others.
func (c *Cluster) Health() (healthy int, problems string) {
	var all []string
	for _, m := range *c.members.Load() {
		if err := m.probeResult.Load().err; err != nil {
			all = append(all, m.url.Host+": "+err.Error())
		} else {
			healthy++
		}
	}
	return healthy, strings.Join(all, "; ")
}

// QuotaUsed returns the highest share of the quota, from 0 to 1, that a member has in use, and whether it is known.
// The given quota is for members that do not report theirs. While no probe succeeds, the last sizes count, because
// writes are still forwarded.
func (c *Cluster) QuotaUsed(quota int64) (share float64, known bool) {
	members := *c.members.Load()
	anyHealthy := slices.ContainsFunc(members, (*member).healthy)
	for _, m := range members {
		result := m.probeResult.Load()
		s := result.status
		if s == nil && !anyHealthy {
			s = result.stale
		}
		if s != nil {
			limit := quota
			if s.DbSizeQuota > 0 {
				limit = s.DbSizeQuota
			}
			share, known = max(share, float64(s.DbSizeInUse)/float64(limit)), true
		}
	}
	return share, known
}
