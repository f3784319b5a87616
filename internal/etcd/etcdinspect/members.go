package etcdinspect

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// member has a client for one endpoint. Requests use its gRPC connection directly, because clientv3 waits for a
// connection and then reports a timeout instead of the cause.
type member struct {
	check.Member
	endpoint string
	client   *clientv3.Client
	// listed is true once the member has been found in etcd's member list.
	listed bool
	// chain is the certificate that the member serves, with its CAs.
	chain      []*x509.Certificate
	chainError error
}

// discover connects to the endpoints and matches them with etcd's member list. It returns "" or why listing failed.
func (c *collection) discover(ctx context.Context) string {
	for _, endpoint := range c.target.Endpoints() {
		c.members = append(c.members, &member{endpoint: endpoint, Name: c.nameOf(endpoint)})
	}
	eachMember(c.members, func(m *member) { c.connect(ctx, m) })
	c.dropDuplicates()
	list, err := c.memberList(ctx)
	if err != nil {
		return "cannot list the members: " + describe(err)
	}
	unmatched := slices.DeleteFunc(list, c.identify)
	unidentified := slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return m.listed || m.Error == "" })
	if c.target.Imported && len(unmatched) <= len(unidentified) {
		return "" // The unmatched members are presumably behind the unreachable endpoints.
	}
	for _, other := range unmatched {
		c.members = append(c.members, c.otherMember(ctx, other))
	}
	return ""
}

func (c *collection) nameOf(endpoint string) string {
	if i := slices.Index(c.target.ClientURLs(etcdnames.MaxMembers), endpoint); i >= 0 && !c.target.Imported {
		return c.target.PodName(int32(i))
	}
	return endpoint
}

// dropDuplicates keeps one of the endpoints that reach the same member, so that it is not compared with itself.
func (c *collection) dropDuplicates() {
	seen := map[[2]uint64]bool{}
	c.members = slices.DeleteFunc(c.members, func(m *member) bool {
		id := [2]uint64{m.ClusterID, m.ID}
		duplicate := m.Error == "" && seen[id]
		seen[id] = true
		if duplicate {
			m.client.Close()
		}
		return duplicate
	})
}

func (c *collection) memberList(ctx context.Context) ([]*etcdserverpb.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	m := c.memberToRead()
	if m == nil {
		return nil, errNoMember
	}
	response, err := etcdserverpb.NewClusterClient(m.client.ActiveConnection()).
		MemberList(ctx, &etcdserverpb.MemberListRequest{})
	return response.GetMembers(), err
}

// identify copies an entry of the member list to the matching endpoint, and reports whether there is one.
func (c *collection) identify(entry *etcdserverpb.Member) bool {
	i := slices.IndexFunc(c.members, func(m *member) bool {
		if m.Error == "" {
			return m.ID == entry.ID
		}
		return m.Name == entry.Name || slices.Contains(entry.ClientURLs, m.endpoint)
	})
	if i < 0 {
		return false
	}
	m := c.members[i]
	m.listed, m.ID, m.Learner = true, entry.ID, entry.IsLearner
	nameTaken := slices.ContainsFunc(c.members, func(other *member) bool { return other.Name == entry.Name })
	if c.target.Imported && entry.Name != "" && !nameTaken {
		m.Name = entry.Name
	}
	return true
}

// otherMember describes a member that no endpoint reaches. The URLs that it advertises are never dialed.
func (c *collection) otherMember(ctx context.Context, entry *etcdserverpb.Member) *member {
	m := &member{Name: entry.Name, ID: entry.ID, Learner: entry.IsLearner}
	switch ordinal, ours := c.target.Ordinal(entry.Name); {
	case entry.Name == "":
		m.Name, m.Error = fmt.Sprintf("%x", entry.ID), "it has been added, but has not started"
	case c.target.Imported:
		m.Unlisted, m.Error = true, "it has no endpoint"
	case ours:
		m.endpoint = c.target.ClientURL(ordinal)
		c.connect(ctx, m)
	default:
		m.Error = "it is not a pod of the cluster's StatefulSet"
	}
	return m
}

func (c *collection) connect(ctx context.Context, m *member) {
	var err error
	m.client, err = etcdaccess.Connect(c.credentials, []string{m.endpoint},
		etcdaccess.WithDialer(c.Dial), etcdaccess.WithContext(ctx))
	if err == nil {
		err = m.readStatus(ctx)
	}
	if err != nil {
		m.Error = describe(err)
	} else if !m.Learner {
		m.ReadError = m.linearizableRead(ctx)
	}
}

func (c *collection) disconnect() {
	for _, m := range c.members {
		if m.client != nil {
			m.client.Close()
		}
	}
}

func (c *collection) responding() []*member {
	return slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return m.Error != "" })
}

var errNoMember = errors.New("no voting member responds")

// memberToRead returns the member to read data from, or nil. It prefers a healthy follower, to spare the leader.
func (c *collection) memberToRead() *member {
	voters := slices.DeleteFunc(c.responding(), func(m *member) bool { return m.Learner })
	for _, suitable := range []func(*member) bool{
		func(m *member) bool { return m.ReadError == "" && !m.Leader },
		func(m *member) bool { return m.ReadError == "" },
		func(*member) bool { return true },
	} {
		if i := slices.IndexFunc(voters, suitable); i >= 0 {
			return voters[i]
		}
	}
	return nil
}

// alarmText matches an alarm among the errors of a status. Unlike AlarmList, a status needs no quorum and adds no entry
// to the raft log.
var alarmText = regexp.MustCompile(`(?:memberID:(\d+)\s+)?alarm:(\w+)`)

func (m *member) readStatus(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := etcdserverpb.NewMaintenanceClient(m.client.ActiveConnection()).Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return err
	}
	m.ID, m.ClusterID, m.Revision = s.Header.GetMemberId(), s.Header.GetClusterId(), s.Header.GetRevision()
	m.Version, m.Learner, m.Leader = s.Version, s.IsLearner, s.Leader == m.ID
	m.RaftIndex, m.AppliedIndex = s.RaftIndex, s.RaftAppliedIndex
	m.DBSize, m.DBSizeInUse, m.Quota = s.DbSize, s.DbSizeInUse, s.DbSizeQuota
	m.Alarms = nil
	for _, text := range s.Errors {
		if match := alarmText.FindStringSubmatch(text); match != nil {
			id, _ := strconv.ParseUint(match[1], 10, 64) // etcd omits the ID 0, which stands for the whole cluster.
			m.Alarms = append(m.Alarms, check.Alarm{MemberID: id, Type: match[2]})
		}
	}
	return nil
}

func (m *member) readAgain(ctx context.Context) {
	before := m.Member
	if err := m.readStatus(ctx); err != nil {
		m.Error = describe(err)
		return
	}
	m.Idle = m.Revision == before.Revision && m.AppliedIndex == before.AppliedIndex
}

// linearizableRead returns why the read failed. etcd checks permissions after it has reached a quorum, so a denial
// counts as success.
func (m *member) linearizableRead(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := etcdserverpb.NewKVClient(m.client.ActiveConnection()).
		Range(ctx, &etcdserverpb.RangeRequest{Key: []byte("health"), CountOnly: true})
	if err == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrPermissionDenied) {
		return ""
	}
	return "a linearizable read failed: " + describe(err)
}

// describe returns the message of an error without gRPC's preamble.
func describe(err error) string { return status.Convert(err).Message() }
