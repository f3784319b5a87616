package etcdrestore

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

const (
	probeTimeout   = 2 * time.Second
	maxMetrics     = 8 << 20
	revisionMetric = "etcd_debugging_mvcc_current_revision"
	learnerMetric  = "etcd_server_is_learner"
)

// probeMembers asks the members that may be running for their state. No response is a result, and not an error.
func (r *Reconciler) probeMembers(ctx context.Context, s *state) {
	if s.Restore.Status.CompletionTime != nil {
		return
	}
	credentials, err := etcdaccess.LoadCredentials(ctx, r.Direct, *s.target, agentrun.FieldManager, time.Hour)
	var probes sync.WaitGroup
	for i := range int32(len(s.Members)) {
		m := &s.Members[i]
		if !isRunning(s.pods[i]) || s.Restore.Status.Phase != v1alpha1.RestoreVerifying && m.Pod.Terminating && !m.Pod.Overdue {
			continue
		}
		probes.Go(func() {
			// A member that starts without quorum serves only its metrics, and these need no credentials either.
			if r.readMetrics(ctx, s.Names.MetricsURL(i), m); err == nil {
				r.readStatus(ctx, credentials, s.Names.ClientURL(i), m)
			}
		})
	}
	probes.Wait()
}

func isRunning(pod *corev1.Pod) bool {
	return pod != nil && slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.State.Running != nil
	})
}

func (r *Reconciler) readStatus(ctx context.Context, credentials etcdaccess.Credentials, url string, m *plan.Member) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	etcd, err := etcdaccess.Connect(credentials, []string{url}, etcdaccess.WithDialer(r.Dial), etcdaccess.WithContext(ctx))
	if err != nil {
		return
	}
	defer etcd.Close()
	// Unlike the client's own Status method, this fails at once if the connection is refused.
	status, err := etcdserverpb.NewMaintenanceClient(etcd.ActiveConnection()).Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return
	}
	m.Revision, m.RaftIndex, m.HasLeader = status.Header.Revision, status.RaftIndex, status.Leader != 0
	m.ClusterID, m.Learner = strconv.FormatUint(status.Header.ClusterId, 16), status.IsLearner
	// Every member lists the alarms of all, each as a line of text with the member's ID.
	own := strconv.FormatUint(status.Header.MemberId, 10)
	m.Corrupt = slices.ContainsFunc(status.Errors, func(e string) bool {
		return strings.Contains(e, "CORRUPT") && strings.Contains(e, own)
	})
}

// readMetrics sets the revision and the role, if the member serves its metrics.
func (r *Reconciler) readMetrics(ctx context.Context, baseURL string, m *plan.Member) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	transport := &http.Transport{DisableKeepAlives: true}
	if r.Dial != nil {
		transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) { return r.Dial(ctx, address) }
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, baseURL+"/metrics", nil)
	if err != nil {
		return
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return
	}
	defer response.Body.Close()
	for lines := bufio.NewScanner(io.LimitReader(response.Body, maxMetrics)); lines.Scan(); {
		switch name, value, _ := strings.Cut(lines.Text(), " "); name {
		case revisionMetric:
			revision, _ := strconv.ParseFloat(value, 64) // Zero if it is not a number.
			m.Revision = int64(revision)
		case learnerMetric:
			m.Learner = value == "1"
		}
	}
}
