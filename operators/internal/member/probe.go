// Package member probes and restarts the members of every etcd cluster that the master-operator deals with.
package member

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

const (
	// User is the name in the operator's client certificates, which exist only in memory.
	User = "metapilot-operator"
	// certificateValidity outlasts the longest request.
	certificateValidity = time.Hour
	// readTimeout lets a linearizable read outlast a leader election.
	readTimeout       = 3 * time.Second
	statusTimeout     = 2 * time.Second
	moveLeaderTimeout = 10 * time.Second
	maxMetricsBytes   = 16 << 20
)

// Access reaches the members of one cluster.
type Access struct {
	Credentials etcdaccess.Credentials
	// Dialer optionally replaces the network dialer.
	Dialer etcdaccess.Dialer
}

// AccessTo loads the operator's credentials for a cluster. The errors are those of etcdaccess.LoadCredentials.
func AccessTo(ctx context.Context, secrets client.Reader, t etcdaccess.Target, dialer etcdaccess.Dialer) (Access, error) {
	credentials, err := etcdaccess.LoadCredentials(ctx, secrets, t, User, certificateValidity)
	return Access{credentials, dialer}, err
}

// Connect returns a client, which the caller closes.
func (a Access) Connect(ctx context.Context, endpoints ...string) (*clientv3.Client, error) {
	return etcdaccess.Connect(a.Credentials, endpoints, etcdaccess.WithDialer(a.Dialer), etcdaccess.WithContext(ctx))
}

// State is what a member reports.
type State struct {
	plan.Probe
	RaftIndex uint64
	Learner   bool
}

// Leads reports whether the member is the leader.
func (s State) Leads() bool { return s.LeaderID != 0 && s.LeaderID == s.MemberID }

// Probe queries endpoints at the same time, each with a linearizable read and then for its status. A member is healthy
// if it is Linearized; one that does not respond has an Error.
func (a Access) Probe(ctx context.Context, endpoints []string) []State {
	states := make([]State, len(endpoints))
	var probes sync.WaitGroup
	for i, endpoint := range endpoints {
		probes.Go(func() {
			var err error
			if states[i], err = a.probe(ctx, endpoint); err != nil {
				states[i] = State{Error: DescribeError(err)}
			}
			states[i].Endpoint = endpoint
		})
	}
	probes.Wait()
	return states
}

// probe uses the gRPC stubs, which share one connection and fail at once with the cause if it is refused.
func (a Access) probe(ctx context.Context, endpoint string) (State, error) {
	c, done, err := prober.Connect(ctx, endpoint, func() (*clientv3.Client, func(), error) {
		c, err := a.Connect(ctx, endpoint)
		return c, func() { c.Close() }, err
	})
	if err != nil {
		return State{}, err
	}
	defer done()
	s, timedOut, err := readState(ctx, c.ActiveConnection())
	// The timeout includes connecting, and any time that this process waited for CPU. A member without quorum soon has no
	// leader, so one that has a leader is read again before it is reported.
	if timedOut && err == nil && s.LeaderID != 0 {
		s, _, err = readState(ctx, c.ActiveConnection())
	}
	return s, err
}

// readState makes a linearizable read, and then reads the status. It also reports whether the first of the two timed out.
func readState(ctx context.Context, connection *grpc.ClientConn) (s State, timedOut bool, err error) {
	readCtx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	read, readErr := etcdserverpb.NewKVClient(connection).
		Range(readCtx, &etcdserverpb.RangeRequest{Key: []byte("health"), CountOnly: true})
	if errors.Is(rpctypes.Error(readErr), rpctypes.ErrUserEmpty) {
		return State{}, false, errors.New("authentication is enabled; add username and password to the Secret")
	}
	s, err = readStatus(ctx, connection)
	// etcd checks permissions after it has linearized. A load balancer may send the two requests to different members.
	s.Linearized = len(s.Members) > 0 && (errors.Is(rpctypes.Error(readErr), rpctypes.ErrPermissionDenied) ||
		readErr == nil && read.Header.MemberId == s.MemberID)
	return s, status.Code(readErr) == codes.DeadlineExceeded, err
}

// Status reads a member's local state, which needs no quorum.
func (a Access) Status(ctx context.Context, endpoint string) (State, error) {
	c, err := a.Connect(ctx, endpoint)
	if err != nil {
		return State{}, err
	}
	defer c.Close()
	return readStatus(ctx, c.ActiveConnection())
}

// readStatus reads a member's status. It takes the alarms from there, because listing them writes to the raft log.
func readStatus(ctx context.Context, connection *grpc.ClientConn) (State, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	st, err := etcdserverpb.NewMaintenanceClient(connection).Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return State{}, err
	}
	s := State{RaftIndex: st.RaftIndex, Learner: st.IsLearner,
		ClusterID: st.Header.ClusterId, MemberID: st.Header.MemberId, LeaderID: st.Leader, Revision: st.Header.Revision,
		AppliedIndex: st.RaftAppliedIndex, Version: st.Version, Size: st.DbSize, SizeInUse: st.DbSizeInUse,
		Quota: st.DbSizeQuota, Alarms: parseAlarms(st.Errors)}
	if st.IsLearner { // A learner does not list members.
		return s, nil
	}
	list, err := etcdserverpb.NewClusterClient(connection).MemberList(ctx, &etcdserverpb.MemberListRequest{})
	for _, m := range list.GetMembers() {
		s.Members = append(s.Members, plan.Member{
			ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, Learner: m.IsLearner,
		})
	}
	return s, err
}

// alarmPattern matches an alarm among a status's errors. A member ID of 0 is left out.
var alarmPattern = regexp.MustCompile(`(?:memberID:\s*(\d+)\s+)?alarm:\s*([A-Z]+)`)

func parseAlarms(problems []string) []plan.Alarm {
	var alarms []plan.Alarm
	for _, problem := range slices.Sorted(slices.Values(problems)) {
		if match := alarmPattern.FindStringSubmatch(problem); match != nil {
			id, _ := strconv.ParseUint(match[1], 10, 64)
			alarms = append(alarms, plan.Alarm{MemberID: id, Type: match[2]})
		}
	}
	return alarms
}

// Metrics returns those of the named metrics without labels that a member serves. It is empty after a failure.
func (a Access) Metrics(ctx context.Context, baseURL string, names ...string) map[string]float64 {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	tlsConfig, tlsErr := a.Credentials.TLSConfig()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, baseURL+"/metrics", nil)
	if err != nil || tlsErr != nil {
		return nil
	}
	transport := &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true}
	if a.Dialer != nil {
		transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) { return a.Dialer(ctx, address) }
	}
	response, err := transport.RoundTrip(request) // Unlike a client, this follows no redirect to an unlisted address.
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	values := map[string]float64{}
	for lines := bufio.NewScanner(io.LimitReader(response.Body, maxMetricsBytes)); lines.Scan(); {
		if name, value, _ := strings.Cut(lines.Text(), " "); slices.Contains(names, name) {
			values[name], _ = strconv.ParseFloat(value, 64) // Zero if it is not a number.
		}
	}
	return values
}

// errorNoise matches gRPC's prefixes, and the parts of connection errors that differ between attempts.
var errorNoise = regexp.MustCompile(`^transport: (Error while dialing: )?|\S+:\d+->|current time \S+ `)

// DescribeError returns the same text for the same cause, because a new message causes a status write.
func DescribeError(err error) string {
	if errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
		return "the request timed out"
	}
	message := status.Convert(err).Message()
	cause, _ := strconv.Unquote(strings.TrimPrefix(message, "connection error: desc = ")) // "" for any other error
	return errorNoise.ReplaceAllString(cmp.Or(cause, message), "")
}
