package member

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// endpointOf returns the client URL of a member's pod.
func endpointOf(pod *corev1.Pod) string {
	names := etcdnames.ForTenantPod(pod.Namespace, pod.Name) // A standalone cluster has the same host names.
	ordinal, _ := names.Ordinal(pod.Name)
	return names.ClientURL(ordinal)
}

// HandOver moves the leadership from a member to another voter, so that no write waits for an election after its restart.
// It does nothing for a follower or a single member.
func (a Access) HandOver(ctx context.Context, endpoint string) error {
	s, err := a.Status(ctx, endpoint)
	if err != nil || s.LeaderID != s.MemberID {
		return err
	}
	for _, other := range s.Members {
		if other.ID != s.MemberID && !other.Learner {
			moveErr := a.MoveLeader(ctx, endpoint, other.ID)
			if moveErr == nil {
				return nil
			}
			err = errors.Join(err, moveErr)
		}
	}
	return err
}

// MoveLeader asks the leader at an endpoint to hand over to another member.
func (a Access) MoveLeader(ctx context.Context, endpoint string, to uint64) error {
	ctx, cancel := context.WithTimeout(ctx, moveLeaderTimeout)
	defer cancel()
	c, err := a.Connect(ctx, endpoint)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.MoveLeader(ctx, to)
	return err
}
