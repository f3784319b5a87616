package etcdcluster

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

const (
	// readTimeout lets a linearizable read outlast a leader election.
	readTimeout   = 3 * time.Second
	statusTimeout = 2 * time.Second
	// hashTimeout allows for reading the whole database.
	hashTimeout = 2 * time.Minute
)

// probe queries all endpoints at the same time.
func (s *session) probe(ctx context.Context, o plan.Observed) []plan.Probe {
	if o.Unresolved != nil || s.cluster.Status.Lock != nil {
		return nil
	}
	var endpoints []string
	if s.target.Imported {
		endpoints = s.target.Endpoints()
	}
	for i, slot := range o.Workload.Slots {
		if slot.Pod != nil && !slot.Pod.RunningSince.IsZero() {
			endpoints = append(endpoints, s.target.ClientURL(int32(i)))
		}
	}
	probes := make([]plan.Probe, len(endpoints))
	var group sync.WaitGroup
	for i, endpoint := range endpoints {
		group.Go(func() {
			var err error
			if probes[i], err = s.probeEndpoint(ctx, endpoint); err != nil {
				probes[i] = plan.Probe{Endpoint: endpoint, Error: describeError(err)}
			}
		})
	}
	group.Wait()
	if s.hasInconsistentMember(o, probes) {
		s.addDigests(ctx, probes)
	} else {
		s.state.digests = digests{}
	}
	return probes
}

func (s *session) connect(ctx context.Context, endpoint string) (*clientv3.Client, error) {
	return etcdaccess.Connect(s.credentials, []string{endpoint}, etcdaccess.WithDialer(s.Dialer), etcdaccess.WithContext(ctx))
}

// probeEndpoint uses the gRPC stubs, which share one connection and fail at once with the cause if it is refused.
func (s *session) probeEndpoint(ctx context.Context, endpoint string) (plan.Probe, error) {
	c, err := s.connect(ctx, endpoint)
	if err != nil {
		return plan.Probe{}, err
	}
	defer c.Close()
	connection := c.ActiveConnection()
	read, readErr := linearizableRead(ctx, connection)
	if errors.Is(rpctypes.Error(readErr), rpctypes.ErrUserEmpty) {
		return plan.Probe{}, errors.New("authentication is enabled; add username and password to the Secret")
	}
	p, err := readStatus(ctx, connection)
	if err != nil {
		return p, err
	}
	// etcd checks permissions after it has linearized. A load balancer may send the two requests to different members.
	p.Endpoint = endpoint
	p.Linearized = errors.Is(rpctypes.Error(readErr), rpctypes.ErrPermissionDenied) ||
		(readErr == nil && read.Header.MemberId == p.MemberID)
	p.Linearized = p.Linearized && len(p.Members) > 0
	if p.Linearized && hasAlarm(p, plan.CorruptAlarm) && !s.target.Imported {
		p.Digest = readDigest(ctx, connection)
	}
	if p.Quota == 0 && hasAlarm(p, plan.NoSpaceAlarm) {
		p.Quota = s.scrapeQuota(ctx, endpoint)
	}
	return p, nil
}

func hasAlarm(p plan.Probe, alarmType string) bool {
	return slices.ContainsFunc(p.Alarms, func(a plan.Alarm) bool { return a.Type == alarmType })
}

func linearizableRead(ctx context.Context, connection *grpc.ClientConn) (*etcdserverpb.RangeResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return etcdserverpb.NewKVClient(connection).Range(ctx, &etcdserverpb.RangeRequest{Key: []byte("health"), CountOnly: true})
}

// readStatus reads the member's local state. Unlike listing alarms, this writes nothing to the raft log.
func readStatus(ctx context.Context, connection *grpc.ClientConn) (plan.Probe, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	st, err := etcdserverpb.NewMaintenanceClient(connection).Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return plan.Probe{}, err
	}
	p := plan.Probe{
		ClusterID: st.Header.ClusterId, MemberID: st.Header.MemberId, LeaderID: st.Leader, Revision: st.Header.Revision,
		AppliedIndex: st.RaftAppliedIndex, Version: st.Version, Size: st.DbSize, SizeInUse: st.DbSizeInUse,
		Quota: st.DbSizeQuota, Alarms: parseAlarms(st.Errors),
	}
	if st.IsLearner { // A learner does not list members.
		return p, nil
	}
	list, err := etcdserverpb.NewClusterClient(connection).MemberList(ctx, &etcdserverpb.MemberListRequest{})
	for _, m := range list.GetMembers() {
		p.Members = append(p.Members, plan.Member{
			ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, Learner: m.IsLearner,
		})
	}
	return p, err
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

// readDigest returns an empty digest on failure, which the plan waits out.
func readDigest(ctx context.Context, connection *grpc.ClientConn) string {
	ctx, cancel := context.WithTimeout(ctx, hashTimeout)
	defer cancel()
	hash, err := etcdserverpb.NewMaintenanceClient(connection).HashKV(ctx, &etcdserverpb.HashKVRequest{})
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%d/%d/%x", hash.CompactRevision, hash.Header.Revision, hash.Hash)
}

// volatileText matches the parts of connection errors that differ between attempts.
var volatileText = regexp.MustCompile(`\S+:\d+->|current time \S+ `)

// describeError returns the same text for the same cause, because a new message causes a status write.
func describeError(err error) string {
	if errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
		return "the request timed out"
	}
	return volatileText.ReplaceAllString(status.Convert(err).Message(), "")
}
