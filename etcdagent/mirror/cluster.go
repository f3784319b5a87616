package mirror

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/etcdagent/internal/mounted"
	"github.com/metapilot/metapilot/etcdagent/internal/source"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	requestTimeout  = 10 * time.Second
	maxMetricsBytes = 16 << 20
)

var errCompacted = errors.New("the revision has been compacted")

// cluster is the source or the target. One goroutine uses it.
type cluster struct {
	agentapi.Etcd
	role, unreachableReason string
	// current selects the endpoint.
	current int
}

func sourceCluster(e agentapi.Etcd) *cluster {
	return &cluster{Etcd: e, role: "source", unreachableReason: agentapi.ReasonSourceUnreachable}
}

func targetCluster(e agentapi.Etcd) *cluster {
	return &cluster{Etcd: e, role: "target", unreachableReason: agentapi.ReasonMirrorTargetUnreachable}
}

// member is a connection to one member. A balanced one would keep failing while any member is cut off.
type member struct {
	*source.Member
	cluster  *cluster
	endpoint string
	kv       pb.KVClient
	leases   pb.LeaseClient
}

// connect returns a member that has served a linearizable read, and the result of that read.
func (c *cluster) connect(ctx context.Context) (m *member, mark source.Mark, err error) {
	for range c.Endpoints {
		if m, err = c.dial(ctx); err == nil {
			if mark, err = m.mark(ctx); err == nil {
				return m, mark, nil
			}
			m.Close()
		}
		if ctx.Err() != nil {
			break
		}
		c.current = (c.current + 1) % len(c.Endpoints)
	}
	return nil, source.Mark{}, err
}

// dial opens another connection to the member that connect has chosen.
func (c *cluster) dial(ctx context.Context) (*member, error) {
	m := &member{cluster: c, endpoint: c.Endpoints[c.current]}
	var err error
	if m.Member, err = source.Connect(ctx, m.endpoint, c.CredentialsDir); err != nil {
		return nil, c.attribute(err)
	}
	m.kv, m.leases = pb.NewKVClient(m.Conn()), pb.NewLeaseClient(m.Conn())
	return m, nil
}

// attribute adds to an error of package source which cluster it is about.
func (c *cluster) attribute(err error) error {
	refusal := agentapi.AsRefusal(err)
	switch {
	case refusal == nil:
		return nil
	case refusal.Reason == agentapi.ReasonEtcdUnreachable:
		return agentapi.Refuse(c.unreachableReason, "the %s is unreachable: %s", c.role, refusal.Message)
	}
	return agentapi.Refuse(refusal.Reason, "the %s: %s", c.role, refusal.Message)
}

func (m *member) mark(ctx context.Context) (source.Mark, error) {
	mark, err := m.Mark(ctx)
	return mark, m.cluster.attribute(err)
}

// call makes one request with a timeout, and names its error.
func call[Request, Response, Option any](
	ctx context.Context, m *member, doing string,
	method func(context.Context, Request, ...Option) (Response, error), request Request,
) (Response, error) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), requestTimeout)
	defer cancel()
	response, err := method(ctx, request)
	return response, m.named(doing, err)
}

// named turns an error of etcd into a Refusal with a remedy. errors.Is still finds etcd's error.
func (m *member) named(doing string, err error) error {
	if err == nil {
		return nil
	}
	cause, code := rpctypes.Error(err), status.Code(err)
	reason, remedy := agentapi.ReasonFailed, ""
	switch {
	case errors.Is(cause, rpctypes.ErrCompacted):
		return errCompacted
	case errors.Is(cause, rpctypes.ErrNoSpace):
		reason, remedy = agentapi.ReasonInsufficientQuota, "; raise its --quota-backend-bytes"
	case errors.Is(cause, rpctypes.ErrRequestTooLarge), errors.Is(cause, rpctypes.ErrTooManyOps):
		reason, remedy = agentapi.ReasonInvalidConfig, "; raise its --max-request-bytes and --max-txn-ops above the source's"
	case code == codes.PermissionDenied, code == codes.Unauthenticated:
		reason, remedy = agentapi.ReasonAccessDenied, "; a mirror needs a user with the root role"
	case code == codes.Unavailable, code == codes.DeadlineExceeded:
		reason = m.cluster.unreachableReason
	}
	return errors.Join(agentapi.Refuse(reason, "%s the %s at %s: %v%s", doing, m.cluster.role, m.endpoint, cause, remedy), cause)
}

// scrape returns the values of metrics without labels, in the order of their names.
func scrape(ctx context.Context, baseURL, credentialsDir string, names ...string) ([]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	trust, tlsErr := mounted.TLS(credentialsDir)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, baseURL+agentapi.MetricsPath, nil)
	if err = errors.Join(tlsErr, err); err != nil {
		return nil, err
	}
	response, err := (&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	found := map[string]string{}
	for lines := bufio.NewScanner(io.LimitReader(response.Body, maxMetricsBytes)); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), " ")
		found[name] = value
	}
	values := make([]int64, len(names))
	for i, name := range names {
		value, err := strconv.ParseFloat(found[name], 64)
		if err != nil {
			return nil, fmt.Errorf("%s has no metric %s", baseURL, name)
		}
		values[i] = int64(value)
	}
	return values, nil
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
