package backend

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"
)

const (
	// connectWait is how long a request waits if no member is connected.
	connectWait  = 2 * time.Second
	statusMethod = "/etcdserverpb.Maintenance/Status"
)

// Affinity keeps a client connection on one member of each cluster while that is healthy, so that the client's
// serializable reads see its own writes.
type Affinity struct{ members sync.Map } // by *Cluster

// pick returns a healthy member or, without one, any that is connected. The affinity may be nil.
func (c *Cluster) pick(ctx context.Context, method string, affinity *Affinity) (*member, *transport, error) {
	if m, t := c.tryPick(method, affinity); m != nil {
		return m, t, nil
	}
	for timeout := time.After(connectWait); ; {
		c.mu.Lock()
		probed := c.probed
		c.mu.Unlock()
		if m, t := c.tryPick(method, affinity); m != nil {
			return m, t, nil
		}
		select {
		case <-probed:
		case <-timeout:
			return nil, nil, ErrNoMember
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
	}
}

func (c *Cluster) tryPick(method string, affinity *Affinity) (*member, *transport) {
	members, first := c.order(method, affinity)
	for _, needHealth := range []bool{true, false} {
		for i := range members {
			m := members[(first+i)%len(members)]
			if v := m.probeResult.Load(); v.transport != nil && (!needHealth || v.err == nil) {
				return m, v.transport
			}
		}
	}
	return nil, nil
}

// order returns the members and the index of the one to try first.
func (c *Cluster) order(method string, affinity *Affinity) ([]*member, int) {
	members := *c.members.Load()
	switch method {
	case statusMethod:
		// kube-apiserver enables features by the version of each endpoint, and any member may serve its watches. Among
		// equal versions the leader comes first, because etcdctl move-leader looks for it this way.
		return slices.SortedStableFunc(slices.Values(members), func(a, b *member) int {
			return slices.Compare(a.statusRank(), b.statusRank())
		}), 0
	case "/etcdserverpb.Maintenance/MoveLeader":
		return members, max(0, slices.IndexFunc(members, (*member).leads))
	case "/etcdserverpb.Auth/AuthEnable":
		for _, m := range members {
			m.authEnableAt.Store(new(time.Now()))
		}
	}
	return members, c.preferred(members, affinity)
}

// preferred returns the index of a connection's member. If that is not healthy, it assigns another round-robin.
func (c *Cluster) preferred(members []*member, affinity *Affinity) int {
	if affinity == nil {
		return 0
	}
	for {
		last, _ := affinity.members.LoadOrStore(c, (*member)(nil))
		if i := slices.Index(members, last.(*member)); i >= 0 && members[i].healthy() {
			return i
		}
		healthy := slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return !m.healthy() })
		if len(healthy) == 0 {
			return max(0, slices.Index(members, last.(*member)))
		}
		affinity.members.CompareAndSwap(c, last, healthy[int(c.roundRobin.Add(1)%math.MaxInt16)%len(healthy)])
	}
}

func (m *member) healthy() bool { return m.probeResult.Load().err == nil }

// statusRank returns a sort key: the member's major, minor and patch version, then 0 for the leader and 1 otherwise.
func (m *member) statusRank() []int {
	v := []int{0, 0, 0, 1}
	if s := m.probeResult.Load().status; s != nil {
		_, _ = fmt.Sscanf(s.Version, "%d.%d.%d", &v[0], &v[1], &v[2]) // An unknown version sorts first.
	}
	if m.leads() {
		v[3] = 0
	}
	return v
}

func (m *member) leads() bool {
	s := m.probeResult.Load().status
	return s != nil && s.Leader == s.Header.GetMemberId()
}
