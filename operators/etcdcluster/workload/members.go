package workload

import (
	"context"
	"errors"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
)

const (
	probeTimeout      = 3 * time.Second
	moveLeaderTimeout = 10 * time.Second
	// maxLag is how many committed entries a healthy member may have left to apply.
	maxLag = 1000
)

// connect returns a client of one member.
func (r *Reconciler) connect(ctx context.Context, s *snapshot, pod string) (*clientv3.Client, error) {
	target, err := etcdaccess.Resolve(ctx, r.Direct, s.Cluster)
	if err != nil {
		return nil, err
	}
	credentials, err := etcdaccess.LoadCredentials(ctx, r.Direct, target, "metapilot-operator", time.Hour)
	if err != nil {
		return nil, err
	}
	ordinal, _ := target.Ordinal(pod)
	return etcdaccess.Connect(credentials, []string{target.ClientURL(ordinal)}, etcdaccess.WithDialer(r.Dialer))
}

// probeMembers gets the state of the ready members. One that does not respond is not healthy.
func (r *Reconciler) probeMembers(ctx context.Context, s *snapshot) map[string]plan.Member {
	results := make([]plan.Member, len(s.Pods))
	var probes sync.WaitGroup
	for i, pod := range s.Pods {
		if !pod.Ready {
			continue
		}
		probes.Go(func() {
			var err error
			if results[i], err = r.probeMember(ctx, s, pod.Name); err != nil {
				ctrl.LoggerFrom(ctx).Info("Failed to probe etcd member", "pod", pod.Name, "reason", err.Error())
			}
		})
	}
	probes.Wait()
	members := map[string]plan.Member{}
	for i, pod := range s.Pods {
		members[pod.Name] = results[i]
	}
	return members
}

func (r *Reconciler) probeMember(ctx context.Context, s *snapshot, pod string) (plan.Member, error) {
	c, err := r.connect(ctx, s, pod)
	if err != nil {
		return plan.Member{}, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	status, err := c.Status(ctx, c.Endpoints()[0])
	if err != nil {
		return plan.Member{}, err
	}
	return plan.Member{
		Healthy: status.Leader != 0 && !status.IsLearner && status.RaftIndex < status.RaftAppliedIndex+maxLag,
		Leader:  status.Leader == status.Header.MemberId,
	}, nil
}

// moveLeader hands the leadership to a healthy member, so that writes do not wait for an election.
func (r *Reconciler) moveLeader(ctx context.Context, s *snapshot, leader string) error {
	c, err := r.connect(ctx, s, leader)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, moveLeaderTimeout)
	defer cancel()
	list, err := c.MemberList(ctx)
	if err != nil {
		return err
	}
	for _, m := range list.Members {
		if m.Name != leader && s.Members[m.Name].Healthy {
			_, err := c.MoveLeader(ctx, m.ID)
			return err
		}
	}
	return errors.New("no other member is healthy")
}
