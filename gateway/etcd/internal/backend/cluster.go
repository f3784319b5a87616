// Package backend keeps connections to the members of an etcd cluster, probes them, and picks one for each request.
package backend

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/gateway/etcd/internal/certs"
	"github.com/metapilot/metapilot/gateway/etcd/internal/h2"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
)

// connectWait is how long a request waits if no member is connected.
const connectWait = 2 * time.Second

// ErrNoMember means that a request was not sent, because no member is connected.
var ErrNoMember = errors.New("no etcd member is reachable")

// Cluster is the members of one etcd cluster.
type Cluster struct {
	files   *certs.Files
	members atomic.Pointer[[]*member]
	turn    atomic.Uint32

	mu     sync.Mutex
	probed chan struct{} // closed and replaced after each probe
}

// New returns a cluster without members.
func New(files *certs.Files) *Cluster {
	c := &Cluster{files: files, probed: make(chan struct{})}
	c.members.Store(&[]*member{})
	return c
}

// SetEndpoints connects to new members, and lets the requests to former ones finish. The endpoints are valid URLs, and
// calls do not overlap.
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
		m := &member{url: u, files: c.files, stop: stop}
		m.view.Store(&view{err: errors.New("it has not been probed yet")})
		next = append(next, m)
		go m.run(ctx, c.announce)
	}
	c.members.Store(&next)
}

func (c *Cluster) announce() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.probed)
	c.probed = make(chan struct{})
}

// Open starts a request on a healthy member or, without one, on any that is connected. The user is the common name of
// the client's certificate.
func (c *Cluster) Open(ctx context.Context, headers h2.Headers, user string) (*h2.Stream, error) {
	if s := c.tryOpen(headers, user); s != nil {
		return s, nil
	}
	for timeout := time.After(connectWait); ; {
		c.mu.Lock()
		probed := c.probed
		c.mu.Unlock()
		if s := c.tryOpen(headers, user); s != nil {
			return s, nil
		}
		select {
		case <-probed:
		case <-timeout:
			return nil, ErrNoMember
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (c *Cluster) tryOpen(headers h2.Headers, user string) *h2.Stream {
	members, first := c.order(headers.Get(":path"))
	for _, needHealth := range []bool{true, false} {
		for i := range members {
			if m := members[(first+i)%len(members)]; !needHealth || m.view.Load().err == nil {
				if s, err := m.open(headers, user); err == nil {
					return s
				}
			}
		}
	}
	return nil
}

// order returns the members and the index of the one to try first.
func (c *Cluster) order(method string) ([]*member, int) {
	members := *c.members.Load()
	switch method {
	case "/etcdserverpb.Maintenance/Status":
		// kube-apiserver enables features by the version of each endpoint, and any member may serve its watches.
		return slices.SortedStableFunc(slices.Values(members), func(a, b *member) int {
			return slices.Compare(a.version(), b.version())
		}), 0
	case "/etcdserverpb.Maintenance/MoveLeader":
		return members, max(0, slices.IndexFunc(members, (*member).leads))
	case "/etcdserverpb.Auth/AuthEnable":
		for _, m := range members {
			m.authOff.Store(false)
		}
	}
	return members, int(c.turn.Add(1) % math.MaxInt16)
}

func (m *member) version() []int {
	v := make([]int, 3)
	if s := m.view.Load().status; s != nil {
		_, _ = fmt.Sscanf(s.Version, "%d.%d.%d", &v[0], &v[1], &v[2]) // An unknown version sorts first.
	}
	return v
}

func (m *member) leads() bool {
	s := m.view.Load().status
	return s != nil && s.Leader == s.Header.GetMemberId()
}

// Caller is a client on whose behalf the gateway makes a request.
type Caller struct {
	Headers h2.Headers
	// User is the common name of the client's certificate.
	User string
}

// Call makes a request with the permissions of a client.
func (c *Cluster) Call(ctx context.Context, method string, caller Caller, request, reply wire.Message) error {
	var metadata h2.Headers
	for _, name := range []string{"token", "authorization"} {
		if token := caller.Headers.Get(name); token != "" {
			metadata = metadata.With(name, token)
		}
	}
	for _, m := range *c.members.Load() {
		if v := m.view.Load(); v.err == nil && v.conn.Usable() {
			return m.call(ctx, v.conn, method, m.withoutOwnUser(v, metadata, caller.User), request, reply)
		}
	}
	return ErrNoMember
}

// Health returns the number of healthy members, and what is wrong with the others.
func (c *Cluster) Health() (healthy int, problems string) {
	var all []string
	for _, m := range *c.members.Load() {
		if err := m.view.Load().err; err != nil {
			all = append(all, m.url.Host+": "+err.Error())
		} else {
			healthy++
		}
	}
	return healthy, strings.Join(all, "; ")
}

// QuotaUsed returns the highest share of the quota, from 0 to 1, that a member has in use, and whether it is known.
// The given quota is for members that do not report theirs.
func (c *Cluster) QuotaUsed(quota int64) (share float64, known bool) {
	for _, m := range *c.members.Load() {
		if s := m.view.Load().status; s != nil {
			limit := quota
			if s.DbSizeQuota > 0 {
				limit = s.DbSizeQuota
			}
			share, known = max(share, float64(s.DbSizeInUse)/float64(limit)), true
		}
	}
	return share, known
}
