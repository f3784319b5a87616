package etcdrestore

import (
	"context"
	"slices"
	"strconv"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	clusterplan "github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/member"
)

const revisionMetric, learnerMetric = "etcd_debugging_mvcc_current_revision", "etcd_server_is_learner"

// probeMembers asks the members that may be running for their state. No response is a result, and not an error.
func (r *Reconciler) probeMembers(ctx context.Context, s *state) {
	if s.Restore.Status.CompletionTime != nil {
		return
	}
	access, err := member.AccessTo(ctx, r.Direct, *s.target, r.Dial)
	var probes sync.WaitGroup
	for i := range int32(len(s.Members)) {
		m := &s.Members[i]
		if !isRunning(s.pods[i]) || s.Restore.Status.Phase != v1alpha1.RestoreVerifying && m.Pod.Terminating && !m.Pod.Overdue {
			continue
		}
		probes.Go(func() {
			// A member that starts without quorum serves only its metrics, and these need no credentials either.
			metrics := access.Metrics(ctx, s.Names.MetricsURL(i), revisionMetric, learnerMetric)
			m.Revision, m.Learner = int64(metrics[revisionMetric]), metrics[learnerMetric] == 1
			if err == nil {
				readStatus(ctx, access, s.Names.ClientURL(i), m)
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

func readStatus(ctx context.Context, access member.Access, url string, m *plan.Member) {
	if s, _ := access.Status(ctx, url); s.MemberID != 0 {
		m.Revision, m.RaftIndex, m.HasLeader, m.Learner = s.Revision, s.RaftIndex, s.LeaderID != 0, s.Learner
		m.ClusterID = strconv.FormatUint(s.ClusterID, 16)
		m.Corrupt = slices.Contains(s.Alarms, clusterplan.Alarm{MemberID: s.MemberID, Type: clusterplan.CorruptAlarm})
	}
}
